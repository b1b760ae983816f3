"""create_topic at each start undoes nothing that an operator has done; mistaken subscriptions are warned of. For pytest."""

import asyncio
import json
import logging
import os
import signal
import subprocess
import tempfile
import time
from pathlib import Path

import crocket
import pytest
from crocket import Client, Consumer, Message, Producer, aio


def cli(command):
    return subprocess.run([os.environ["CROCKET"], *command.split()], check=True, capture_output=True, text=True).stdout


def until(condition):
    end = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.05)


def table(server):
    """Its version shows each change."""
    with tempfile.TemporaryDirectory() as folder:
        cli(f"admin exportMetadata -b {server.broker} -t -f {folder}")
        return json.loads(Path(folder, "topic.json").read_text())


def config(server):
    return table(server)["topicConfigTable"].get("t")


def queues(server):
    return config(server) and (config(server)["readQueueNums"], config(server)["writeQueueNums"])


@pytest.fixture
def warnings(caplog):
    """Returns the library's warnings since the last call."""

    def since():
        with Consumer("g") as consumer:  # the log comes through a pipe, so this marks its end
            consumer.subscribe("end-of-log", ",")
        until(lambda: "end-of-log" in caplog.text)
        said = [record.getMessage() for record in caplog.records if record.levelno >= logging.WARNING]
        caplog.clear()
        return "\n".join(said[:-1])

    return since


@pytest.fixture
def second(crocket_server, tmp_path):
    """The process of another master."""
    port = 15002 + os.getpid() % 499 * 4  # with its fast port, below those that the kernel gives to connections
    options = f"--listen 127.0.0.1 --advertise 127.0.0.1 --broker-port {port} --grpc-port -1 --remoting-port -1"
    keys = "--set brokerName=second --set haListenPort=0 --set mappedFileSizeCommitLog=16777216"
    with subprocess.Popen([os.environ["CROCKET"], "broker", "--data", tmp_path, *options.split(), *keys.split()]) as process:
        try:
            process.broker = f"127.0.0.1:{port}"
            until(lambda: "second" in cli("admin clusterList"))
            yield process
        finally:
            process.kill()


def test_what_is_not_named_stays(crocket_server, warnings):
    Client().create_topic("t", attributes="+queue.type=SimpleCQ")
    assert queues(crocket_server) == (8, 8)
    cli(f"admin updateTopic -b {crocket_server.broker} -t t -r 16 -w 12 -p 4 -u true -a +reserve.time=48")
    before = table(crocket_server)
    Client().create_topic("t")
    asyncio.run(aio.Client().create_topic("t"))
    Client().create_topic("t", 12, "+queue.type=SimpleCQ,+reserve.time=2d,-expire.after")
    assert not warnings()
    Client().create_topic("t", 8)
    assert "keeps its 12 queues" in warnings() and table(crocket_server) == before

    Client().create_topic("t", 14, "+queue.type=SimpleCQ,+message.type=FIFO")
    expected = before["topicConfigTable"]["t"] | {"writeQueueNums": 14}
    expected["attributes"]["message.type"] = "FIFO"
    assert config(crocket_server) == expected
    with pytest.raises(crocket.Error, match="malformed"):
        Client().create_topic("t", attributes="message.type")


@pytest.mark.parametrize("command", ["set topic t --ordered", "set topic t --type fifo", "admin updateOrderConf -t t -m put -v broker-a:4"])
def test_keys_stay_in_their_queues(crocket_server, warnings, command):
    Client().create_topic("t", 4)
    cli(command)
    before = config(crocket_server)
    Client().create_topic("t", 8)
    assert "keys would move" in warnings() and config(crocket_server) == before
    Client().create_topic("t", 8, "+message.type=FIFO")
    assert queues(crocket_server) == (4, 4) and config(crocket_server)["attributes"]["message.type"] == "FIFO"


STATES = {"halfway": "", "used": "", "ordered": "-o true", "paused": "-p 4", "drained": "-a +move.step=1<0"}


@pytest.mark.parametrize("state", STATES)
def test_only_a_creation_spreads_a_topic(crocket_server, second, warnings, state):
    cli(f"admin updateTopic -b {crocket_server.broker} -t t -r 2 -w 2 {STATES[state]}")
    if state == "used":
        with Producer() as producer:
            producer.send(Message("t", "x", queue=producer.queues("t")[-1]))
    Client().create_topic("t")
    assert queues(second) == ((2, 2) if state == "halfway" else None)
    assert ("stays on 1 of 2 brokers" in warnings()) == (state != "halfway")


def test_a_drained_topic_does_not_return(crocket_server, second):
    Client().create_topic("t", 2)
    cli(f"admin updateTopic -b {second.broker} -t t -r 2 -w 2 -p 4")  # so the drain has no writes to move
    cli("admin scale -t t -b broker-a --finish")
    Client().create_topic("t")
    assert queues(second) is None


def test_a_deleted_topic_leaves_no_pinned_queues(crocket_server, warnings):
    cli("create topic t --queues 4 --ordered")
    Client().delete_topic("t")
    Client().create_topic("t", 2)
    assert not config(crocket_server)["order"] and "broker-a:4" not in cli("admin topicRoute -t t")
    Client().delete_topic("t")
    assert not warnings()


def test_nothing_changes_while_a_master_is_silent(crocket_server, second):
    Client().create_topic("t", 2)
    second.send_signal(signal.SIGSTOP)
    try:
        with pytest.raises(crocket.Error, match="does not answer"):
            Client(mqClientApiTimeout=500).create_topic("t", 4)
    finally:
        second.send_signal(signal.SIGCONT)
    assert queues(crocket_server) == queues(second) == (2, 2)


@pytest.mark.crocket(authenticationEnabled=True, authorizationEnabled=True, initAuthenticationUser='{"username":"admin","password":"admin-secret"}')
def test_a_user_who_may_only_create(crocket_server, warnings, monkeypatch):
    monkeypatch.setenv("ROCKETMQ_ACCESS_KEY", "admin")
    monkeypatch.setenv("ROCKETMQ_SECRET_KEY", "admin-secret")
    cli(f"admin createUser -b {crocket_server.broker} -u shop -p shop-secret")
    cli(f"admin createAcl -b {crocket_server.broker} -s User:shop -r Topic:t -a Create -d Allow")
    shop = Client(accessKey="shop", secretKey="shop-secret")
    shop.create_topic("t", 2)
    assert queues(crocket_server) == (2, 2)
    cli("set topic t --queues 4")
    shop.create_topic("t")
    assert not warnings()
    shop.create_topic("t", 2)
    assert "permission Get" in warnings() and queues(crocket_server) == (4, 4)
    with pytest.raises(crocket.Error) as refusal:
        shop.create_topic("other")
    assert refusal.value.cause == crocket.Cause.DENIED


def test_mistaken_tags(crocket_server, warnings):
    for calls, expected in [
        (["books,lamps"], "is one tag"),
        (["books|lamps"], "is one tag"),
        (["books || order.*"], "is one tag"),
        (["books", "lamps"], 'replaces "books"'),
        (["*", "books", "books", "lamps || books", "*"], ""),
    ]:
        with Consumer("g") as consumer:
            for tags in calls:
                consumer.subscribe("t", tags)
        said = warnings()
        assert expected in said and len(said.splitlines()) == bool(expected), calls
