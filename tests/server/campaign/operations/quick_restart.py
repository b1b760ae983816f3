"""the master is killed, and starts again after two seconds"""

import time

from . import Operation


class Row(Operation):
    is_planned = False
    keeps_leases = True
    is_random = False

    def run(self, trial):
        master = trial.master()
        master.kill()
        time.sleep(2)
        master.start()
