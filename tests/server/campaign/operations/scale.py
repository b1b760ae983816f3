"""the topics are scaled to two other groups"""

from . import Operation


class Row(Operation):
    keeps_leases = True
    moves_topics = True
    is_random = False  # scale-and-remove includes it

    def run(self, trial):
        def scale(case):
            done = trial.cluster.tool("admin", "scale", case.topic, "--brokers", "broker-b,broker-c", "-w", "0", check=False)
            assert done.returncode == 0 or "is a compaction topic" in done.stderr, done.stderr

        trial.each(scale, trial.cases)
