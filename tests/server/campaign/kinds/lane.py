"""in a lane"""

import json

from harness.protocols import Refused, patiently

from ..ledger import Must
from . import CREATE_GROUP, GRPC, HTTP, POPPING, REMOTING, Kind
from .deleted_group import DELETE_GROUP

IDLE_S, INVISIBLE_S = 10, 10
PREPARING_S = 600  # the idle time until the messages are pending: on a busy machine one command can take longer than IDLE_S


class Case(Kind):
    """The group is a base group. Its lane takes messages, finishes none, and closes during or after the operation.

    A second lane, the canary, fails its messages until they are dead letters. In the columns with a proxy it is deleted before the operation, and in
    the others set to 0 afterwards.
    """

    protocols = (*REMOTING, *GRPC, *HTTP)
    others = "libcrocket makes the requests of the column remoting"
    lives_as_retry = True
    is_deleted = False
    failed = ()  # the bodies of the canary

    def create_group(self):
        super().create_group()
        self.lane, self.canary, self.member = f"{self.group}-lane", f"{self.group}-canary", self.trial.remoting()
        self.set_lane(self.lane, self.homes(), idle_s=PREPARING_S)
        self.set_lane(self.canary, self.homes(), idle_s=PREPARING_S)

    def set_lane(self, lane, addresses, percent=100, idle_s=IDLE_S):
        rule = {"of": self.group, "property": "KEYS", "value": lane.replace(self.group, self.topic), "idle": idle_s, "percent": percent}
        config = dict(groupName=lane, attributes={f"+lane.{name}": str(value) for name, value in rule.items()})
        for address in addresses:
            self.admin.ask(address, CREATE_GROUP, {}, json.dumps(config).encode())

    def take(self):
        """The lane pops if its base group pulls, and the reverse."""
        if self.protocol in POPPING:
            return self.member.fail(self.topic, self.lane, dead=False)
        return self.member.receive(self.topic, self.lane, INVISIBLE_S)

    def fail(self):
        return self.member.fail(self.topic, self.canary, dead=True)

    def open(self, lane, take):
        """Each broker opens the lane by itself, and until then gives its messages to the base group. A proxy sends to all of them."""
        list(take())
        rows = self.trial.cluster.json("admin", "laneStatus", "-g", lane).get("lanes", ())
        if not {row["brokerName"] for row in rows if row["state"] == "open"} >= set(self.trial.homes):
            raise Refused(f"the lane is not open on each of {self.trial.homes}: {rows}")

    def send_meanwhile(self, body):
        self.send(body, seconds=0, key=f"{self.topic}-lane" if body.endswith("0") else f"{self.topic}-base")

    def begin(self):
        key = f"{self.topic}-lane"
        patiently(lambda: self.open(self.lane, self.take))
        self.take_all(self.take, who="the lane", seconds=30, key=key)
        for body in self.bodies("unread"):
            self.send(body, key=key)
        if self.protocol in self.protocols:  # its offset passes them
            patiently(self.collect)
            assert not self.ledger.deliveries, f"the base group gets {sorted(self.ledger.deliveries)} of an open lane"
        patiently(lambda: self.open(self.canary, self.fail))
        self.failed = self.take_all(self.fail, sort="taken and failed", who="the canary", seconds=30, key=f"{self.topic}-canary")
        patiently(lambda: self.set_lane(self.lane, self.homes()))
        patiently(lambda: self.set_lane(self.canary, self.homes()))
        self.is_deleted = self.protocol.endswith("-proxy")
        if self.is_deleted:
            patiently(self.delete_canary)
        super().begin()

    def delete_canary(self):
        for address in self.admin.masters().values():
            self.admin.ask(address, DELETE_GROUP, dict(groupName=self.canary, cleanOffset=True))

    def end(self):
        if not self.is_deleted:
            patiently(lambda: self.set_lane(self.canary, self.admin.masters().values(), percent=0))

    def excuse(self, operation):
        for body in self.failed if type(operation).__module__.endswith("mirror_switch_forced") else ():  # it takes no dead letters along
            self.ledger.promise(body, Must.NOTHING)
        # If the canary closes while the topic is deleted, its dead letters become those of the base group, as dead_letters says.
        for body in self.failed if type(operation).__module__.endswith("undelete") else ():
            self.ledger.promises[body].key = ""

    def dead_letters(self, group):
        """The canary's messages are dead letters of the base group if that could not take them. crocket where then does not say "consumed"."""
        for message in self.admin.consume(f"%DLQ%{group}", "TOOLS_CONSUMER"):
            assert message.body in self.failed, f"{message.body!r} is a dead letter, but has never failed"
            self.ledger.promises[message.body].key = ""
            yield message

    def delivered(self):
        if self.protocol in REMOTING:
            self.client.join(self.topic, self.group)
            yield from self.client.retries(self.topic, self.group)
        yield from super().delivered()
        if self.failed:
            yield from self.dead_letters(self.group)
