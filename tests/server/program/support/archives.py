"""What the archived data directories of tests/harness/data/releases contain: fill() writes it with a release, and check() finds it."""

import os
import time
from functools import partial
from pathlib import Path

from harness.machines import until
from harness.peers import start_cluster
from harness.protocols import patiently
from harness.protocols.remoting import Remoting
from harness.servers import NAMES, START_S, crocket, printed, servers

from .change_table import CONFIG, MODES, Server

FOLDER = Path(__file__).parents[3] / "harness/data/releases"
CLUSTER = "-c DefaultCluster"
WAIT_S = 120  # longer than fill() takes, so these messages still wait in an archive
# Small files, so that there are several of each kind. However old the messages are, they stay.
KEYS = dict(
    mappedFileSizeCommitLog=16384,
    mappedFileSizeConsumeQueue=200,
    mappedFileSizeTimerLog=4096,
    maxHashSlotNum=50,
    maxIndexNum=200,
    compactionMappedFileSize=4096,
    compactionCqMappedFileSize=460,
    fileReservedTime=2000000000,
    cleanFileForciblyEnable="false",
    messageDelayLevel=f"1s {WAIT_S}s {WAIT_S}s",
    enableLmq="true",
    enableMultiDispatch="true",
)
ORDERS = [f"order {number} {'x' * 600}" for number in range(40)]
READ = 25  # of these, by the group billing
TOPICS = dict(orders="", batches="", later="", paid="", jobs="", failing="", purged="", gone="")
TOPICS |= dict(prices="-a +cleanup.policy=COMPACTION", kept="-a +reserve.time=720", accounts="-o true", closed="-p 4")


def start(kind, **more):
    """kind: "server" or "peers". Returns a client."""
    if kind == "peers":
        start_cluster(**KEYS, slowMasterStepsAside="false", **more)
    else:
        os.environ["NAMESRV_ADDR"] = NAMES
        servers.start(1, "server --data data1", **KEYS, brokerName="broker-a", **more)
    client = Remoting(os.environ["NAMESRV_ADDR"])
    # The controllers of an archive call all replicas in sync before any of them is master.
    for address in client.name_servers:
        until(lambda address=address: len(Remoting(address).masters()) == len(client.name_servers), START_S, f"{address} knows all masters")
    return client


def bodies(messages):
    return [message.body for message in messages]


def fill(client, now_ms):
    """now_ms: returns the time of the servers."""
    for topic, options in TOPICS.items():
        crocket(f"admin updateTopic {CLUSTER} -t {topic} -r 1 -w 1 {options}")
        until(partial(client.brokers, topic), START_S, f"{topic} has a route")
    for group, options in dict(billing="-r 3 -o true", paused="-s false", workers="", retrying="", dying="").items():
        crocket(f"admin updateSubGroup {CLUSTER} -g {group} {options}")
    crocket(f"admin setConsumeMode {CLUSTER} -t jobs -g workers -m POP -q 4")
    crocket(f"admin createUser {CLUSTER} -u shop -p shop-has-a-long-one")
    crocket(f"admin createAcl {CLUSTER} -s User:shop -r Topic:orders -a Pub -d Allow")
    crocket(f"admin updateBrokerConfig {CLUSTER} -k defaultQueryMaxNum -v 77")
    crocket("admin updateKvConfig -s own -k colour -v green")

    for number, body in enumerate(ORDERS):
        if number == READ:
            assert bodies(client.consume("orders", "billing")) == ORDERS[:READ]
        client.send("orders", body, key=f"order-{number}", tag=f"tag{number % 2}")
    client.send_batch("batches", ["first", "second", "third"])
    for number in range(6):
        client.send("prices", f"price {number}", key=f"item-{number % 2}")
        client.send("accounts", f"entry {number}", order="ann")
    client.send("kept", "kept")
    client.send("gone", "deleted")
    crocket(f"admin deleteTopic {CLUSTER} -t gone")
    client.send("purged", "before the purge")
    crocket("admin purgeTopic -t purged")
    client.send("purged", "after the purge")

    client.end_transaction(client.send("paid", "committed", half=True), True)
    client.end_transaction(client.send("paid", "rolled back", half=True), False)
    client.send("paid", "open", half=True)
    client.send("later", "delivered", level=1)
    until(lambda: list(client.consume("later", "billing")), START_S, "a delayed message is delivered")
    client.send("later", "by level", level=2)
    client.send("later", "by time", at_ms=now_ms() + WAIT_S * 1000)
    client.send("jobs", "in flight")
    until(lambda: list(client.receive("jobs", "workers", WAIT_S)), START_S, "a message is popped")
    client.send("failing", "fails")
    assert bodies(client.fail("failing", "retrying", dead=False)) == bodies(client.fail("failing", "dying", dead=True)) == ["fails"]
    time.sleep(15)  # offsets and progress are saved and replicated at intervals, about which no server tells


