"""a shard is added; a machine of each shard and the command are killed during the move"""

from . import add_shard, kill_during_move, shard_command


class Row(add_shard.Row):
    is_planned = False

    def disturb(self, trial):
        kill_during_move(trial, shard_command(trial, *add_shard.ADD))
