"""broadcast, with a consumer that restarts"""

import time

from harness.protocols import patiently

from ..ledger import Must
from . import COUNT, LIBRARIES, Kind


class Case(Kind):
    """The consumer is stopped during the operation, unless that waits for consumers. So it meets the new queues only when they have messages."""

    protocols = ("libcrocket",)
    others = "only its consumer keeps its offsets; for those of Java and Go that run, `program/broadcast_waits`"
    without = dict.fromkeys(LIBRARIES, "its consumer begins a new queue at the end")
    needs_move = True
    has_messages = False  # brokers do not know what it has consumed

    def prepare(self):
        self.client.consumer_settings = dict(messageModel="BROADCASTING", localOffsetStoreDir=f"{self.trial.folder}/offsets")
        super().prepare()

    def begin(self):
        end = time.monotonic() + 60
        while not self.ledger.deliveries:  # it begins at the end of the queue, at some time after its start
            assert time.monotonic() < end, "before the operation the consumer gets nothing"
            self.send(f"{self.topic} first {len(self.ledger.promises)}", Must.NOTHING)
            patiently(self.collect)
        self.client.close()
        super().begin()

    def end(self):
        """A new producer has the new route, and sends to all queues in turn."""
        for producer in self.client.producers.values():
            producer.close()
        self.client.producers.clear()
        for number in range(3 * COUNT):
            self.send(f"{self.topic} later {number}")
