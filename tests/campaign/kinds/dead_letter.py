"""dead letter"""

from . import retry


class Case(retry.Case):
    group_settings = dict(retryMaxTimes=0)  # the SDK cannot name a dead letter
    waits = False
    outlives_log = True  # 14 days in a new store
    ends_as = "deadLetter"

    def begin(self):
        self.take_all(lambda: self.client.fail(self.topic, self.group, dead=True))
        self.begun = True

    def delivered(self):
        return self.admin.consume(f"%DLQ%{self.group}", "TOOLS_CONSUMER") if self.begun else super().delivered()
