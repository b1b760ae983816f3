"""A drained broker stays closed, and gets no new topic, until `share` gives it one."""

from harness.machines import until
from harness.protocols.remoting import Remoting
from harness.servers import NAMES, crocket, exits, servers

A = "127.0.0.1:10911"
SLAVE = f"broker -n {NAMES} --data slave --advertise 127.0.0.1 --broker-port 10931 --grpc-port 8101"


def setting(key):
    return crocket(f"admin getBrokerConfig -b {A}").stdout.partition(f"\n{key} ")[2].split()[1]


def start_slave():
    slave = servers.start("slave", SLAVE, brokerName="broker-a", brokerId=1, brokerRole="SLAVE")
    until(lambda: "127.0.0.1:10931" in crocket("admin clusterList").stdout, 30, "the slave registers")
    return slave


servers.start("a", "server --data a --advertise 127.0.0.1 --remoting-port -1", brokerName="broker-a")
slave = start_slave()
servers.start("b", f"broker -n {NAMES} --data b --advertise 127.0.0.1 --broker-port 10921 --grpc-port 8091", brokerName="broker-b")
client = Remoting(NAMES)
crocket(f"admin updateTopic -b {A} -t %DLQ%billing -r 1 -w 1")
until(lambda: len(client.masters()) == 2 and bool(client.brokers("%DLQ%billing")), 30, "the topic has a route")
client.send("%DLQ%billing", "dead")
crocket("admin drain broker-a -w 0 --finish --discard-retained")
closed = setting("startAcceptSendRequestTimeStamp")
assert closed != "0"

print("a repeat that fails does not open it")
exits(1, "--discard-retained", "admin drain broker-a -w 0 --finish")
assert (setting("brokerPermission"), setting("startAcceptSendRequestTimeStamp")) == ("4", closed)

print("a new topic leaves it out")
crocket("create topic orders --queues 1")
until(lambda: bool(client.brokers("orders")), 30, "orders has a route")
assert [broker.name for broker in client.brokers("orders")] == ["broker-b"]

print("share does not open it while a replica would stay closed")
slave.end()
exits(1, "only while all its replicas run: start the one at 127.0.0.1:10931", "admin share broker-a -w 0")
start_slave()

print("share opens it, also if something else has opened it by half")
crocket(f"admin updateBrokerConfig -b {A} -k startAcceptSendRequestTimeStamp -v 0")
crocket("admin share broker-a -w 0")
assert (setting("brokerPermission"), setting("startAcceptSendRequestTimeStamp")) == ("6", "0")
