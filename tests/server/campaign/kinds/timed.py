"""timed"""

from harness.protocols import now_ms

from . import Kind


class Case(Kind):
    attributes = "+message.type=DELAY"
    waits = True

    def begin(self):
        for part in (0.4, 1):
            for body in self.bodies(f"after {part}"):
                self.send(body, at_ms=self.later_ms(part))

    def send_meanwhile(self, body):
        self.send(body, seconds=0, at_ms=now_ms() + 3000)
