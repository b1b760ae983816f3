"""filter that only heartbeats name"""

from harness.protocols import Refused, patiently
from harness.protocols.remoting import PULL, Remoting

from ..ledger import Must
from . import LIBRARIES, Kind


class GoConsumer(Remoting):
    """Its pulls name no filter, and it compares no tags. Its heartbeat comes only after a refused pull."""

    def at(self, broker, code, fields, *body, **more):
        if code != PULL:
            return super().at(broker, code, fields, *body, **more)
        self.connections[broker.address].language = "GO"
        fields = dict(fields, sysFlag=0, subscription="")
        try:
            return super().at(broker, code, fields, **more)
        except Refused:
            self.join(fields["topic"], fields["consumerGroup"], "wanted")
            return super().at(broker, code, fields, **more)


class Case(Kind):
    """A broker that stops notes which groups have no filter, and serves those before their next heartbeat. This one has to wait."""

    protocols = ("remoting",)
    others = "the requests of the others name their filter"
    without = dict.fromkeys(LIBRARIES, "it compares the tags again, or its requests name the filter")
    has_messages = False  # the tools do not know the filter before a heartbeat

    def prepare(self):
        self.client = GoConsumer(self.trial.cluster.name_servers)
        super().prepare()

    def begin(self):
        for tag, must in (("unwanted", Must.STAY_AWAY), ("wanted", Must.COME)):
            for body in self.bodies(tag):
                self.send(body, must, tag=tag)

    def end(self):
        patiently(self.collect)  # the notes last only for a short time
