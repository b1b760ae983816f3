"""two machines are killed, and return after the last master has stepped down"""

import time

from . import Operation


class Row(Operation):
    is_planned = False
    is_random = False
    seconds = 20

    def run(self, trial):
        master = trial.master()
        others = [machine for machine in trial.servers() if machine is not master]
        for machine in others:
            machine.kill()
        time.sleep(15)
        for machine in others:
            machine.start()
