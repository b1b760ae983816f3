"""topic that awaits its first group"""

from harness.cluster import version_of
from harness.protocols import patiently

from . import GRPC, HTTP, LIBRARIES, purged


class Case(purged.Case):
    """No group reads before the operation. After the purge, any group but the first would begin at the end."""

    protocols = (*GRPC, *HTTP)
    others = "their consumers begin with the first message in any case; `program/first_group`"
    without = dict.fromkeys(LIBRARIES, "its consumer would begin before the operation")

    def meets_release_without_marks(self):
        is_met = any(operation.needs_older for operation in self.trial.operations)
        return is_met and tuple(map(int, version_of(self.trial.options.older).split(".")[:2])) < (0, 7)

    def prepare(self):
        if self.meets_release_without_marks():
            super().prepare()
            return
        patiently(self.create_topic)
        patiently(self.create_group)
        patiently(lambda: self.admin.writer(self.topic))
