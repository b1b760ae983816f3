"""Random creations, edits by mqadmin, moves, deletions and restores of an ordered topic: no key moves without a warning."""

import os
import random

from harness.machines import until
from harness.protocols import frames
from harness.protocols.remoting import ROUTE, Remoting
from harness.servers import NAMES, crocket, servers

CREATE_TOPIC, PUT_KV, GET_KV, DELETE_KV, NOT_FOUND = 17, 100, 101, 102, 22
BROKERS, STEPS = ["broker-a", "broker-b", "broker-c"], 12
SEEDS = [random.randrange(1 << 30) for _ in range(20)] if os.environ.get("CROCKET_TEST_ALL") == "yes" else range(6)
java = Remoting(NAMES)


def queues(topic):
    """Returns the queues in the order in which Java's producer numbers them, or None without a route."""
    code, _, body = java.ask_names(ROUTE, dict(topic=topic), good=(0, 17))
    if code:
        return None
    route = frames.loads(body)
    counts = sorted((q["brokerName"], q["writeQueueNums"]) for q in route["queueDatas"] if q["perm"] & 2)
    if route.get("orderTopicConf"):
        counts = [entry.split(":") for entry in route["orderTopicConf"].split(";")]
    return [(broker, number) for broker, count in counts for number in range(int(count))]


class Walk:
    def __init__(self, seed):
        self.random, self.topic, self.at_deletion = random.Random(seed), f"walk-{seed}", None

    def tool(self, command):
        """A refusal is a valid outcome."""
        done = crocket(command, check=False)
        assert done.returncode in (0, 1), done.stderr
        return done.stderr

    def list_of(self, count):
        return ";".join(f"{broker}:{count}" for broker in self.random.sample(BROKERS, 3))

    def create(self):
        return self.tool(f"create topic {self.topic} --ordered --queues 2")

    def mqadmin_updates(self):
        """As "mqadmin updateTopic -c DefaultCluster -o true", which lists the brokers in the order of a hash table."""
        count = self.random.choice([2, 2, 3])
        config = dict(topic=self.topic, defaultTopic="TBW102", readQueueNums=count, writeQueueNums=count, perm=6, topicFilterType="SINGLE_TAG", order=True)
        for address in java.masters().values():
            java.ask(address, CREATE_TOPIC, config, good=(0, 1, 29))  # a topic that has moved refuses other queues
        java.ask_names(PUT_KV, dict(namespace="ORDER_TOPIC_CONFIG", key=self.topic, value=self.list_of(count)))
        return ""

    def mqadmin_unpins(self):
        java.ask_names(DELETE_KV, dict(namespace="ORDER_TOPIC_CONFIG", key=self.topic))
        return ""

    def resize(self):
        return self.tool(f"set topic {self.topic} --queues {self.random.choice([2, 3])}")

    def resize_as_admin(self):
        return self.tool(f"admin updateTopic -c DefaultCluster -t {self.topic} -r 3 -w {self.random.choice([2, 3])} -o true")

    def order_again(self):
        return self.tool(f"set topic {self.topic} --ordered")

    def add_key_hash(self):
        return self.tool(f"set topic {self.topic} --key-hash java")

    def write_list(self):
        command = self.random.choice(["updateOrderConf -m put -t", "updateKvConfig -s ORDER_TOPIC_CONFIG -k"])
        return self.tool(f"admin {command} {self.topic} -v {self.list_of(2)}")

    def move(self):
        return self.tool(f"admin scale {self.topic} --brokers {','.join(self.random.sample(BROKERS, 2))} -w 0")

    def delete(self):
        self.at_deletion = queues(self.topic)
        crocket(f"delete topic {self.topic}")
        until(lambda: queues(self.topic) is None, 30, "the route is gone")
        return ""

    def restore(self):
        return self.tool(self.random.choice([f"restore topic {self.topic}", f"admin restoreTrash -c DefaultCluster -t {self.topic}"]))

    def step(self):
        before, logged = queues(self.topic), len(servers["names"].log())
        if before is None:
            step = self.random.choice([self.create, self.mqadmin_updates] + [self.restore] * 2 * bool(self.at_deletion))
        else:
            edits = self.mqadmin_updates, self.mqadmin_unpins, self.resize, self.resize_as_admin, self.order_again, self.add_key_hash, self.write_list
            step = self.random.choice([*edits, self.move, self.move, self.delete, self.delete])
        has_list = java.ask_names(GET_KV, dict(namespace="ORDER_TOPIC_CONFIG", key=self.topic), good=(0, NOT_FOUND))[0] == 0
        said = step()
        after = queues(self.topic)
        said += servers["names"].log()[logged:]
        print(self.topic, step.__name__, after, said)
        if not has_list and step == self.mqadmin_updates:
            return  # mqadmin changes the queues before the name server gets a list, and no key was pinned
        if step == self.restore:
            before = self.at_deletion
        if before and after and step == self.move:  # brokers forward each queue, so only its number counts
            before, after = len(before), len(after)
        assert not before or not after or before == after or "keys" in said, f"{step.__name__} has moved keys of {self.topic}: {before} -> {after}"


servers.start("names", "namesrv --data names")
for number, name in enumerate(BROKERS):
    servers.start(name, f"broker -n {NAMES} --data {name} --advertise 127.0.0.1 --port-offset {number * 10}", brokerName=name, mappedFileSizeCommitLog=1 << 20)
until(lambda: len(java.masters()) == 3, 30, "the brokers register")
for seed in SEEDS:
    crocket(f"admin updateNamesrvConfig -k orderMessageEnable -v {'true' if seed % 2 else 'false'}")
    walk = Walk(seed)
    for _ in range(STEPS):
        walk.step()
