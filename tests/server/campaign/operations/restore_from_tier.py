"""all disks are lost, and tiered storage restores them"""

import time

from ..ledger import Must
from . import PEERS, SINGLE, TIER, expiry_with_tier, start_all, stop_all


class Row(expiry_with_tier.Row):
    topologies = (PEERS, SINGLE)
    settings = TIER
    is_random = False
    has_traffic = False
    limit = "lite topics and keys set by commands are not copied to tiered storage"

    def run(self, trial):
        time.sleep(4)  # the last seconds are not saved
        stop_all(trial, crash=True)
        for machine in trial.servers():
            machine.erase()
        start_all(trial)

    def excuse(self, kind, case):
        super().excuse(kind, case)
        for body in case.ledger.promises if kind == "settings" else ():
            case.ledger.promise(body, Must.NOTHING)
