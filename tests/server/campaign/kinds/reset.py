"""pending reset"""

from harness.protocols import Message, frames, patiently
from harness.protocols.remoting import NOT_FOUND, OFFSET_MOVED, PULL, RETRY_AT_ONCE

from . import LIBRARIES, REMOTING, Kind


class Case(Kind):
    """The consumer has read all messages, and keeps its offset in memory. Only the reset brings them again."""

    protocols = REMOTING
    others = "only the broker has the offset of a consumer that pops"
    without = dict.fromkeys(LIBRARIES, "its consumer would obey before the operation")

    def prepare(self):
        self.offsets = {}
        super().prepare()

    def delivered(self):
        for broker in self.client.brokers(self.topic):
            offset = self.offsets.get(broker.name, 0)
            how = dict(queueOffset=offset, maxMsgNums=32, sysFlag=5, commitOffset=offset, suspendTimeoutMillis=0, subVersion=0, subscription="*")
            queue = dict(consumerGroup=self.group, topic=self.topic, queueId=0, expressionType="TAG")
            _, fields, body = self.client.at(broker, PULL, queue | how, good=(0, NOT_FOUND, RETRY_AT_ONCE, OFFSET_MOVED))
            self.offsets[broker.name] = int(fields["nextBeginOffset"])
            yield from (Message(self.topic, record["body"], record["stored"]) for record in frames.records(body))

    def begin(self):
        self.take_all(self.delivered)
        patiently(lambda: self.trial.cluster.admin("resetOffsetByTime", "-g", self.group, "-t", self.topic, "-s", "0"))
