"""a fourth machine is added"""

from harness.cluster import Machine

from . import Operation, change_machines, make_master


class Row(Operation):
    seconds = 25
    is_random = False

    def run(self, trial):
        new = trial.cluster.machines[4] = Machine(trial.cluster, 4)
        change_machines(trial, "addMachine", new, [*trial.servers(), new])
        make_master(trial, new)
