"""A server that stops responds to the requests that wait there: some clients do not notice a closed connection."""

import os
import time
from pathlib import Path

from harness.machines import until
from harness.protocols import patiently
from harness.protocols.frames import Connection
from harness.protocols.remoting import COMMITTED, POP, PULL, Remoting
from harness.servers import crocket, servers

NAMES = os.environ["NAMESRV_ADDR"] = "127.0.0.1:9876"
NOTIFICATION, POLLING_INFO = 200054, 200055
ERRORS = 1, 2, 14
PORTS = dict(proxy=8080, replica=10921, master=10911)


def start_broker(name, **keys):
    port = PORTS[name]
    command = f"broker --data {name} --advertise 127.0.0.1 -n {NAMES} --broker-port {port} --grpc-port -1 --remoting-port -1 --console-port -1"
    servers.start(name, command, brokerName="broker-a", haListenPort=port + 1, **keys)


def responds_at_its_stop(name, codes):
    client, master = (Connection(f"127.0.0.1:{PORTS[at]}", 60) for at in (name, "master"))
    queue = dict(consumerGroup=name, topic="orders", queueId=0, bname="broker-a", maxMsgNums=1)
    pull = dict(queue, queueOffset=0, sysFlag=6, commitOffset=0, suspendTimeoutMillis=60000, subVersion=0, subscription="*")
    patiently(lambda: client.ask(PULL, dict(pull, sysFlag=4), good=(19,)))
    patiently(lambda: client.ask(COMMITTED, queue))
    pop = dict(queue, invisibleTime=60000, pollTime=60000, bornTime=int(time.time() * 1000), initMode=0)
    client.socket.sendall(b"".join(client.frame(code, pull if code == PULL else pop) for code in codes))
    until(lambda: master.ask(POLLING_INFO, queue)[1]["pollingNum"] == "1", 30, "the pop waits")
    assert servers.pop(name).end() == 0
    for _ in codes:
        client.response(ERRORS)


servers.start("names", "namesrv --data names --console-port -1")
start_broker("master")
crocket("create topic orders --queues 1")
for group in PORTS:
    crocket(f"create group {group}")
start_broker("replica", brokerRole="SLAVE", brokerId=1)
until(lambda: bool(Remoting(NAMES).brokers("orders")), 30, "orders has a route")
Path("proxy.json").write_text(f'{{"namesrvAddr":"{NAMES}"}}')
servers.start("proxy", "proxy -pc proxy.json")
responds_at_its_stop("proxy", [PULL, POP])
responds_at_its_stop("replica", [PULL, NOTIFICATION, POP])
responds_at_its_stop("master", [PULL, NOTIFICATION, POP])
