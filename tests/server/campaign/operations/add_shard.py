"""a shard is added, and the topics then move there"""

from harness.cluster import address

from . import BESIDE_SHARD, Operation, finish, shard_command

ADD = ("addShard", "-m", f"{address(5)}:9876", "--accept-risks")


def scale(trial, brokers):
    def one(case):
        done = trial.cluster.tool("admin", "scale", case.topic, "--brokers", brokers, "-w", "0", check=False)
        assert done.returncode == 0 or "is a compaction topic" in done.stderr, done.stderr

    trial.each(one, trial.cases)


class Row(Operation):
    topologies = (BESIDE_SHARD,)
    seconds = 25
    moves_topics = True
    is_random = False

    def disturb(self, trial):
        """Called before the command that has to succeed."""

    def run(self, trial):
        scale(trial, "broker-b,broker-c")  # the topics of a single broker would stay
        self.disturb(trial)
        finish(shard_command(trial, *ADD))
        scale(trial, "two-broker-a,two-broker-b")
