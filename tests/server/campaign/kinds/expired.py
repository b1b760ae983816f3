"""expired by its topic's retention"""

from harness.protocols import now_ms, patiently

from . import purged

EXPIRED_MS = 7500  # a second of retention, and a step of the floor


class Case(purged.Case):
    expired_ms = 0

    def create_topic(self):
        self.attributes = "" if self.has_0_1_0() else "+expire.after=1"
        super().create_topic()

    def hide(self):
        if not self.attributes:  # after an upgrade
            patiently(self.create_topic)
        self.quiet_ms = self.expired_ms = now_ms() + EXPIRED_MS

    def send_later_ones(self):
        """They would expire, too."""

    def may_return(self):
        operations = self.trial.operations
        return super().may_return() or any(one.moves_clock for one in operations[: operations.index(self.trial.operation) + 1])

    def collect(self):
        if now_ms() > self.expired_ms:
            super().collect()
