"""the master is killed and returns, and then its group is drained of the topics with `--finish`"""

from . import crash_master, drain_and_finish


class Row(drain_and_finish.Row):
    is_planned = False

    def run(self, trial):
        crash_master(trial)
        super().run(trial)
