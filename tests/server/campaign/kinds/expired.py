"""expired by its topic's retention"""

from harness.protocols import now_ms

from ..ledger import Must
from . import purged

EXPIRED_MS = 7500  # a second of retention, and a step of the floor


class Case(purged.Case):
    attributes = "+expire.after=1"
    expired_ms = 0

    def hide(self):
        self.quiet_ms = self.expired_ms = now_ms() + EXPIRED_MS

    def send_later_ones(self):
        """They would expire, too."""

    def excuse(self, operation):
        operations = self.trial.operations
        may_return = any(one.moves_clock for one in operations[: operations.index(self.trial.operation) + 1])
        for body in self.bodies("hidden") if may_return else ():
            self.ledger.promise(body, Must.NOTHING)

    def collect(self):
        if now_ms() > self.expired_ms:
            super().collect()
