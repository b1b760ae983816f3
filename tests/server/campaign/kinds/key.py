"""look-up by key"""

from . import Kind


class Case(Kind):
    ends_as = "open"

    def begin(self):
        for body in self.bodies("sent"):
            self.send(body, key="order-17")

    def delivered(self):
        return self.admin.find(self.topic, "order-17")
