"""A cluster is renamed as the manual says. A replica that joins later delivers again what was popped under the old name."""

from pathlib import Path

from harness.machines import until
from harness.protocols import frames, now_ms
from harness.protocols.remoting import POP, Remoting
from harness.servers import NAMES, crocket, servers

CONTROLLER, COUNT = "127.0.0.1:9878", 5
NOT_FOUND, POLL_TIMEOUT = 19, 210


def start(name, port, cluster):
    options = f"broker -n {NAMES} --data {name} --advertise 127.0.0.1 --broker-port {port} --grpc-port {port + 5}"
    keys = dict(enableControllerMode="true", controllerAddr=CONTROLLER, mappedFileSizeCommitLog=1 << 20)
    servers.start(name, options, brokerName="broker-a", brokerClusterName=cluster, **keys)


def until_master(port):
    until(lambda: list(Remoting(NAMES).masters().values()) == [f"127.0.0.1:{port}"], 60, f"{port} is the master")


def pop(invisible_ms):
    client = Remoting(NAMES)
    how = dict(queueId=-1, maxMsgNums=COUNT, invisibleTime=invisible_ms, pollTime=500, bornTime=now_ms(), initMode=0)
    _, _, body = client.at(client.writer("orders"), POP, dict(how, consumerGroup="billing", topic="orders"), good=(0, NOT_FOUND, POLL_TIMEOUT))
    return len(list(frames.records(body)))


servers.start("names", "namesrv --data names")
servers.start("controller", "controller --data controller")
start("first", 10911, "Old")
until_master(10911)
crocket("admin updateTopic -c Old -t orders -r 1 -w 1")
crocket("admin updateSubGroup -c Old -g billing")
until(lambda: Remoting(NAMES).brokers("orders"), 30, "orders has a route")
for _ in range(COUNT):
    Remoting(NAMES).send("orders", "x")
assert pop(1000) == COUNT

servers["first"].end()
identity = next(Path("first").rglob("brokerIdentity"))
identity.write_text(identity.read_text().replace("Old#", "New#"))
start("first", 10911, "New")
until_master(10911)
start("second", 10921, "New")
until(lambda: crocket(f"admin getSyncStateSet -a {CONTROLLER} -b broker-a").stdout.count("\nInSync") == 2, 60, "both are in sync")

until(lambda: pop(10000), 60, "the messages come again after the renaming")
crocket("admin switchMaster -b broker-a -i 2")
until_master(10921)
until(lambda: pop(10000), 60, "the messages come again at the new master")
