"""plain"""

from . import Kind


class Case(Kind):
    def send_meanwhile(self, body):
        self.send(body, seconds=0)
