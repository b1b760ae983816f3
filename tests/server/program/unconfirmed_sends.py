"""A master that nobody replicates: what each kind of producer is told, and when doctor reports the messages that a failover removes."""

import os
import signal

from harness.machines import until
from harness.protocols import Refused, frames, now_ms
from harness.protocols.grpc import Grpc
from harness.protocols.http_api import Json, target
from harness.protocols.remoting import HALF, SEND, SEND_BATCH, Remoting
from harness.servers import NAMES, START_S, crocket, output, says, servers, will_say

CONTROLLER, PROXY, PORTS = "127.0.0.1:9878", 18080, (10911, 10921, 10931)
GRPC, HTTP = 5, 6  # above a server's port
ERROR, REPLICA_TIMEOUT = 1, 12
JAVA, CPP, CROCKET = ("JAVA", 479), ("CPP", 333), ("CPP", 479)


def start(port):
    options = f"broker -n {NAMES} --data {port} --advertise 127.0.0.1 --broker-port {port} --grpc-port {port + GRPC} --http-port {port + HTTP}"
    group = dict(brokerName="broker-a", enableControllerMode="true", controllerAddr=CONTROLLER)
    # Replicas that hang stay in the in-sync set, as they do at a master that cannot reach the controllers.
    times = dict(slaveTimeout=300, haMaxTimeSlaveNotCatchup=600000, haHousekeepingInterval=600000, controllerHeartBeatTimeoutMills=60000)
    servers.start(port, options, mappedFileSizeCommitLog=1 << 20, **group, **times)


def master_among(ports):
    def find():
        return next((port for port in ports if Remoting(NAMES).masters().get("broker-a") == f"127.0.0.1:{port}"), None)

    until(lambda: find() and output(f"admin getSyncStateSet -a {CONTROLLER} -b broker-a").count("\nInSync") >= len(ports), START_S, f"{ports} are in sync")
    return find()


def send(port, client, code=SEND, body=b"lamp", flags=0, **properties):
    connection = frames.Connection(f"127.0.0.1:{port}", 60, client[1])
    connection.language = client[0]
    fields = dict(a="shop", b="orders", c="TBW102", d=1, e=0, f=flags, g=now_ms(), h=0, i=frames.properties_text(properties), j=0, n="broker-a")
    return connection.ask(code, fields, body, good=frames.ANY_CODE)[0]


def send_with_grpc(port):
    try:
        return Grpc(NAMES, f"127.0.0.1:{port + GRPC}").send("orders", "lamp")
    except Refused as refusal:
        return refusal


def hang(*names):
    for name in names:
        servers[name].send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, servers[name].pid, os.WSTOPPED)


def hang_replicas():
    servers.start("proxy", f"proxy -n {NAMES} --grpc-port {PROXY + GRPC} --remoting-port {PROXY} --http-port {PROXY + HTTP}")
    until(lambda: send(PROXY, JAVA) == 0, START_S, "the proxy knows the master")
    master = master_among(PORTS)
    hang(*set(PORTS) - {master})
    return master


def fail_over(master):
    others = set(PORTS) - {master}
    servers["proxy"].crash()  # it would go on sending through the former master
    servers[master].end()
    for port in others:
        servers[port].crash()
    for port in others:
        start(port)
    master_among(others)
    start(master)
    will_say("cut-", f"admin listTrash -b 127.0.0.1:{master}")
    master_among(PORTS)


servers.start("names", "namesrv --data names")
servers.start("controller", "controller --data controller", slowMasterStepsAside="false")
for port in PORTS:
    start(port)
crocket(f"admin updateTopic -b 127.0.0.1:{master_among(PORTS)} -t orders -r 1 -w 1")

master = master_among(PORTS)
cut_off = "controller", max(set(PORTS) - {master})
hang(*cut_off)
assert send(master, JAVA) == ERROR, "two of three have the message, but the controller can elect the third"
for name in cut_off:
    servers[name].send_signal(signal.SIGCONT)

master = hang_replicas()
for port in master, PROXY:
    assert send(port, JAVA) == send(port, CPP) == send(port, JAVA, DELAY=3) == ERROR
    assert send(port, JAVA, SEND_BATCH, frames.entries([("one", {}), ("two", {})])) == ERROR
    assert send(port, JAVA, flags=HALF, TRAN_MSG="true", PGROUP="shop", UNIQ_KEY=f"A{port}") == ERROR
    says("50402", lambda port=port: send_with_grpc(port))
    assert Json(f"127.0.0.1:{port + HTTP}", 60).call("POST", target("orders"), [{"body": "lamp"}]).status >= 500
says("it can still be lost", "admin sendMessage -t orders -p lamp")
fail_over(master)
assert "cut off in a failover" not in output("admin listDiscards"), "every producer has got an error"

master = hang_replicas()
assert send(master, CROCKET) == send(PROXY, CROCKET) == REPLICA_TIMEOUT
crocket(f"admin updateBrokerConfig -b 127.0.0.1:{master} -k failUnconfirmedSends -v false", check=False)  # the replicas cannot confirm it
assert send(master, JAVA) == send(PROXY, JAVA) == REPLICA_TIMEOUT
fail_over(master)
will_say("cut off in a failover", "doctor")
