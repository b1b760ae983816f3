"""all machines are killed at once"""

import time

from . import FIXED, PEERS, Operation, start_all, stop_all


class Row(Operation):
    is_planned = False
    keeps_leases = True
    topologies = (PEERS, FIXED)

    def run(self, trial):
        stop_all(trial, crash=True)
        time.sleep(6)
        start_all(trial)
