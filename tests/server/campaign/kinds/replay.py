"""replay of a lite pull consumer"""

import time

from harness.protocols import patiently
from harness.protocols.remoting import COMMIT, NOT_FOUND, OFFSET_MOVED, PULL

from . import COUNT, LIBRARIES, Kind

LITE_WITH_SUBSCRIPTION = 0x14
GUARDED_S = 240  # a broker ignores stale commits for five minutes


class Case(Kind):
    """The consumer obeys a reset, but commits its former offset after the operation, and ends. The next one has to get the messages."""

    protocols = ("remoting",)
    others = "only Java's lite pull consumer commits an offset from before a reset"
    without = dict.fromkeys(LIBRARIES, "its consumer would finish the replay before the operation")

    def ask(self, broker, code, **fields):
        return self.client.at(broker, code, dict(fields, consumerGroup=self.group, topic=self.topic, queueId=0), good=(0, NOT_FOUND, OFFSET_MOVED))

    def obey(self):
        how = dict(maxMsgNums=1, sysFlag=LITE_WITH_SUBSCRIPTION, commitOffset=0, suspendTimeoutMillis=0, subVersion=0, subscription="*")
        for offset in (COUNT, 0):
            self.ask(self.client.writer(self.topic), PULL, queueOffset=offset, **how)

    def commit_stale(self):
        for broker in self.client.brokers(self.topic):
            if broker.name == self.home and time.monotonic() < self.guarded_until:
                self.ask(broker, COMMIT, commitOffset=COUNT)

    def begin(self):
        self.take_all(self.delivered)
        self.home, self.guarded_until = self.trial.homes[0], time.monotonic() + GUARDED_S
        patiently(lambda: self.trial.cluster.admin("resetOffsetByTime", "-g", self.group, "-t", self.topic, "-s", "0"))
        patiently(self.obey)

    def end(self):
        """The replay is saved with the offsets, so a crash may lose it."""
        if self.trial.operation.is_planned:
            patiently(self.commit_stale)
