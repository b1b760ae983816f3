"""the master hangs until another one is elected"""

import time

from . import Operation, wait_for_other_master


class Row(Operation):
    is_planned = False

    def run(self, trial):
        master = trial.master()
        master.hang()
        wait_for_other_master(trial, master)
        time.sleep(2)
        master.wake()
