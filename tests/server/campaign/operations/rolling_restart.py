"""rolling restart"""

from . import FIXED, PEERS, Operation


class Row(Operation):
    topologies = (PEERS, FIXED)
    restarts = True
    keeps_leases = True

    def run(self, trial):
        for machine in trial.servers():
            machine.restart()
            trial.wait_until_whole()
