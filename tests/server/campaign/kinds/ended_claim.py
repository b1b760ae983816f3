"""deleted group whose offsets stay"""

from harness.protocols import Message

from ..ledger import Must
from . import LIBRARIES, Kind
from .deleted_group import DELETE_GROUP

CONSUME_STATS = 208


class Case(Kind):
    """Only a mark among the offsets says that the group holds no messages. The other marks of claims are kept in the same way."""

    protocols = ("remoting",)
    others = "the group has no consumers"
    without = dict.fromkeys(LIBRARIES, others)
    has_messages = False

    def prepare(self):
        self.deleted = f"{self.group}-deleted"
        super().prepare()

    def begin(self):
        if not self.stays_in_its_log("master_dies"):  # elsewhere a mark may be lost, which only keeps more messages
            return
        list(self.client.consume(self.topic, self.deleted))
        for address in self.homes():
            self.admin.ask(address, DELETE_GROUP, dict(groupName=self.deleted, cleanOffset=False))
        self.ledger.promise("mark", Must.COME)

    def delivered(self):
        if not self.ledger.promises:
            return []
        stats = [self.admin.at(broker, CONSUME_STATS, dict(consumerGroup=self.deleted))[2] for broker in self.admin.brokers(self.topic)]
        return [Message(self.topic, "mark")] if stats and all(b"groupIsDeleted" in one for one in stats) else []
