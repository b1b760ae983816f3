"""key hash and bound retries"""

from harness.protocols import Message, frames
from harness.protocols.remoting import COMMIT, ROUTE

from ..ledger import Must
from . import LIBRARIES, Kind

GROUP_CONFIG = 352


class Case(Kind):
    protocols = ("remoting",)
    others = "they are attributes; `program/one_key_one_queue` and `program/bound_retries` show their effect"
    without = dict.fromkeys(LIBRARIES, "the scenario `clients` checks their keys")
    waits = True
    has_messages = False

    def prepare(self):
        self.attributes, self.group_settings = "+key.hash=java", dict(retryMaxTimes=3, attributes={"+retry.bound.times": "3"})
        super().prepare()
        for address in self.homes():  # so that the group moves with the topic
            self.admin.ask(address, COMMIT, dict(consumerGroup=self.group, topic=self.topic, queueId=0, commitOffset=0))

    def begin(self):
        for name in ("key hash", "retries") if self.attributes else ():
            self.ledger.promise(name, Must.COME)

    def delivered(self):
        if not self.ledger.promises:
            return []
        route = frames.loads(self.admin.ask_names(ROUTE, dict(topic=self.topic))[2])
        groups = [self.admin.at(broker, GROUP_CONFIG, dict(group=self.group))[2] for broker in self.admin.brokers(self.topic)]
        found = {"key hash": "keyHash" in route, "retries": groups and all(b"retry.bound.times" in group for group in groups)}
        return [Message(self.topic, name) for name, is_there in found.items() if is_there]
