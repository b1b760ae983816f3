"""pop in flight"""

from ..ledger import Must
from . import GRPC, HTTP, REMOTING, Kind

INVISIBLE_S = 10  # the shortest that the SDKs allow
HELD_S = 7200  # longer than a trial, and than the step of a clock
HOLDING = ("remoting", "grpc-proxy")  # not all: a message in flight keeps its topic on the broker, which would hide a wrong removal


class Case(Kind):
    protocols = (*REMOTING, *GRPC, *HTTP)
    others = "libcrocket pulls"
    without = {"go": "it only pulls"}
    waits = lives_as_retry = True
    ends_as = "open"
    held = ()  # they must stay invisible

    def begin(self):
        if self.protocol in HOLDING:
            self.held = self.take_all(lambda: self.client.receive(self.topic, self.group, HELD_S), "held")
        for body in self.held:
            self.ledger.promise(body, Must.STAY_AWAY, key="")
        self.take_all(self.delivered)

    def excuse(self, operation):
        for body in () if operation.is_planned else self.held:
            self.ledger.promise(body, Must.NOTHING)

    def delivered(self):
        return self.client.receive(self.topic, self.group, INVISIBLE_S)
