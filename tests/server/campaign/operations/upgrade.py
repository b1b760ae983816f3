"""upgrade from the previous release, machine by machine"""

from ..kinds import HTTP
from . import PEERS, SINGLE, Operation


class Row(Operation):
    topologies = (PEERS, SINGLE)
    seconds = 16
    is_random = False
    needs_older = True
    left_out = ("stream",)
    limit = "a stream topic cannot be created before the upgrade is complete"

    def prepare(self, trial):
        for machine in trial.servers():
            machine.crocket = trial.options.older

    def run(self, trial):
        for machine in trial.servers():
            machine.crocket = trial.options.crocket
            machine.restart()
            trial.wait_until_whole()
        self.repair_spread_topics(trial)

    def repair_spread_topics(self, trial):
        """As the upgrade notes say. A send that an older release gets without a route creates the topic there, without its attributes."""
        admin = trial.remoting()
        for topic in {case.topic for case in trial.cases if case.attributes and case.protocol in HTTP}:
            if {broker.name for broker in admin.brokers(topic)} - set(trial.homes):
                trial.servers()[0].admin("syncSettings", "--from", trial.homes[0], "--only", topic, "--delete")
