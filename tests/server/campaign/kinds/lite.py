"""lite"""

from . import GRPC, Kind


class Case(Kind):
    protocols = ("remoting", *GRPC)
    others = "only the SDKs and the proxy know lite topics"
    without = dict.fromkeys(("java", "go"), "only the SDKs have consumers of lite topics")
    attributes = "+message.type=LITE"
    ends_as = "open"

    def prepare(self):
        self.group_settings = dict(attributes={"+lite.bind.topic": self.topic})
        super().prepare()

    def accounted_topic(self):
        return f"%LMQ%${self.topic}$session"

    def begin(self):
        for body in self.bodies("sent"):
            self.send(body, lite="session")
            self.ledger.promises[body].ordered = True

    def delivered(self):
        return self.admin.consume_lite(self.topic, self.group, "session")
