"""Machines that do not fit are refused as a shard. A shard that is down gives one finding, and is restored or given up."""
# label: patient

import json
import shutil
from pathlib import Path

from harness.machines import address, until
from harness.servers import START_S, crocket, exits, printed, says, servers
from server.program.support import shard_machines as machines
from server.program.support.shard_machines import FIRST, masters, shards_of

TWO = (4, 5, 6)
ADD = f"admin addShard -m {address(4)}:9876 -w 0"
DIRECT = f"send orders --address {address(4)}:10911 -m direct"  # as a producer with an old route


def start_from(backup, shard):
    machines.stop_all(TWO)
    for number in TWO:
        shutil.rmtree(f"data{number}")
        if backup:
            shutil.copytree(backup, f"data{number}")
    machines.start_all(TWO, shard)


def keep_deleted_key():
    """0.6.0 has this key, so an upgraded cluster can still list it among its settings."""
    crocket("health --wait")
    crocket("admin updateBrokerConfig -c DefaultCluster -k maxPopPollingSize -v 99999")
    machines.stop_all(FIRST)
    for number in FIRST:
        path = Path(f"data{number}/namesrv/settings.json")
        if path.exists():
            path.write_text(path.read_text().replace('"broker":{"', '"broker":{"proxyAdminEnabled":{"value":"false","version":1},"'))
    assert any("proxyAdminEnabled" in path.read_text() for path in Path().glob("data*/namesrv/settings.json"))
    machines.start_all(FIRST)


def is_refused(reason):
    exits(1, reason, ADD)
    assert len(masters()) == 3


machines.begin(6)
machines.start_all(FIRST)
keep_deleted_key()
machines.start_all(TWO, "two", flushDiskType="ASYNC_FLUSH")
crocket("health --wait")
crocket("create topic orders --queues 1")
crocket("create topic moved --queues 2 --ordered")
is_refused("flushDiskType=ASYNC_FLUSH")
machines.stop_all(TWO)
machines.start_all(TWO, "two", failUnconfirmedSends="false")
is_refused("failUnconfirmedSends=false")
machines.stop_all(TWO)
machines.start_all(TWO, "two", join=(1, 2))
is_refused("runs with --join")
exits(1, "runs without --shard", f"admin addShard -m {address(2)}:9876")
exits(1, "belongs to a shard", f"topics -n {address(4)}:9876")

crocket("store backup data1 first")
start_from("first", "two")
is_refused("a clone or belong to another cluster")

start_from(None, "two")
crocket(ADD)
crocket(f"admin updateBrokerConfig -b {address(4)}:10911 -k failUnconfirmedSends -v false")
says("differ in key failUnconfirmedSends", "doctor")
crocket("admin syncSettings --from broker-a")
assert "failUnconfirmedSends" not in crocket("doctor", check=False).stdout
crocket("create topic pinned --queues 1 --ordered")
crocket("send orders --broker two-broker-a -m kept")
says("two-broker-a", f"admin topicRoute -t orders -n {address(5)}:9876")
exits(1, "two-broker-a runs", "admin removeShard two --give-up")
crocket("create topic old --queues 1")
crocket("create topic own --queues 1 --shards two")
crocket("create topic later --queues 6 --ordered --shards first")
crocket("store backup data4 two")

# The backup misses these changes.
crocket("delete topic old")
crocket("create topic accounts --queues 1 --ordered")
crocket("create topic clicks --queues 1")
crocket("admin scale later --brokers broker-a,two-broker-a -w 0")
crocket("set topic orders --retention 30d")

machines.stop_all(TWO)
exits(1, "no broker of shard two runs", "health", 30)
assert [finding["name"] for finding in json.loads(crocket("doctor --json", check=False).stdout)["findings"]] == ["shard-down"]
exits(1, "it is unknown what it holds", "admin removeShard two --timeout 1")
for shard in "three", "":
    assert machines.start(4, TWO, shard).wait(START_S) != 0 and "has the data of shard two" in servers[4].log()

start_from("two", "two")
is_refused("add --replace")
said = crocket(f"{ADD} --replace").stdout
says("kept", "tail orders --from-beginning --end")
assert "the shard's trash: old\n" in said and "that you had deleted: own\n" in said, said
exits(1, "", "admin topicRoute -t old")
assert shards_of("clicks") == {"first", "two"} and shards_of("own") == {"two"}
for topic in "accounts", "later":
    for key in range(12):
        crocket(f"send {topic} --order {key} -m again")
    assert any(row["stored"] for row in printed(f"admin scale {topic}")["brokers"] if row["broker"].startswith("two-"))
    crocket(f"consume {topic} -g ledger --count 12 --timeout 60s")
    crocket(f"delete topic {topic}")
assert "settings-differ" not in crocket("doctor --json", check=False).stdout
crocket("delete topic own")

# Name servers that do not know the shard do not stop it.
crocket("admin deleteKvConfig -s CROCKET_SHARDS -k two")
machines.stop_all(TWO)
machines.start_all(TWO, "two")
until(lambda: "is not part of this cluster:" in servers[4].log(), START_S, "the shard is refused")
exits(0, "SEND_OK", DIRECT, START_S)
crocket(f"{ADD} --replace --no-topics")

machines.stop_all(TWO)
until(lambda: len(masters()) == 3, 30, "the name servers notice")
assert "keys move" in crocket("admin removeShard two --give-up -w 0").stderr
says("given up with the lost shard two", "admin listDiscards -c DefaultCluster")
for topic in "orders", "moved", "pinned":
    assert shards_of(topic) == {"first"}
    for key in range(12):
        crocket(f"send {topic} --order {key} -m afterwards")
    crocket(f"consume {topic} -g shop --count 12 --timeout 60s")
exits(0, "", "doctor", 60)
machines.start_all(TWO, "two")
until(lambda: "is not part of this cluster any more" in servers[4].log(), START_S, "its machines are refused when they come back")
exits(1, "shard two has left the cluster", DIRECT, START_S)
assert len(masters()) == 3 and [row["shard"] for row in printed("admin shardList")["shards"]] == ["first"]

# They remember that without a name server, until the shard is admitted again.
until(lambda: all("two-broker-a refuses all sends" in servers[number].log() for number in TWO), START_S, "all replicas know")
machines.stop_all(FIRST + TWO)
machines.start_all(TWO, "two")
exits(1, "shard two has left the cluster", DIRECT, START_S)
machines.start_all(FIRST)
crocket("health --wait")
crocket(f"{ADD} --replace --no-topics")
exits(0, "SEND_OK", DIRECT, START_S)
