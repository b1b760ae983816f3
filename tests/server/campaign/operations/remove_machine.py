"""a machine is added, and the master's machine removed"""

from harness.cluster import Machine

from . import Operation, change_machines


class Row(Operation):
    seconds = 40
    is_random = False

    def run(self, trial):
        leaves = trial.master()
        new = trial.cluster.machines[4] = Machine(trial.cluster, 4)
        change_machines(trial, "addMachine", new, [*trial.servers(), new])
        change_machines(trial, "removeMachine", leaves, [machine for machine in trial.servers() if machine is not leaves])
