"""stream topic"""

from harness.protocols import patiently

from ..ledger import Must
from . import Kind


class Case(Kind):
    """Two compressed batches and single messages between them. Each protocol reads them."""

    attributes = "+queue.type=BatchCQ,+stream=true"

    def send_batch(self, sort):
        bodies = self.bodies(sort)
        patiently(lambda: self.admin.send_compressed(self.topic, bodies))
        for body in bodies:
            self.ledger.promise(body, Must.COME)

    def begin(self):
        self.send_batch("first")
        for body in self.bodies("single"):
            patiently(lambda body=body: self.client.send(self.topic, body))  # without a key, as crocket where cannot search for one
            self.ledger.promise(body, Must.COME)
        self.send_batch("last")
