"""the region is lost; forced switch to the other one"""

import time

from ..kinds import POPPING
from ..ledger import Must
from . import mirror_switch

OFFSETS_S = 4  # the mirror hands them over every 3 s


class Row(mirror_switch.Row):
    is_planned = False
    has_traffic = False  # what is sent in the last moments is not promised
    limit = f"{mirror_switch.Row.limit}; open transactions, dead letters and the retries of groups that pull are [missing](../../../docs/mirror.md) until the region returns"

    def run(self, trial):
        self.wait_for_copies(trial, complete=True)
        time.sleep(OFFSETS_S)
        self.leave_old_region(trial, crash=True)
        self.switch(trial, "--force", "--yes")

    def excuse(self, kind, case):
        super().excuse(kind, case)
        all_stay = kind in ("dead-letter", "resent") or (kind == "retry" and case.protocol not in POPPING)
        for body, promise in case.ledger.promises.items():
            is_pulled_retry = kind == "lane" and case.protocol in POPPING and " taken " in body
            if promise.must is Must.COME and (all_stay or is_pulled_retry or promise.undecided):
                case.ledger.promise(body, Must.NOTHING)
