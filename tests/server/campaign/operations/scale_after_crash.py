"""the master is killed and returns, and then the topics leave its group with `scale --finish`"""

from . import crash_master, scale_and_finish


class Row(scale_and_finish.Row):
    is_planned = False

    def run(self, trial):
        crash_master(trial)
        super().run(trial)
