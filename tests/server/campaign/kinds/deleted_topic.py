"""deleted and recreated topic"""

from ..ledger import Must
from harness.protocols import patiently

from . import Kind

DELETE_TOPIC = 215


class Case(Kind):
    def prepare(self):
        patiently(self.create_topic)
        for body in self.bodies("deleted") + self.bodies("deleted, too"):
            patiently(lambda body=body: self.admin.send(self.topic, body, key="deleted"))
            self.ledger.promise(body, Must.STAY_AWAY, key="deleted")
        for address in self.homes():
            self.admin.ask(address, DELETE_TOPIC, dict(topic=self.topic))
        super().prepare()
