"""What the tools have to get right once a cluster has several replica groups: share, drain and health, and the routes of Go's SDK."""

import shutil
from pathlib import Path

from harness.machines import until
from harness.protocols.admin_service import repeated
from harness.protocols.http2 import Channel, field
from harness.protocols.remoting import Remoting
from harness.servers import NAMES, crocket, exits, servers
from harness.users import USERS, environment

ADMIN = environment("admin")


def start(name, **keys):
    command = f"broker -n {NAMES} --data {name} --advertise 127.0.0.1 --port-offset {10 * 'abc'.index(name)}"
    servers.start(name, command, brokerName=name, mappedFileSizeCommitLog=1 << 20, **keys)
    until(lambda: name in Remoting(NAMES).masters(), 30, "it registers")


def writers(topic):
    return [broker.name for broker in Remoting(NAMES).brokers(topic) if broker.writable]


def brokers_for(language):
    channel = Channel("127.0.0.1:8081", language)
    channel.headers["x-mq-language"] = language
    [route] = channel.call("QueryRoute", {1: {2: "orders"}, 2: {1: 1, 2: {1: "127.0.0.1", 2: 8081}}})
    return {field(queue, 4, 1).decode() for queue in repeated(route, 2)}


def known_brokers():
    saved = Path("names/namesrv/brokers.json")
    return saved.read_text() if saved.exists() else ""


servers.start("names", "namesrv --data names")
start("a")
start("b")
crocket("create topic orders --queues 1")
crocket("create topic prices --queues 1 --compact")
start("c")

# A compaction topic keeps its queues, unless the user names it.
crocket("admin share c -w 0")
until(lambda: writers("orders") == ["a", "b", "c"], 30, "the plain topic is shared")
assert writers("prices") == ["a", "b"]
exits(0, "prices is a compaction topic", "admin share c -t prices --dry-run")

# Go's producers ignore the permission of a queue, so they must not see one that the topic is leaving.
crocket("admin drain c -w 0")
until(lambda: brokers_for("GO") == {"a", "b"}, 60, "Go's route lacks the drained broker")
assert brokers_for("JAVA") == {"a", "b", "c"}

# A paused topic does not move.
crocket("delete topic orders")
crocket("create topic paused --queues 1")
crocket("pause topic paused")
exits(1, "c still has 1 topics, such as paused", "admin drain c -w 0 --finish")

crocket("health")
servers["c"].crash()
exits(1, "broker c at .* does not run", "health", 30)
until(lambda: '"c"' in known_brokers().partition('"gone"')[2], 90, "the name server saves that")
crocket("admin cleanGoneBrokers")
assert '"c"' not in known_brokers(), "it would be back after a crash"
crocket("health")

servers.stop()
servers.start("names", "namesrv --data names-with-users")
for name in "ab":
    shutil.rmtree(name)
start("a", **USERS)
crocket("create topic accounts --queues 2", env=ADMIN)
crocket("create user shop --secret shop-has-a-long-one --topic accounts", env=ADMIN)
start("b", **USERS)
exits(1, "b lacks the user shop", "admin scale accounts --brokers a,b -w 0", env=ADMIN)
assert writers("accounts") == ["a"]
crocket("admin syncSettings --from a --to b", env=ADMIN)
crocket("admin scale accounts --brokers a,b -w 0", env=ADMIN)
