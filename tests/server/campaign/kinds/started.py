"""start time of a stopped group"""

from harness.protocols import patiently

from . import GRPC, HTTP, LIBRARIES, purged

COMMIT = 15


class Case(purged.Case):
    """The group has an offset only in another queue than that of the messages. After the purge a later group would begin at the end."""

    protocols = (*GRPC, *HTTP)
    others = "their consumers begin with the first message in any case; `program/stopped_groups`"
    without = dict.fromkeys(LIBRARIES, "its consumer would begin before the operation")

    def begin_elsewhere(self):
        for address in self.homes():
            self.admin.ask(address, COMMIT, dict(consumerGroup=self.group, topic=self.topic, queueId=self.queues, commitOffset=0))

    def prepare(self):
        patiently(self.create_topic)
        patiently(self.create_group)
        patiently(self.begin_elsewhere)
        patiently(lambda: self.admin.writer(self.topic))
