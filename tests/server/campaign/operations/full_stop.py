"""all machines stop, and start when messages are overdue"""

import time

from . import FIXED, PEERS, SINGLE, Operation, start_all, stop_all


class Row(Operation):
    topologies = (PEERS, FIXED, SINGLE)
    keeps_leases = True

    def run(self, trial):
        stop_all(trial)
        time.sleep(11)
        start_all(trial)
