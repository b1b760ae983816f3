"""the group is drained"""

from harness.cluster import run, until
from harness.protocols import patiently

from . import Operation


class Row(Operation):
    keeps_leases = True
    moves_topics = True
    is_random = False

    def run(self, trial):
        done = run(trial.options.crocket, "admin", "drain", trial.homes[0], "-w", "0", "--accept-risks", check=False, seconds=180, env=trial.cluster.environment)
        assert done.returncode == 0 or "is a compaction topic" in done.stderr, done.stderr
        for case in trial.cases:  # the refusal must not hide another failure
            if case.kind not in ("compaction", "ordered", "reset-after-move", "static-topic"):  # the last three keep their routes, and are forwarded
                until(lambda case=case: patiently(lambda: case.admin.writer(case.topic)).name != trial.homes[0], 30, f"{case.topic} has moved")
