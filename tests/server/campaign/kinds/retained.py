"""consumed, in a long-lived topic"""

from ..ledger import Must
from . import long_lived


class Case(long_lived.Case):
    """No group waits for any of its messages, so only the retention keeps them."""

    protocols = ("remoting", "grpc")
    others = "a broker knows only whether the messages were pulled or popped"
    without = dict.fromkeys(long_lived.Case.libraries(), "the same")
    send_meanwhile = None

    def begin(self):
        for body in self.take_all(self.delivered, sort="consumed"):
            self.ledger.promise(body, Must.NOTHING)  # they may come again after a crash

    def promised(self):
        return set(self.bodies("consumed"))
