"""the master is killed and returns, and then a shard is added"""

from . import add_shard, crash_master


class Row(add_shard.Row):
    is_planned = False

    def run(self, trial):
        crash_master(trial)
        super().run(trial)
