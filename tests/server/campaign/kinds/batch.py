"""batch"""

from ..ledger import Must
from harness.protocols import patiently

from . import REMOTING, Kind


class Case(Kind):
    protocols = (*REMOTING, "libcrocket")
    others = "the SDKs and HTTP store single messages"
    without = {"java-sdk": "it sends single messages"}
    in_order = True

    def begin(self):
        bodies = self.bodies("sent")
        patiently(lambda: self.client.send_batch(self.topic, bodies))
        for body in bodies:
            self.ledger.promise(body, Must.COME, ordered=True)
