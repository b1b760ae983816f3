"""the master's disk is full while messages are due"""

import time

from . import PEERS, SINGLE, Operation


class Row(Operation):
    topologies = (PEERS, SINGLE)
    seconds = 14
    needs_disks = True
    drops_consumed = True

    def run(self, trial):
        disk = trial.master().disk
        disk.fill()
        time.sleep(12)
        disk.free()
