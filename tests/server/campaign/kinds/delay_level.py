"""delay level"""

from ..ledger import Must
from harness.protocols import now_ms

from . import REMOTING, Kind

LEVELS = {2: 5000, 3: 10000}


class Case(Kind):
    protocols = REMOTING
    others = "the SDKs, HTTP and the Python package name times, not levels"
    without = {"java-sdk": "it names times, not levels"}
    attributes = "+message.type=DELAY"
    waits = True

    def begin(self):
        for level, ms in LEVELS.items():
            for body in self.bodies(f"level {level}"):
                due = now_ms() + ms
                self.send(body, level=level)
                self.ledger.promise(body, Must.COME, not_before_ms=due)
