"""priority"""

from . import ALL_BUT_HTTP, POPPING, Kind


class Case(Kind):
    protocols = ALL_BUT_HTTP
    others = "HTTP cannot send a priority"
    without = {"go": "it has no priorities"}
    attributes = "+message.type=PRIORITY"
    queues = 4

    def prepare(self):
        self.consumer = self.client if self.protocol in POPPING else self.trial.client("grpc", self)  # priorities are for groups that pop
        super().prepare()

    def begin(self):
        bodies = self.bodies("sent")
        for number, body in enumerate(bodies):
            self.send(body, priority=number)
        if len(self.trial.homes) == 1:  # each broker orders its own
            self.ledger.expect_order(reversed(bodies))

    def delivered(self):
        return self.consumer.consume(self.topic, self.group)
