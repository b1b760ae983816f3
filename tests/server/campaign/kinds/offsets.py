"""committed offsets"""

from harness.protocols import patiently

from ..ledger import Must
from . import GRPC, HTTP, REMOTING, Kind


class Case(Kind):
    protocols = (*REMOTING, *GRPC, *HTTP)
    others = "libcrocket makes the requests of the column remoting"

    def acknowledged(self):
        """A popped message may come again unless its own acknowledgement has succeeded."""
        for message in self.client.receive(self.topic, self.group, 10):
            patiently(lambda message=message: self.client.ack(message, self.group))
            yield message

    def begin(self):
        self.take_all(self.acknowledged if self.protocol in (*GRPC, *HTTP) else self.delivered)
        self.client.close()  # a consumer that goes on has its offsets in memory
        for body in self.bodies("taken"):
            self.ledger.promise(body, Must.STAY_AWAY)
        super().begin()

    def excuse(self, operation):
        for body in () if operation.is_planned else self.bodies("taken"):
            self.ledger.promise(body, Must.NOTHING)
