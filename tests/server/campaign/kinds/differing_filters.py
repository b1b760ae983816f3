"""filter of another member"""

import time

from harness.machines import until
from harness.protocols import patiently
from harness.protocols.remoting import COMMIT, NOT_FOUND, PULL, RETRY_AT_ONCE

from . import LIBRARIES, Kind

MAX_OFFSET = 30
REMEMBERED_S = 40  # so long a filter counts whose member is missing


class Case(Kind):
    """The member with the narrow filter is back first, and must not move the group past the messages of the other one."""

    protocols = ("remoting",)
    others = "the brokers have one record for the filters of all protocols; `program/differing_filters`"
    without = dict.fromkeys(LIBRARIES, "the same")
    has_messages = False  # the tools do not know the filters before a heartbeat
    narrow = None

    def records(self):
        return int(self.admin.at(self.admin.writer(self.topic), MAX_OFFSET, dict(topic="rmq_sys_consumer.filters", queueId=0))[1]["offset"])

    def begin(self):
        if self.stays_in_its_log("master_dies"):  # the record does not move with a topic
            before = patiently(self.records)
            self.narrow, self.joined = self.trial.remoting(), time.monotonic()
            patiently(lambda: self.client.join(self.topic, self.group))
            patiently(lambda: self.narrow.join(self.topic, self.group, "other"))
            until(lambda: patiently(self.records) > before, 60, "the filters are recorded")
        super().begin()

    def pull_narrowly(self):
        broker, queue = self.narrow.writer(self.topic), dict(consumerGroup=self.group, topic=self.topic, queueId=0)
        how = dict(queueOffset=0, maxMsgNums=32, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subVersion=0, expressionType="TAG")
        fields = self.narrow.at(broker, PULL, dict(queue, **how, subscription="other"), good=(0, NOT_FOUND, RETRY_AT_ONCE))[1]
        if time.monotonic() - self.joined < REMEMBERED_S:  # later on, the other member may rightly count as gone
            self.narrow.at(broker, COMMIT, dict(queue, commitOffset=fields["nextBeginOffset"]))

    def end(self):
        if self.narrow:
            patiently(self.pull_narrowly)
            self.narrow.close()
