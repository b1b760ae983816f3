"""all machines are replaced in turn"""

from . import Operation, replace


class Row(Operation):
    is_planned = False
    seconds = 25

    def run(self, trial):
        for machine in trial.servers():
            replace(trial, machine)
