"""A name server that has just restarted does not deny the topics of a broker that has yet to register."""

import signal
import threading

from harness.machines import suspend, until
from harness.protocols.http_api import Json, target
from harness.protocols.remoting import NO_TOPIC, ROUTE, Remoting
from harness.servers import NAMES, crocket, servers

BROKER_A = f"broker --data a --advertise 127.0.0.1 --grpc-port -1 -n {NAMES}"
BROKER_B = f"broker --data b --advertise 127.0.0.1 --grpc-port -1 -n {NAMES} --broker-port 10921 --http-port 8070"


def restart_names_alone():
    suspend(servers["a"])
    servers["names"].end()
    servers.start("names", "namesrv --data names")


def route_code(topic):
    return Remoting(NAMES).ask_names(ROUTE, dict(topic=topic), good=(0, NO_TOPIC))[0]


def post(topic):
    return Json("127.0.0.1:8070").call("POST", target(topic), {"body": "m"}).status


servers.start("names", "namesrv --data names")
servers.start("a", BROKER_A)
crocket("admin updateTopic -b 127.0.0.1:10911 -t orders")
until(lambda: route_code("orders") == 0, 30, "the topic has a route")

restart_names_alone()
threading.Timer(0.1, servers["a"].send_signal, [signal.SIGCONT]).start()
assert route_code("orders") == 0, "the name server denies a topic whose broker is about to register"
assert route_code("other") == NO_TOPIC

restart_names_alone()
assert route_code("orders") == NO_TOPIC, "a broker that does not return must not hold requests for ever"

servers["a"].crash()
servers.start("b", BROKER_B, brokerName="b")
assert post("orders") == 503, "a send creates a topic that exists on a broker that has not registered yet"
servers.start("a", BROKER_A)
until(lambda: post("orders") < 300, 30, "the send reaches the topic's broker")
assert [broker.address for broker in Remoting(NAMES).brokers("orders")] == ["127.0.0.1:10911"]
assert post("new") < 300, "no topic is created although all brokers have registered"

# As after the loss of its disk, the first name server does not even expect broker a.
both = f"127.0.0.1:9877;{NAMES}"
servers.start("empty", "namesrv --data empty --namesrv-port 9877")
servers["b"].end()
servers.start("b", BROKER_B.replace(NAMES, both), brokerName="b")
until(lambda: post("newer") < 300, 30, "a topic that no name server knows is created")
assert post("orders") < 300
crocket(f"send orders -m m -n {both}")
assert [broker.address for broker in Remoting(NAMES).brokers("orders")] == ["127.0.0.1:10911"], "a send believes one name server"

suspend(servers["names"])
assert post("newest") < 300, "a name server that hangs prevents new topics"
