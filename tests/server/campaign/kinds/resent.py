"""mark of a resent dead letter"""

import json

from harness.protocols import Message, patiently

from ..ledger import Must
from . import LIBRARIES, dead_letter

GET_RESENT, MARK_RESENT, KEEP_RESENT = 7700151, 7700152, 7700153


class Case(dead_letter.Case):
    """The first dead letter of each broker has the mark. No other may get one: `crocket resend` would leave it out."""

    protocols = ("remoting",)
    others = "only tools set it"
    without = dict.fromkeys(LIBRARIES, others)
    has_messages = False

    def begin(self):
        super().begin()
        self.marked = patiently(self.mark)
        for name in self.marked:
            self.ledger.promise(f"mark at {name}", Must.COME)

    def mark(self):
        topic, marked = f"%DLQ%{self.group}", []
        for broker in self.admin.brokers(topic):
            if int(self.admin.at(broker, dead_letter.MAX_OFFSET, dict(topic=topic, queueId=0))[1]["offset"]):
                self.admin.at(broker, MARK_RESENT, dict(consumerGroup=self.group, queueId=0, offset=0))
                self.admin.at(broker, KEEP_RESENT, dict(consumerGroup=self.group))
                marked.append(broker.name)
        return marked

    def moves_to(self, broker):
        for name in self.marked:
            self.ledger.promise(f"mark at {name}", Must.NOTHING)
        self.ledger.promise(f"mark at {broker}", Must.COME)

    def dead_letters(self):
        yield from super().dead_letters()
        for broker in self.admin.brokers(f"%DLQ%{self.group}") if self.marked else ():
            for run in json.loads(self.admin.at(broker, GET_RESENT, dict(consumerGroup=self.group))[2])["runs"]:
                assert (run["from"], run["to"]) == (0, 1), f"other dead letters count as resent: {run}"
                yield Message(self.topic, f"mark at {broker.name}")

    def excuse(self, operation):
        if self.marked and operation.drops_consumed:  # a dead letter stays only until it is resent, and its mark goes with it
            for body in self.bodies("taken")[0], *(f"mark at {name}" for name in self.marked):
                self.ledger.promise(body, Must.NOTHING)
