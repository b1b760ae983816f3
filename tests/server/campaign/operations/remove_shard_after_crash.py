"""that shard's master is killed and returns, and then the shard is removed"""

from . import crash_master, remove_shard


class Row(remove_shard.Row):
    is_planned = False

    def run(self, trial):
        crash_master(trial)
        super().run(trial)
