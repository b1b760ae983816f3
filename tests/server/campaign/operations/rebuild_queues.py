"""consume queues and index are lost, and rebuilt"""

from . import PEERS, SINGLE, Operation, remove_folders, start_all, stop_all


class Row(Operation):
    topologies = (PEERS, SINGLE)

    def run(self, trial):
        stop_all(trial)
        for machine in trial.servers():
            for folder in ("consumequeue", "batchconsumequeue", "index"):
                remove_folders(machine, folder)
        start_all(trial)
