"""back to the previous release, machine by machine"""

from . import PEERS, SINGLE, Operation


class Row(Operation):
    topologies = (PEERS, SINGLE)
    seconds = 16
    is_random = False
    needs_older = True
    left_out = ("stream",)
    limit = "stream topics have to be deleted first"

    def run(self, trial):
        for machine in trial.servers():
            machine.crocket = trial.options.older
            machine.restart()
            trial.wait_until_whole()