def arrive(wanted, receive, what):
    """Asserts that exactly these messages come."""
    came = []
    until(lambda: came.extend(patiently(lambda: bodies(receive()))) or len(came) >= len(wanted), START_S, what)
    assert sorted(came) == sorted(wanted), f"{what}: {came}"


def check_settings(client):
    for name, address in client.masters().items():
        broker = Server(address, name)
        assert all(bool(broker.topic(topic)) == (topic != "gone") for topic in TOPICS), name
        assert broker.topic("prices")["attributes"]["cleanup.policy"] == "COMPACTION"
        assert broker.topic("kept")["attributes"]["reserve.time"] == "720"
        assert broker.topic("accounts")["order"] and broker.topic("closed")["perm"] == 4
        assert broker.consumers("billing")["retryMaxTimes"] == 3 and broker.consumers("billing")["consumeMessageOrderly"]
        assert broker.consumers("paused")["consumeEnable"] is False
        assert broker.json(MODES)["messageRequestModeMap"]["jobs"]["workers"]["mode"] == "POP"
        assert broker.user("shop") and broker.decisions("shop") == ["Allow"]
        assert broker.has_line(CONFIG, "defaultQueryMaxNum=77")
    for address in client.name_servers:
        assert Server(address).kv("own", "colour") == "green"


def check_messages(client):
    def stored(topic):
        """Reads as a group that is new."""
        return [message for _ in range(2) for message in client.consume(topic, "reader")]

    orders = stored("orders")
    assert bodies(orders) == ORDERS
    assert [message.handle[1]["properties"]["TAGS"] for message in orders] == [f"tag{number % 2}" for number in range(len(ORDERS))]
    assert bodies(client.consume("orders", "billing")) == ORDERS[READ:]
    for number in 0, len(ORDERS) - 1:
        arrive([ORDERS[number]], partial(client.find, "orders", f"order-{number}"), "a message is found by its key")
    assert bodies(stored("batches")) == ["first", "second", "third"]
    assert bodies(stored("accounts")) == [f"entry {number}" for number in range(6)]
    assert bodies(stored("prices"))[-2:] == ["price 4", "price 5"]
    assert bodies(stored("kept")) == ["kept"]
    assert bodies(stored("purged")) == ["after the purge"]
    assert bodies(stored("%DLQ%dying")) == ["fails"]


def check_waiting(client):
    def paid():
        client.answer_checks("paid", lambda body: True)  # so a rollback that is forgotten would show
        return client.consume("paid", "reader")

    arrive(["by level", "by time"], lambda: client.consume("later", "billing"), "the delayed messages come")
    arrive(["fails"], lambda: client.retries("failing", "retrying"), "the retry comes")
    arrive(["in flight"], lambda: client.receive("jobs", "workers", WAIT_S), "the popped message comes again")
    arrive(["committed", "open"], paid, "the open transaction is checked")


def check(client):
    until(lambda: all(client.brokers(topic) for topic in TOPICS if topic != "gone"), START_S, "the topics have routes")
    patiently(lambda: list(client.consume("orders", "early")))  # a master serves pulls when it has compared its log with the replicas
    check_settings(client)
    check_messages(client)
    check_waiting(client)
    client.send("orders", "new")
    assert bodies(client.consume("orders", "billing")) == ["new"]
    assert printed("admin listDiscards --findings")["discards"] == []
