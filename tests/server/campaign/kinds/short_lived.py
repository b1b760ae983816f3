"""short-lived topic, not yet expired"""

from harness.protocols import patiently

from . import plain


class Case(plain.Case):
    is_limited = False

    def create_topic(self):
        self.is_limited = not self.has_0_1_0()
        self.attributes = "+expire.after=3000" if self.is_limited else ""  # more than a trial takes, less than the step of a clock
        super().create_topic()

    def end(self):
        if not self.is_limited:  # after an upgrade
            patiently(self.create_topic)
