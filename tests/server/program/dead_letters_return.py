"""Dead letters return to groups of every protocol, also when no consumer runs and the topic has moved."""

import re
from pathlib import Path

from harness.machines import until
from harness.protocols.grpc import Grpc
from harness.protocols.http_api import Http
from harness.protocols.remoting import SEND, Remoting
from harness.servers import NAMES, crocket, printed, servers

A, DELETE_TOPIC = "127.0.0.1:10911", 215
SERVER = "server --data a --advertise 127.0.0.1 --remoting-port -1 --http-port 8070"
GROUPS = {"pulls": "", "ordered": "-o true", "grpc": "", "fifo": "-o true", "moved": "-o true"}  # each has a topic of its name


def connect():
    return Remoting(NAMES), Grpc(NAMES), Http(lambda: ["127.0.0.1:8070"])


def fails(name):
    if name == "pulls":
        list(remoting.fail(name, name, dead=True))
    elif name in ("grpc", "fifo"):
        list(grpc.fail(name, name, dead=True))
    else:
        http.take(name, name, order=True, invisible=1)
    return name in crocket(f"tail %DLQ%{name} --from-beginning --end", check=False).stdout


def comes_again(name):
    if name == "pulls":
        return name in [message.body for message in remoting.retries(name, name)]
    if name in ("grpc", "fifo"):
        return name in [message.body for message in grpc.consume(name, name)]
    if name == "moved":
        return name in [message.body for message in remoting.receive(name, name, 60)]
    return name in [message["body"] for message in http.take(name, name, order=True)]


servers.start("a", SERVER, brokerName="broker-a", sharedQueuesFrom=0)
servers.start("b", f"broker -n {NAMES} --data b --advertise 127.0.0.1 --broker-port 10921 --grpc-port 8091", brokerName="broker-b")
remoting, grpc, http = connect()
for name, order in GROUPS.items():
    crocket(f"admin updateTopic -b {A} -t {name} -r 1 -w 1")
    crocket(f"admin updateSubGroup -c DefaultCluster -g {name} -r 0 {order}")
    until(lambda name=name: len(remoting.masters()) == 2 and bool(remoting.brokers(name)), 30, f"{name} has a route")
    fails(name)
    remoting.send(name, name)
for name in GROUPS:
    until(lambda name=name: fails(name), 30, f"{name} has a dead letter")
crocket("admin scale moved --brokers broker-b -w 0")
remoting.ask(A, DELETE_TOPIC, dict(topic="moved"))  # what --finish does 35 s later

servers["a"].end()
refused = crocket("store unshare a", check=False)
assert refused.returncode == 1 and "has dead letters" in refused.stderr, refused
assert Path("a/sharedqueues").exists(), "the refusal has changed the store"
servers.start("a", SERVER, brokerName="broker-a")
remoting, grpc, http = connect()
until(lambda: len(remoting.masters()) == 2 and len(remoting.brokers("moved")) == 1, 60, "both brokers have registered")
remoting.lock("pulls", "pulls", "crashed")  # what an ordered consumer leaves behind
for name in GROUPS:
    assert "1 sent back and purged" in crocket(f"admin resendDeadLetters -g {name} --purge").stdout
for name in GROUPS:
    until(lambda name=name: comes_again(name), 30, f"{name} gets its dead letter")
unlimited = dict(a="CLIENT_INNER_PRODUCER", b="%RETRY%pulls", c="TBW102", d=1, e=0, f=0, g=1, h=0, i="", j=0, l=2**31 - 1)
remoting.lock("pulls", "pulls", "crashed")
remoting.ask(A, SEND, unlimited, b"overtaken")
until(lambda: "overtaken" in crocket("tail %DLQ%pulls --from-beginning --end").stdout, 30, "a client's retry without a limit is a dead letter")

crocket(f"admin updateTopic -b {A} -t again -r 1 -w 1")
until(lambda: bool(remoting.brokers("again")), 30, "again has a route")
remoting.send("again", "purged")
crocket(f"admin updateSubGroup -b {A} -g again -o true")
until(lambda: bool(http.take("again", "again", order=True, invisible=1)), 30, "an ordered group gets the message")
until(lambda: printed("topic again")["consumers"][0]["groupRetries"] == 1, 30, "it is a retry")
assert re.search(r"retries that stay .*-> 0", crocket("admin purgeTopic -t again --dry-run").stdout)

crocket(f"admin updateSubGroup -b {A} -g blue --attributes +lane.of=billing,+lane.percent=5")
for name in GROUPS:  # they are given no further attempt
    crocket(f"admin purgeTopic -t %DLQ%{name}")
servers["a"].end()
assert "group blue is a lane" in crocket("store unshare a").stderr
