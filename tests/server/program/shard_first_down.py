"""Monitoring finds all shards from one address. While the shard first is down, the HTTP ports of the other shard go on."""
# label: patient

import re
import time
from contextlib import closing

from harness.machines import address, until
from harness.protocols.http_api import Connection, Json, basic
from harness.servers import START_S, crocket, lines
from harness.users import secret_of
from server.program.support import shard_machines as machines
from server.program.support.shard_machines import FIRST, masters

TWO = (4, 5, 6)
SETTINGS = dict(metricsExporterType="PROM", httpPort=8082)
ADMIN = ("admin", secret_of("admin"))
DISCOVERY = f"{address(1)}:5557"


def ask(server, path, user=ADMIN):
    with closing(Connection(server)) as connection:
        return connection.call("GET", path, headers=basic(*user) if user else {})


def targets():
    response = ask(DISCOVERY, "/targets")
    return {target: group["labels"]["shard"] for group in response.json() for target in group["targets"]} if response.status == 200 else {}


def ports(shard, numbers):
    return {f"{address(number)}:{port}": shard for number in numbers for port in (5557, 5567, 5577)}


def sums(*patterns):
    pages = "".join(ask(target, "/metrics").data.decode() for target in targets())
    return [sum(map(float, re.findall(rf"^{pattern}.* (\S+)$", pages, re.M))) for pattern in patterns]


def receive(port):
    """Returns whether all messages have come."""
    received.update(message["body"] for message in port.take("clicks", "shop-http", max=16, invisible=600))
    return received >= sent


machines.begin(6)
machines.start_all(FIRST, **SETTINGS)
machines.start_all(TWO, "two", **SETTINGS)
crocket("health --wait")
until(lambda: targets() == ports("first", FIRST), START_S, "the first machines are listed")
crocket(f"admin addShard -m {address(4)}:9876 -w 0")
ALL = ports("first", FIRST) | ports("two", TWO)
assert targets() == ALL
crocket("create topic clicks --queues 1")
machines.create_shop("clicks")
assert [ask(DISCOVERY, "/targets", user).status for user in (None, ("shop", "wrong"), ("shop", secret_of("shop")))] == [401, 401, 403]

crocket("send clicks -q", input=lines(1, 30))
crocket("create group resize")
LAG, NEW_LAG = 'crocket_group_lag.*consumer_group="resize"', 'crocket_new_group_lag.*topic="clicks"'
until(lambda: sums(LAG, NEW_LAG) == [0, 30], START_S, "a group that has never run lacks all messages")
crocket("admin resetOffsetByTime -g resize -t clicks -s 0")
until(lambda: sums(LAG, 'rocketmq_consumer_lag_messages.*"resize"') == [30, 90], START_S, "replicas do not count")

machines.stop_all(TWO)
until(lambda: len(masters()) == 3, START_S, "the name servers notice")
assert targets() == ALL  # so its alert fires
machines.start_all(TWO, "two", **SETTINGS)
machines.await_in_sync(TWO, "two")
crocket("health --wait")
until(lambda: len(masters()) == 6, START_S, "the shard is back")
http = [Json(f"{address(number)}:8082", 60, keys=ADMIN) for number in TWO]
sent, received = set(), set()
for port in http:
    port.post("clicks", {"body": "before"})
receive(http[0])

machines.stop_all(FIRST)
assert ask(f"{address(4)}:5557", "/targets").status == 503  # Prometheus keeps its list
for number, port in enumerate(http * 10):
    port.post("clicks", {"body": f"click-{number}"})
    sent.add(f"click-{number}")
until(lambda: any(map(receive, http)), START_S, "a consumer gets them")

# Machines without power refuse no connection. After one slow request, a server no longer waits for the name servers.
for number in FIRST:
    machines.hosts[number].filter('iifname "eth0" drop')


def is_quick():
    time.sleep(4.5)  # a route that has not been used for so long is fetched first
    began = time.monotonic()
    with closing(Json(f"{address(4)}:8082", 60, keys=ADMIN)) as port:
        port.post("clicks", {"body": "later"})
    return time.monotonic() - began < 8  # each of them would take 3 s


until(is_quick, START_S, "a send does not wait for the name servers")
