"""`crocket where` asks only for the dead letters of the topic's groups, and does not call a message consumed whose failure has expired or was deleted."""

import re
from urllib.request import urlopen

from harness.machines import until
from harness.protocols.remoting import Remoting
from harness.servers import NAMES, crocket, printed, servers

BROKER, CREATE_TOPIC = "127.0.0.1:10911", 17


def states(what="order-1 -t orders"):
    return {group["group"]: group["state"] for found in printed(f"where {what}")["messages"] for group in found["groups"]}


def queries_of_where():
    def count():
        text = urlopen("http://127.0.0.1:5557/metrics", timeout=30).read().decode()
        return sum(map(int, re.findall(r'^rocketmq_rpc_latency_milliseconds_count\{.*request_code="query_message".*\} (\d+)', text, re.M)))

    before = count()
    states()
    return count() - before


def log_has_expired():
    crocket("admin deleteExpiredCommitLog -c DefaultCluster")
    return "the read messages between the log offsets 0 and" in crocket("admin listDiscards").stdout


def take_copies_away():
    """An operator deletes or skips the retries and dead letters of groups that have failed on a message."""

    def fail(group, topic, level):
        got = []
        until(lambda: got.extend(client.consume(topic, group)) or bool(got), 30, f"{group} gets it from {topic}")
        client.send_back(got[0], group, level)

    crocket(f"admin updateTopic -b {BROKER} -t bills -r 1 -w 1")
    until(lambda: bool(client.brokers("bills")), 30, "the topic has a route")
    client.send("bills", "body", key="bill-1")
    until(lambda: bool(list(client.consume("bills", "done"))), 30, "one group consumes it")
    for group, level in dict(dead=-1, retried=1, waiting=1, skipping=1).items():
        fail(group, "bills", level)
    until(lambda: bool(client.brokers("%RETRY%retried")), 30, "the retries have a route")
    fail("retried", "%RETRY%retried", -1)
    wanted = dict(done="consumed", dead="deadLetter", retried="deadLetter", waiting="unread", skipping="unread")
    until(lambda: states("bill-1 -t bills") == wanted, 30, "where finds all copies")
    for topic in "%DLQ%dead", "%DLQ%retried", "%RETRY%waiting":
        crocket(f"admin deleteTopic -c DefaultCluster -t {topic}")
    crocket("admin skipAccumulatedMessage -t %RETRY%skipping -g skipping")
    found = states("bill-1 -t bills")
    assert found == dict(done="consumed", dead="unknown", retried="unknown", waiting="unknown", skipping="discarded"), found


short_log = dict(mappedFileSizeCommitLog=1 << 20, fileReservedTime=0, maxMessageSize=65536, diskMaxUsedSpaceRatio=95)
servers.start("a", "server --data a --advertise 127.0.0.1 --remoting-port -1", metricsExporterType="PROM", **short_log)
client = Remoting(NAMES)
take_copies_away()
crocket(f"admin updateTopic -b {BROKER} -t orders -r 1 -w 1 -a +reserve.time=720")
until(lambda: bool(client.brokers("orders")), 30, "the topic has a route")
client.send("orders", "body", key="order-1")
until(lambda: bool(list(client.consume("orders", "shipping"))), 30, "one group consumes it")
until(lambda: bool(list(client.fail("orders", "billing", dead=True))), 30, "the other fails on it")
until(lambda: states() == dict(shipping="consumed", billing="deadLetter"), 30, "where tells both")
until(lambda: bool(client.brokers("%DLQ%billing")), 30, "the dead letters have a route")

for i in range(50):
    client.ask(BROKER, CREATE_TOPIC, dict(topic=f"%DLQ%other{i}", readQueueNums=1, writeQueueNums=1, perm=6))
until(lambda: crocket("admin topicList").stdout.count("%DLQ%other") == 50, 30, "other groups have dead letters")
assert 0 < (queries := queries_of_where()) < 50, queries

crocket("admin purgeTopic -t %DLQ%billing")
crocket("send filler -q", input=("x" * 4000 + "\n") * 600)
until(log_has_expired, 90, "the log expires")
until(lambda: states() == dict(shipping="consumed", billing="unknown"), 30, "where does not call it consumed")
