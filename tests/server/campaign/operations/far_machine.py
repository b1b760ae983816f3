"""the master's machine is 20 ms away from the others, and restarts"""

from harness.far_line import FarLine

from . import Operation, make_master


class Row(Operation):
    is_random = False
    seconds = 20

    def prepare(self, trial):
        """From the start: a machine whose distance suddenly grows counts as slow for some minutes."""
        FarLine(trial.options.built, trial.servers()[:1], one_way_ms=10)

    def run(self, trial):
        far = trial.servers()[0]
        far.restart()
        make_master(trial, far)
