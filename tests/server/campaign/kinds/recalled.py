"""recalled"""

import itertools

from harness.protocols import patiently

from ..ledger import Must
from . import ALL_BUT_HTTP, COUNT, Kind


class Case(Kind):
    protocols = ALL_BUT_HTTP
    others = "HTTP cannot recall"
    without = {"go": "it cannot recall"}
    attributes = "+message.type=DELAY"
    waits = True

    def begin(self):
        bodies = (f"{self.topic} recalled {number}" for number in itertools.count())
        for _ in range(COUNT):  # after a failed send or recall a message may come, so each attempt has another body
            patiently(lambda: self.send_and_recall(next(bodies)))

    def send_and_recall(self, body):
        self.client.recall(self.send(body, Must.NOTHING, seconds=0, at_ms=self.later_ms(0.8)))
        self.ledger.promise(body, Must.STAY_AWAY)
