"""compaction"""

from ..ledger import Must
from . import REMOTING, Kind


class Case(Kind):
    protocols = (*REMOTING, "libcrocket")
    others = "compaction topics are pulled"
    without = {"java-sdk": "it only pops"}
    attributes = "+cleanup.policy=COMPACTION"
    waits = True

    def begin(self):
        for sort, must in (("replaced", Must.NOTHING), ("newest", Must.COME)):
            for number, body in enumerate(self.bodies(sort)):
                self.send(body, must, key=f"key{number}")
