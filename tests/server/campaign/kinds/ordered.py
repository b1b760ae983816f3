"""ordered"""

import time

from harness.protocols import Refused, patiently

from ..ledger import Must
from . import GRPC, HTTP, POPPING, REMOTING, Kind

IN_FLIGHT = 20
HELD_S = 3600  # longer than the operation
RESTART_S = 10
HELD_TWICE = "held by a second consumer"


class Case(Kind):
    in_order = True
    attributes = "+message.type=FIFO"
    group_settings = dict(consumeMessageOrderly=True)
    held = None  # the message that a consumer holds during the operation
    replicas = ()  # those that a consumer with an old route asks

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
        if self.trial.operation.keeps_leases and self.protocol in (*GRPC, *HTTP, *REMOTING):
            self.ledger.promise(HELD_TWICE, Must.STAY_AWAY)
            self.send_meanwhile = self.compete
        if self.protocol in POPPING:  # the first one is in flight, so the others have to wait for its next attempt
            patiently(self.take_first)
        if self.protocol in REMOTING:
            self.ledger.promise("a second lock", Must.STAY_AWAY)
            patiently(self.lock)
        if self.protocol == "remoting" and self.trial.operation.keeps_leases and self.trial.operation.restarts:
            self.replicas = patiently(lambda: self.client.replicas(self.topic, self.trial.homes[0]))

    def await_delivery(self):
        if not self.is_settled():
            raise Refused("no message yet")

    def take_first(self):
        holds = HELD_TWICE in self.ledger.promises
        # No further broker is asked: if that failed, the message would be in flight without a handle.
        taken = next(iter(self.client.receive(self.topic, self.group, HELD_S if holds else 10, most=1)), None)
        if taken is None:
            raise Refused("no message yet")
        if holds:
            self.held = taken
            self.ledger.promise(self.held.body, Must.COME, key="")  # consumed before the tools are asked
            self.ledger.deliver(self.held.body, self.held.stored_ms)

    def compete(self, _=None):
        """A second consumer asks for what the first one holds."""
        if self.held:
            taken = list(self.client.receive(self.topic, self.group, 10))
        else:
            taken = any(self.lock_when_back(replica) for replica in self.replicas) or self.lock_first_queue("another consumer")
            self.lock_first_queue(self.client.id)
        if taken:
            self.ledger.deliver(HELD_TWICE)

    def lock_when_back(self, replica):
        """If the replica is being restarted, this request is the first one that it gets."""
        end = time.monotonic() + RESTART_S
        while True:
            try:
                return self.client.lock_at(replica, self.topic, self.group, "another consumer")
            except OSError:
                if time.monotonic() > end:
                    raise
                time.sleep(0.002)

    def lock_first_queue(self, client_id):
        homes = [broker for broker in self.client.brokers(self.topic) if broker.name == self.trial.homes[0]]
        return any(self.client.lock_at(broker, self.topic, self.group, client_id) for broker in homes)

    def end(self):
        if HELD_TWICE in self.ledger.promises:
            patiently(self.compete)
        if self.held:  # with the receipt handle from before the operation; otherwise the other messages never come
            patiently(lambda: self.client.ack(self.held, self.group))

    def lock(self):
        if not self.client.lock(self.topic, self.group, self.client.id):
            raise Refused("the queues are locked by another consumer")
        # An operation may lose locks: only if the first is still there may the second not be granted.
        if self.client.lock(self.topic, self.group, "another consumer") and self.client.lock(self.topic, self.group, self.client.id):
            self.ledger.deliver("a second lock")

    def delivered(self):
        if self.protocol in REMOTING:
            self.lock()
        return super().delivered()
