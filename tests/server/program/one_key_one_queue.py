"""All protocols put a key of a new ordered topic into one queue, also while a group is away and after a move. Older topics keep their rule."""

import json
from collections import defaultdict

from harness.keys import queue_of_key
from harness.machines import until
from harness.protocols import Refused, frames
from harness.protocols.grpc import Grpc
from harness.protocols.http_api import Http
from harness.protocols.remoting import ROUTE, Remoting
from harness.servers import NAMES, crocket, output, says, servers

BROKERS, KEYS = ["broker-a", "broker-b", "broker-c"], [f"customer-{n * n}" for n in range(12)]


def start(i, **keys):
    command = f"broker -n {NAMES} --data {i} --advertise 127.0.0.1 --port-offset {i * 10} --http-port {8085 + i * 10}"
    servers.start(i, command, brokerName=BROKERS[i], mappedFileSizeCommitLog=1 << 20, **keys)
    until(lambda: BROKERS[i] in Remoting(NAMES).masters(), 30, "it registers")


def route(topic):
    return frames.loads(Remoting(NAMES).ask_names(ROUTE, dict(topic=topic))[2])


def send_every_way(topic, step, keys=KEYS):
    for key in keys:
        crocket(f"send {topic} --order {key} -m {step}/{key}")
        for client in *(Grpc(NAMES, f"127.0.0.1:{port}") for port in (8081, 8091, 8181)), Http(lambda: ["127.0.0.1:8095"]):
            client.send(topic, f"{step}/{key}", order=key)


def queues(topic, step):
    found = defaultdict(set)
    for m in map(json.loads, crocket(f"tail {topic} --from-beginning --end --json").stdout.splitlines()):
        if m["body"].startswith(step):
            found[m["body"].split("/")[1]].add((m["brokerName"], m["queueId"]))
    return found


def create(command):
    crocket(command)
    until(lambda: len(Remoting(NAMES).brokers(command.split()[-1])) == 3, 30, "the topic has its route")


servers.start("names", "namesrv --data names")
for number in 2, 0, 1:
    start(number)
servers.start("proxy", f"proxy -n {NAMES} --port-offset 100")
create("create topic --queues 2 --ordered new")
create("admin updateTopic -c DefaultCluster -r 2 -w 2 -o true -a +message.type=FIFO -t old")
crocket("create topic old --ordered")
crocket("set topic old --ordered")
assert "orderTopicConf" in route("new") and "orderTopicConf" not in route("old")
wanted = {key: {queue_of_key(key, BROKERS, 2)} for key in KEYS}
send_every_way("new", "first")
send_every_way("old", "first")
assert queues("new", "first") == wanted and all(len(some) > 1 for some in queues("old", "first").values())


def send_as(language, port, topic, step):
    """The SDKs for C++ and C# send a key to any broker."""
    client = Grpc(NAMES, f"127.0.0.1:{port}")
    client.channel(client.routes.writer(topic)).headers["x-mq-language"] = language
    for key in KEYS:
        client.send(topic, f"{step}/{key}", order=key)


create("create topic --queues 2 --type fifo fifo")
send_every_way("fifo", "first")
for language, port in ("CPP", 8081), ("CPP", 8091), ("DOTNET", 8101):
    send_as(language, port, "fifo", "first")
    send_as(language, port, "old", "scattered")
assert queues("fifo", "first") == wanted
scattered = queues("old", "scattered")
assert [len(some) for some in scattered.values()] == [1] * len(KEYS), scattered

servers[2].end()
away = [key for key in KEYS if queue_of_key(key, BROKERS, 2)[0] == "broker-c"]
try:
    Grpc(NAMES, "127.0.0.1:8081").send("new", f"first/{away[0]}", order=away[0])
    raise AssertionError("a key has moved")
except Refused:
    send_every_way("new", "first", set(KEYS) - set(away))
start(2)
assert queues("new", "first") == wanted
assert [queue["brokerName"] for queue in route("old")["queueDatas"]] == ["broker-b", "broker-c", "broker-a"], "as Java's name server lists them"

crocket("admin scale new --brokers broker-a,broker-b -w 0")
servers["proxy"].end()  # it keeps routes and attributes for 20 s
says("only if these producers are stopped", "set topic old --key-hash java")
assert "stopped" not in output("set topic old --key-hash java")
until(lambda: "keyHash" in route("old"), 30, "the name server knows")
servers.start("proxy", f"proxy -n {NAMES} --port-offset 100")
servers[1].end()
start(1)
send_every_way("new", "moved")
assert all(len(some) == 1 and (key in away or some == wanted[key]) for key, some in queues("new", "moved").items())
send_every_way("old", "changed")
assert queues("old", "changed") == wanted
