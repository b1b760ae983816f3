"""that shard is removed; a machine of each shard and the command are killed during the move"""

from . import kill_during_move, remove_shard, shard_command


class Row(remove_shard.Row):
    is_planned = False

    def disturb(self, trial):
        kill_during_move(trial, shard_command(trial, *remove_shard.REMOVE))
