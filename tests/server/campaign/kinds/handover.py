"""calm hand-over"""

import contextlib
import json
from concurrent.futures import ThreadPoolExecutor, wait

from harness.protocols import FAILURES, Refused, patiently
from harness.protocols.remoting import HEARTBEAT, Remoting

from . import CREATE_GROUP, LIBRARIES, REMOTING, Kind

MEMBERS = 38


class Case(Kind):
    """The operation meets a retired member, and a hand-over that waits for a message. Afterwards the group has to get everything, and retire again."""

    protocols = REMOTING
    others = "only consumers that pull divide queues, and libcrocket makes the requests of the column remoting"
    without = dict.fromkeys(LIBRARIES, "the end-to-end part `deployment` has those that pull")
    must_retire = False

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.second, self.third = (Remoting(";".join(self.client.name_servers)) for _ in range(2))

    def create_group(self):
        """On all masters: the proxy passes each heartbeat to all of them."""
        attributes = {"+handover": "calm", "+handover.limit": "8"}
        for address in self.admin.masters().values():
            self.admin.ask(address, CREATE_GROUP, {}, json.dumps(dict(groupName=self.group, attributes=attributes)).encode())

    def brokers(self, member):
        return sorted({*member.brokers(self.topic), *member.brokers(f"%RETRY%{self.group}")})

    def join(self, member):
        subscription = dict(topic=self.topic, subString="*", expressionType="TAG", subVersion=1)
        consumer = dict(groupName=self.group, consumeType="CONSUME_PASSIVELY", messageModel="CLUSTERING", subscriptionDataSet=[subscription])
        for broker in self.brokers(member):
            member.at(broker, HEARTBEAT, {}, json.dumps(dict(clientID=member.id, consumerDataSet=[consumer])).encode())

    def lists(self):
        answers = (self.client.at(broker, MEMBERS, dict(consumerGroup=self.group))[2] for broker in self.brokers(self.client))
        return [set(json.loads(answer)["consumerIdList"]) for answer in answers]

    def work(self, *members):
        for member in members:
            self.join(member)
        self.collect()

    def await_list(self, *members):
        def look():
            self.work(*members)
            if any(found != {member.id for member in members} for found in self.lists()):
                raise Refused(f"the brokers list {self.lists()}")

        patiently(look, 60)

    def retire_second(self):
        """The members go on meanwhile, as real ones do: if a master changes, the command waits for their heartbeats and pulls there."""
        self.await_list(self.client, self.second)
        with ThreadPoolExecutor(1) as pool:
            command = pool.submit(self.trial.cluster.tool, "admin", "retireConsumer", "-g", self.group, "-i", self.second.id, check=False)
            while not wait([command], 2).done:
                with contextlib.suppress(*FAILURES):
                    self.work(self.client, self.second)
        done = command.result()
        if done.returncode or any(self.second.id in found for found in self.lists()):
            raise Refused(f"retireConsumer: {done.stderr} The brokers list {self.lists()}")

    def begin(self):
        patiently(self.retire_second, 90)
        self.await_list(self.client)
        super().begin()
        patiently(self.take_one)
        patiently(lambda: self.join(self.third))

    def take_one(self):
        """Does not commit."""
        if next(self.client.consume(self.topic, self.group), None) is None:
            raise Refused("the group gets no message after a retirement")

    def end(self):
        self.third.close()
        self.second.close()
        self.must_retire = True

    def delivered(self):
        """As a member does: only while all brokers list it."""
        self.join(self.client)
        return super().delivered() if all(self.client.id in found for found in self.lists()) else ()

    def is_settled(self):
        if self.must_retire and super().is_settled():
            self.must_retire = False
            try:
                patiently(self.retire_second, 60)
            except FAILURES as failure:
                self.trial.result.fail(f"delivery:{self.kind}:{self.protocol}", "cannot retire", str(failure))
            self.second.close()
        return super().is_settled()
