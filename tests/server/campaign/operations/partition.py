"""the master is cut off from the other machines"""

import time

from . import Operation, wait_for_other_master


class Row(Operation):
    is_planned = False
    seconds = 14

    def run(self, trial):
        master = trial.master()
        master.refuse_all(*(machine.address for machine in trial.servers() if machine is not master))
        wait_for_other_master(trial, master)
        time.sleep(6)  # both have messages that are due
        master.reopen()
