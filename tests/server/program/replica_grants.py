"""A replica with a fixed role keeps to the locks and ordered pops of its master while that is down."""
# test replica_grants: false
# test replica_grants_acting: true

import os
import sys
import time
from pathlib import Path

from harness.machines import until
from harness.protocols import patiently
from harness.protocols.http_api import Http
from harness.protocols.remoting import Remoting
from harness.servers import crocket, servers

NAMES = os.environ["NAMESRV_ADDR"] = "127.0.0.1:9876"
ACTS = sys.argv[1]
MASTER, REPLICA = 10911, 10921
SHORT_S = 5
at_master, at_replica = (Http(lambda port=port: [f"127.0.0.1:{port + 5}"]) for port in (MASTER, REPLICA))


def start(port, **keys):
    command = f"broker --data {port} --advertise 127.0.0.1 -n {NAMES} --broker-port {port} --grpc-port -1 --console-port -1"
    keys |= dict(haListenPort=port + 1, httpPort=port + 5, mappedFileSizeCommitLog=1 << 20, enableSlaveActingMaster=ACTS)
    servers.start(port, command, brokerName="broker-a", **keys)


def start_replica():
    start(REPLICA, brokerRole="SLAVE", brokerId=1)


def replica_has(file, name):
    path = Path(f"{REPLICA}/config/{file}")
    return path.exists() and name in path.read_text()


def take(http, group="popping", invisible_s=3600):
    return patiently(lambda: http.take("orders", group, order=True, max=1, invisible=invisible_s))


def restart_replica():
    servers[REPLICA].end()
    start_replica()
    remoting.close()


def the_grants_hold():
    assert not patiently(lambda: remoting.lock_at(replica, "orders", "locking", "second"))
    assert remoting.lock_at(replica, "orders", "locking", "first")
    assert take(at_replica) == []


servers.start("names", "namesrv --data names --console-port -1", supportActingMaster=ACTS, notifyMinBrokerIdChanged=ACTS)
start(MASTER, brokerRole="SYNC_MASTER")
start_replica()
for topic in "probe", "orders":
    crocket(f"admin updateTopic -c DefaultCluster -t {topic} -r 1 -w 1")
for group in "popping", "renewing", "locking":
    crocket(f"admin updateSubGroup -c DefaultCluster -g {group}")
remoting = Remoting(NAMES)
until(lambda: remoting.brokers("orders") and len(remoting.replicas("orders", "broker-a")) == 2, 30, "the route has both brokers")
[replica] = [broker for broker in remoting.replicas("orders", "broker-a") if broker.address.endswith(str(REPLICA))]
until(lambda: replica_has("topics.json", "orders") and replica_has("subscriptionGroup.json", "locking"), 60, "the replica has the tables")
patiently(lambda: remoting.send("probe", "the replica is in sync"))
assert take(at_master) == take(at_master, "renewing") == []
for body in "done", "first", "second":
    remoting.send("orders", body)
at_master.acknowledge("orders", "popping", take(at_master)[0]["handle"])
[held] = take(at_master)
assert remoting.lock("orders", "locking", "first")
[renewed] = take(at_master, "renewing", SHORT_S)

# The replica may not have copied the groups' offsets yet, and has to read the grants before it changes one.
servers[MASTER].crash()
patiently(lambda: at_replica.hide("orders", "renewing", renewed["handle"], 3600))
time.sleep(SHORT_S)
assert take(at_replica, "renewing") == []
the_grants_hold()

restart_replica()
the_grants_hold()

at_replica.acknowledge("orders", "popping", held["handle"])
restart_replica()
assert [message["body"] for message in (held, *take(at_replica))] == ["first", "second"]
