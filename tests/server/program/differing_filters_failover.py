"""A new master knows that the filters of a group differ, although it has never heard of the members."""

from pathlib import Path

from harness.machines import until
from harness.peers import name_servers, start_cluster
from harness.protocols import frames, now_ms, patiently
from harness.protocols.remoting import POLLING_TIMEOUT, POP, Remoting
from harness.servers import crocket, servers


def pop(tags):
    how = dict(queueId=-1, maxMsgNums=32, invisibleTime=600000, pollTime=0, bornTime=now_ms() + 5000, initMode=0, expType="TAG", exp=tags)
    body = client.at(client.writer("orders"), POP, dict(how, consumerGroup="billing", topic="orders"), good=(0, POLLING_TIMEOUT))[2]
    return [record["body"] for record in frames.records(body)]


def is_recorded():
    return any(b"paid || refunded" in file.read_bytes() for file in Path(f"data{number}").glob("**/commitlog/*") if file.is_file())


def has_new_master():
    return any(one.name == broker.name and one.address != broker.address for one in patiently(lambda: client.brokers("orders")))


start_cluster()
crocket("create topic orders")
crocket("create group billing")
client = Remoting(";".join(name_servers()))
until(lambda: len(client.brokers("orders")) == 3, 30, "the topic has a route")
broker = client.writer("orders")
number = int(broker.address.split(":")[0].split(".")[3])
assert pop("paid") == pop("paid || refunded") == []
until(is_recorded, 30, "the master has recorded the filters")
for tag in "refunded", "paid":  # acknowledged sends show that the replicas have the record, too
    client.send("orders", tag, tag=tag)

servers[number].crash()
until(has_new_master, 60, "the replica group has another master")
assert patiently(lambda: pop("paid")) == []
assert patiently(lambda: pop("paid || refunded")) == ["refunded", "paid"]
