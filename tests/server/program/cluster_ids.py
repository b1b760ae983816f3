"""Controllers lose their state, and a new broker founds the group again. The broker with the old messages is refused, and keeps them."""

import shutil
from pathlib import Path

from harness.machines import until
from harness.protocols.remoting import Remoting
from harness.servers import NAMES, crocket, servers

CONTROLLER, OLD, NEW = "127.0.0.1:9878", 10911, 10921
GET_TOPICS, INVALID_REQUEST = 21, 2005


def start(name, port):
    options = f"broker -n {NAMES} --data {name} --advertise 127.0.0.1 --broker-port {port} --grpc-port {port + 5}"
    servers.start(name, options, brokerName="broker-a", enableControllerMode="true", controllerAddr=CONTROLLER, mappedFileSizeCommitLog=1 << 20)


def stop(*names):
    for name in names:
        servers[name].end()


def found_cluster(name, port):
    shutil.rmtree("controller", ignore_errors=True)
    servers.start("controller", "controller --data controller")
    start(name, port)
    until(lambda: list(Remoting(NAMES).masters().values()) == [f"127.0.0.1:{port}"], 60, f"{name} is the master")
    return next(Path("controller").rglob("clusterId")).read_text().strip()


def create_topic(port):
    crocket(f"admin updateTopic -b 127.0.0.1:{port} -t orders -r 1 -w 1")
    until(lambda: Remoting(NAMES).brokers("orders"), 30, "orders has a route")


def send(body, count):
    for _ in range(count):
        Remoting(NAMES).send("orders", body)


def old_is_refused(*words):
    start("old", OLD)
    until(lambda: all(word in servers["old"].log() for word in words), 60, f"the old broker logs {words}")
    assert crocket(f"admin getSyncStateSet -a {CONTROLLER} -b broker-a").stdout.count("\nInSync") == 1
    stop("old")


servers.start("names", "namesrv --data names")
old_id = found_cluster("old", OLD)
create_topic(OLD)
send("old", 10)
until(Path("old/logid").exists, 30, "the log has an id")
stop("old", "controller")
new_id = found_cluster("new", NEW)

old_is_refused(f"cluster id {new_id}, the sender {old_id}")
Remoting(NAMES).ask(f"127.0.0.1:{NEW}", GET_TOPICS, dict(clusterId=old_id), good=(INVALID_REQUEST,))
Remoting(NAMES).ask(f"127.0.0.1:{NEW}", GET_TOPICS, dict(clusterId=new_id))

# As a new member it meets a master whose log is empty, shorter and longer.
Path("old/brokerIdentity").unlink()
old_is_refused("never had, from log offset 0 on")
create_topic(NEW)
for count in (5, 15):
    send("new", count)
    old_is_refused("never had: the records at log offset", "(log id ")

# The manual's way back to the old messages.
stop("new", "controller")
Path("old/brokerIdentity").unlink()
found_cluster("old", OLD)
create_topic(OLD)
assert crocket("tail orders --from-beginning --end --raw").stdout.split() == ["old"] * 10
