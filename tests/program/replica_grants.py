"""A replica with a fixed role keeps to the locks and ordered pops of its master while that is down."""

import os

from harness.machines import until
from harness.protocols import patiently
from harness.protocols.http_api import Http
from harness.protocols.remoting import Remoting
from harness.servers import crocket, servers

NAMES = os.environ["NAMESRV_ADDR"] = "127.0.0.1:9876"
MASTER, REPLICA = 10911, 10921
at_master, at_replica = (Http(lambda port=port: [f"127.0.0.1:{port + 5}"]) for port in (MASTER, REPLICA))


def start(port, **keys):
    command = f"broker --data {port} --advertise 127.0.0.1 -n {NAMES} --broker-port {port} --grpc-port -1 --console-port -1"
    servers.start(port, command, brokerName="broker-a", haListenPort=port + 1, httpPort=port + 5, mappedFileSizeCommitLog=1 << 20, **keys)


def start_replica():
    start(REPLICA, brokerRole="SLAVE", brokerId=1)


def take(http):
    return patiently(lambda: http.take("orders", "popping", order=True, max=1, invisible=3600))


def the_grants_hold():
    assert not patiently(lambda: remoting.lock_at(replica, "orders", "locking", "second"))
    assert remoting.lock_at(replica, "orders", "locking", "first")
    assert take(at_replica) == []


servers.start("names", "namesrv --data names --console-port -1")
start(MASTER, brokerRole="SYNC_MASTER")
start_replica()
crocket("admin updateTopic -c DefaultCluster -t orders -r 1 -w 1")
for group in "popping", "locking":
    crocket(f"admin updateSubGroup -c DefaultCluster -g {group}")
remoting = Remoting(NAMES)
until(lambda: remoting.brokers("orders") and len(remoting.replicas("orders", "broker-a")) == 2, 30, "the route has both brokers")
[replica] = [broker for broker in remoting.replicas("orders", "broker-a") if broker.address.endswith(str(REPLICA))]
assert take(at_master) == []
for body in "first", "second":
    patiently(lambda body=body: remoting.send("orders", body))
[held] = take(at_master)
assert remoting.lock("orders", "locking", "first")
saved = f"{REPLICA}/config/consumerOffset.json"
until(lambda: os.path.exists(saved) and "orders@popping" in open(saved).read(), 60, "the replica has the group's offset")

servers[MASTER].crash()
the_grants_hold()

servers[REPLICA].end()
start_replica()
remoting.close()
the_grants_hold()

at_replica.acknowledge("orders", "popping", held["handle"])
assert [message["body"] for message in (held, *take(at_replica))] == ["first", "second"]
