"""the master's clock is an hour ahead for a while, then an hour behind"""

import time

from . import EXPIRES, PEERS, SINGLE, Operation


class Row(Operation):
    topologies = (PEERS, SINGLE)
    limit = "messages come when the broker's clock says so; expiry by a topic's retention is delayed"
    moves_clock = True

    def run(self, trial):
        if any(EXPIRES[0] in operation.settings for operation in trial.operations):
            self.findings = ("messages-expire",)  # what is stored an hour behind is as old as the retention of such a trial
        master = trial.master()
        for seconds in (3600, -3600, 0):
            master.shift(seconds)
            time.sleep(3)

    def excuse(self, kind, case):
        for promise in case.ledger.promises.values():
            promise.not_before_ms = 0
