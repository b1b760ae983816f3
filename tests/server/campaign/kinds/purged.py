"""purged"""

from harness.protocols import frames, patiently
from harness.protocols.remoting import NOT_FOUND, OFFSET_MOVED, PULL, RETRY_AT_ONCE

from ..ledger import Must
from . import COUNT, LIBRARIES, Kind


class Case(Kind):
    without = dict.fromkeys(LIBRARIES, "its consumer would take them first; e2e:retention")
    hidden = COUNT
    is_hidden = False

    def hide(self):
        self.trial.cluster.admin("purgeTopic", "-t", self.topic)

    def hide_and_go_on(self):
        for body in self.bodies("hidden"):
            self.ledger.promise(body, Must.STAY_AWAY)
        self.is_hidden = True
        self.hide()
        self.send_later_ones()

    def send_later_ones(self):
        super().begin()

    def begin(self):
        for body in self.bodies("hidden"):
            patiently(lambda body=body: self.admin.send(self.topic, body, key=f"{self.topic}-hidden"))
            self.ledger.promise(body, Must.NOTHING, key=f"{self.topic}-hidden")
        self.hide_and_go_on()

    def first_bodies(self):
        """The group is past them, so this reads the queues from their beginning."""
        for broker in self.admin.brokers(self.topic):
            how = dict(queueOffset=0, maxMsgNums=32, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subVersion=0, subscription="*")
            fields = dict(how, consumerGroup="TOOLS_CONSUMER", topic=self.topic, queueId=0, expressionType="TAG")
            answer = self.admin.at(broker, PULL, fields, good=(0, NOT_FOUND, RETRY_AT_ONCE, OFFSET_MOVED))
            yield from (record["body"] for record in frames.records(answer[2]))

    def collect(self):
        if self.is_hidden or self.protocol != "libcrocket":  # once started, its consumer fetches ahead
            super().collect()
        for body in set(self.first_bodies()) & set(self.bodies("hidden")) if self.is_hidden else ():
            self.ledger.deliver(body)
