"""a flood fills the disk with `cleanFileForciblyEnable=false`: it is refused until it is purged"""

from harness.cluster import until
from harness.protocols import patiently

from ..flood import BEHIND_FILES_PER_S, FILES_PER_S, stored
from . import flood, runtime


class Row(flood.Row):
    settings = ("cleanFileForciblyEnable=false",)
    drops_consumed = False

    def overflow(self, trial):
        admin = trial.remoting()
        self.create(trial, "consumed")
        patiently(lambda: admin.send("consumed", "read before the flood"))
        until(lambda: patiently(lambda: list(admin.consume("consumed", "reader"))), 60, "a message is consumed")
        end = runtime(trial, "commitLogMaxOffset")
        self.fill(trial)
        missing = self.unread["flood"] - set(stored(admin, patiently(lambda: admin.writer("flood")), "flood"))
        assert not missing, f"the flood has lost {len(missing)} messages"

        trial.cluster.tool("purge", "topic", "flood")
        until(lambda: not self.flood(trial, 1), 120, "the purge makes room")
        trial.wait_until_whole()
        refusal = self.flood(trial, self.disk // 3, speed=BEHIND_FILES_PER_S / FILES_PER_S)  # the pending messages are copied first
        assert not refusal, f"after the purge a send is refused: {refusal}"
        assert min(self.starts(trial)) > end, "the files of the pending messages are still there"
        assert stored(admin, patiently(lambda: admin.writer("consumed")), "consumed"), "a consumed message is gone before its time"
