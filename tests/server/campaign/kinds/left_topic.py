"""group deleted from one topic"""

from harness.cluster import version_of

from . import deleted_group

DELETE_GROUP_FROM_TOPIC = 7700156


class Case(deleted_group.Case):
    def delete(self, address):
        if any(version_of(machine.crocket) != version_of(self.trial.options.crocket) for machine in self.trial.servers()):
            super().delete(address)  # 0.6.0 lacks the request
        else:
            self.admin.ask(address, DELETE_GROUP_FROM_TOPIC, dict(group=self.group, topic=self.topic))
