"""ordered"""

from harness.protocols import Refused, patiently

from ..ledger import Must
from . import POPPING, REMOTING, Kind

IN_FLIGHT = 20


class Case(Kind):
    in_order = True
    attributes = "+message.type=FIFO"
    group_settings = dict(consumeMessageOrderly=True)

    def __init__(self, *arguments):
        super().__init__(*arguments)
        if self.protocol == "libcrocket":  # the only client that promises order without waiting for each send
            self.send_meanwhile = self.submit_many

    def submit_many(self, prefix):
        """Keeps many messages in flight during the operation."""
        bodies = [f"{prefix}.{number}" for number in range(IN_FLIGHT)]
        key = "-".join(prefix.split())
        for body in bodies:
            self.ledger.promise(body, Must.NOTHING, key=key)
        for body in self.client.submit_all(self.topic, bodies, key=key, order="customer"):
            self.ledger.promise(body, Must.COME, ordered=True)

    def begin(self):
        if self.protocol in ("java", "go"):  # a listener that has got a message holds the queue's lock
            self.send(f"{self.topic} first 0", order="customer")
            patiently(self.await_delivery)
        for body in self.bodies("sent"):
            self.send(body, order="customer")
        if self.protocol in POPPING:  # the first one is in flight, so the others have to wait for its next attempt
            patiently(self.take_first)
        if self.protocol in REMOTING:
            self.ledger.promise("a second lock", Must.STAY_AWAY)
            patiently(self.lock)

    def await_delivery(self):
        if not self.is_settled():
            raise Refused("no message yet")

    def take_first(self):
        if not list(self.client.receive(self.topic, self.group, 10, most=1)):
            raise Refused("no message yet")

    def lock(self):
        if not self.client.lock(self.topic, self.group, self.client.id):
            raise Refused("the queues are locked by another consumer")
        # Locks are in the master's memory: only if the first is still there may the second not be granted.
        if self.client.lock(self.topic, self.group, "another consumer") and self.client.lock(self.topic, self.group, self.client.id):
            self.ledger.deliver("a second lock")

    def delivered(self):
        if self.protocol in REMOTING:
            self.lock()
        return super().delivered()
