"""a flood fills the disk with `cleanFileForciblyEnable=false`: sends are refused until it is purged"""

import time

from harness.cluster import until
from harness.protocols import patiently

from ..flood import stored
from . import flood, runtime

MIN_OFFSET = 31
FULL_S = 12  # messages come due meanwhile


class Row(flood.Row):
    seconds = 40
    settings = ("cleanFileForciblyEnable=false",)
    drops_consumed = False
    limit = ""
    findings = ("disk-will-fill",)

    def fill(self, trial):
        """The master may move to a replica that has a little room left."""
        for pause in (FULL_S, 0):
            assert self.flood(trial, self.disk), "no send is refused"
            time.sleep(pause)

    def overflow(self, trial):
        admin = trial.remoting()
        self.create(trial, "consumed")
        patiently(lambda: admin.send("consumed", "read before the flood"))
        until(lambda: patiently(lambda: list(admin.consume("consumed", "reader"))), 60, "a message is consumed")
        end = runtime(trial, "commitLogMaxOffset")
        self.fill(trial)
        first = patiently(lambda: admin.at(admin.writer("flood"), MIN_OFFSET, dict(topic="flood", queueId=0)))[1]["offset"]
        assert first == "0", f"the flood has lost {first} messages"

        trial.cluster.tool("purge", "topic", "flood")
        until(lambda: min(self.starts(trial)) > end and not self.flood(trial, 1), 120, "the purge makes room")
        trial.wait_until_whole()
        refusal = self.flood(trial, self.disk // 4)
        assert not refusal, f"after the purge a send is refused: {refusal}"
        assert stored(admin, patiently(lambda: admin.writer("consumed")), "consumed"), "a consumed message is gone before its time"
