"""keys set by commands"""

from ..ledger import Must
from harness.protocols import Message, patiently

from . import LIBRARIES, Kind

GET_CONFIG, PUT_KV, GET_KV, DELETE_KV, NOT_FOUND = 26, 100, 101, 102, 22


class Case(Kind):
    protocols = ("remoting",)
    others = "administrators use the Remoting protocol"
    without = dict.fromkeys(LIBRARIES, "producers and consumers do not change settings")
    waits = True
    has_messages = False

    def machines(self):
        """Those that run a name server of the cluster."""
        cluster = self.trial.cluster
        roles = {machine: cluster.setup.roles.get(number, "") for number, machine in cluster.machines.items()}
        return [machine for machine, role in roles.items() if machine.process and not role.startswith("broker") and "--shard" not in role]

    def ask_each(self, code, key):
        fields = dict(namespace=self.topic, key=key, value="1")
        return [self.admin.ask(f"{machine.address}:9876", code, fields, good=(0, NOT_FOUND))[0] == 0 for machine in self.machines()]

    def begin(self):
        for request in ((PUT_KV, "kept"), (PUT_KV, "deleted"), (DELETE_KV, "deleted")):
            patiently(lambda request=request: self.ask_each(*request))
        self.ledger.promise("kept", Must.COME)
        self.ledger.promise("deleted", Must.STAY_AWAY)
        if not self.trial.cluster.setup.roles:  # only --peers passes a broker's keys on
            self.trial.master().admin("updateBrokerConfig", "-c", "DefaultCluster", "-k", "defaultQueryMaxNum", "-v", "77")
            self.ledger.promise("key", Must.COME)

    def delivered(self):
        if not self.ledger.promises:
            return []
        found = dict(kept=all(self.ask_each(GET_KV, "kept")), deleted=any(self.ask_each(GET_KV, "deleted")))
        if "key" in self.ledger.promises:
            homes = [f"{machine.address}:{10901 + 10 * machine.number}" for machine in self.machines()]
            found["key"] = all(b"defaultQueryMaxNum=77" in self.admin.ask(address, GET_CONFIG, {})[2] for address in homes)
        return [Message(self.topic, name) for name, is_there in found.items() if is_there]
