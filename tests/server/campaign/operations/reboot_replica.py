"""an operator chooses another master, which stays while its former machine is shut down and returns"""

import time

from . import Operation, make_master, switched_off

STAYS_S = 80  # longer than another master would


class Row(Operation):
    is_random = False
    seconds = 20

    def run(self, trial):
        home = trial.master()
        chosen = next(machine for machine in trial.servers() if machine is not home)
        make_master(trial, chosen)
        with switched_off(home, 10):
            pass
        trial.wait_until_whole()
        time.sleep(STAYS_S)
        assert trial.master() is chosen, "the chosen master has moved"
