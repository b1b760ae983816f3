"""Messages as values, types, settings and the log of the package crocket. For pytest, with the fixture crocket_server."""

import asyncio
import copy
import dataclasses
import inspect
import os
import pickle
import subprocess
import sys
import textwrap
import time
import tracemalloc
from datetime import datetime, UTC
from decimal import Decimal
from fractions import Fraction
from pathlib import Path

import crocket
import pytest
from crocket import Consumer, Message, Producer, Queue, aio

COPIERS = [copy.copy, copy.deepcopy, lambda m: pickle.loads(pickle.dumps(m)), lambda m: pickle.loads(pickle.dumps(m, 0))]


def order(**more):
    return Message("orders", "a book", tag="books", keys=["k1", "k2"], sharding_key="17", properties={"country": "fr"}, **more)


def read(topic, count, group="readers"):
    got, end = [], time.monotonic() + 60
    with Consumer(group, topic) as consumer:
        while len(got) < count and time.monotonic() < end:
            got += consumer.poll(1000)
    assert len(got) == count
    return got


def python(program, **environment):
    command = [sys.executable, "-c", textwrap.dedent(program)]
    return subprocess.run(command, env={**os.environ, **environment}, capture_output=True, text=True, timeout=60, check=True)


@pytest.mark.parametrize("copier", COPIERS)
def test_a_copy_is_equal_and_independent(copier):
    original = order(queue=Queue("orders", "broker-a", 1), delay=5)
    other = copier(original)
    assert other == original and hash(other) == hash(original)
    other["country"] = "de"
    assert other != original and original["country"] == "fr"
    del original
    assert (other.topic, other.body, other.tag, other.queue.id) == ("orders", b"a book", "books", 1)


def test_a_received_message_is_copied_with_all_it_knows(crocket_server):
    with Producer() as producer:
        sent, twin = producer.send(order()), producer.send(order())
    got, got_twin = read("orders", 2)
    assert (sent, twin) == (got, got_twin) and len({got, got_twin}) == 2
    for other in [copier(got) for copier in COPIERS] + [dataclasses.asdict(dataclasses.make_dataclass("Job", ["m"])(got))["m"]]:
        assert other == got
        for name in ("id", "queue", "offset", "offset_id", "born", "stored", "properties", "reconsume_times"):
            assert getattr(other, name) == getattr(got, name)


def test_a_received_message_keeps_a_second_copy_only_of_a_large_body(crocket_server):
    bodies = [b"x" * 4096, b"x\0" * 2048] * 10 + [b"y" * 4097]
    with Producer() as producer:
        for body in bodies:
            producer.send(Message("bodies", body, sharding_key="in order"))
    *small, large = got = read("bodies", len(bodies))  # their consumer is closed
    tracemalloc.start()
    total = sum(len(message.body) for message in small)
    kept, _ = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert kept < total / 2 and large.body is large.body
    assert [message.body for message in got] == bodies


def test_unsent_messages_are_distinct_in_a_set(crocket_server):
    messages = {order() for _ in range(3)}
    assert len(messages) == 3 and order() == order()
    with Producer() as producer:
        futures = {message: producer.submit(message) for message in messages}
        assert len({futures[message].result().id for message in messages}) == 3  # each is still found when it has an id


def test_numbers_of_all_kinds_are_accepted():
    for number in Decimal("1.5"), Fraction(3, 2):
        assert Message("t", "x", delay=number)["TIMER_DELAY_MS"] == "1500"
    for number in "3", Decimal(3), Fraction(3):
        assert Message("t", "x", priority=number)["_SYS_MSG_PRIORITY_"] == "3"
    with Producer(namesrvAddr="127.0.0.1:1", sendMsgTimeout=Decimal(1000)) as producer:
        producer.flush(Decimal(5))
    asyncio.run(aio.Producer(namesrvAddr="127.0.0.1:1").flush(Decimal(5)))


def test_a_client_is_not_copied():
    with crocket.Client() as client, pytest.raises(TypeError, match="cannot be copied"):
        copy.copy(client)


def test_a_message_is_built_for_a_test():
    born = datetime(2026, 1, 2, tzinfo=UTC)
    message = order().as_received(reconsume_times=3, offset=7, born=born)
    assert (message.reconsume_times, message.offset, message.born, message.queue.topic) == (3, 7, born, "orders")
    assert message.id and message.stored and message.forward("orders") == order()


def test_properties():
    message = order()
    assert "country" in message and "city" not in message and 5 not in message
    assert (message.get("city", "none"), message.sharding_key, message.user_properties) == ("none", "17", {"country": "fr"})
    del message["country"]
    with pytest.raises(KeyError):
        del message["country"]
    with pytest.raises(ValueError):
        message["a"] = "\1"
    with pytest.raises(ValueError, match="forward"):
        message["UNIQ_KEY"] = "mine"


def test_forwarding_keeps_the_contents_only(crocket_server):
    with Producer() as producer:
        producer.send(order(delay=0.2))
        (got,) = read("orders", 1)
        assert "TIMER_DELAY_MS" in got
        assert got.forward("audit") == order().forward("audit")
        producer.send(got.forward("audit"))
        first_id = got.id
        assert producer.send(got).id != first_id  # to its own topic
    (there,) = read("audit", 1, "auditors")
    assert (there.body, there.tag, there.keys, there.sharding_key, there.user_properties) == (b"a book", "books", ["k1", "k2"], "17", {"country": "fr"})
    assert there.id != first_id and "TIMER_DELAY_MS" not in there


def test_one_message_is_submitted_many_times(crocket_server):
    message, futures = Message("orders", "x"), []
    with Producer(sendMsgTimeout=60000) as producer:
        queue_of = {key: producer.send(Message("keys", "x", sharding_key=key)).queue.id for key in "abcd"}
        for number in range(2000):
            message["__SHARDINGKEY"] = "abcd"[number % 4]
            futures.append(producer.submit(message))
        sent = [future.result(60) for future in futures]
    assert sent[-1] is message
    assert len({one.id for one in sent}) == 2000
    assert [one.queue.id for one in sent] == [queue_of["abcd"[number % 4]] for number in range(2000)]
    places = [{(one.id, one.queue, one.offset, one.sharding_key) for one in each} for each in (sent, read("orders", 2000))]
    assert places[0] == places[1]


def test_a_message_keeps_its_id_after_a_failure(crocket_server):
    message = order()
    with Producer(namesrvAddr="127.0.0.1:1", sendMsgTimeout=100) as cut_off, pytest.raises(crocket.Error):
        cut_off.send(message)
    first_id = message.id
    del message["country"]
    with Producer() as producer:
        assert first_id and producer.send(message).id == first_id
        assert producer.send(message).id != first_id
    assert [one.user_properties for one in read("orders", 2)] == [{}, {}]


@pytest.mark.parametrize(
    "call",
    [
        lambda: Message("t", 5),
        lambda: Message("t", None),
        lambda: Message("t", {}),
        lambda: Message(b"t", "x"),
        lambda: Message("t", "x", sharding_key=0),
        lambda: Message("t", "x", tag=0),
        lambda: Message("t", "x", keys=[1]),
        lambda: Message("t", "x", keys=b"k"),
        lambda: Message("t", "x", delay=True),
        lambda: Message("t", "x", delay="5"),
        lambda: Message("t", "x", deliver_at=5),
        lambda: Message("t", "x", priority=1.5),
        lambda: Message("t", "x", priority="high"),
        lambda: Message("t", "x", queue=0),
        lambda: Message("t", "x", properties={"count": 0}),
        lambda: Message("t", "x", properties=[]),
        lambda: Producer().send("text"),
        lambda: Producer().flush("1"),
        lambda: Producer().create_topic("t", "8"),
        lambda: Producer(check=False),
        lambda: Producer(namesrvAddr=["a:1", "b:1"]),
        lambda: Consumer("g", ["a", "b"]),
        lambda: Consumer("g").pause(0),
        lambda: Consumer("g").poll("1"),
        lambda: Consumer("g").consume(None),
    ],
)
def test_wrong_types_raise(call, monkeypatch):
    monkeypatch.setenv("NAMESRV_ADDR", "127.0.0.1:1")
    with pytest.raises(TypeError):
        call()


def test_spellings_of_settings(tmp_path):
    crocket.Client(**{"tls.enable": False}, sendMsgTimeout="1000", autoBatch="false", localOffsetStoreDir=tmp_path, accessKey=None).close()
    with pytest.raises(crocket.Error, match="tls.client.certPath"):
        crocket.Client(tls_client_certPath=tmp_path / "absent")


def test_mypy_finds_wrong_settings(tmp_path):
    right = [
        "sendMsgTimeout=1000, tls_enable=True, consumeFromWhere='CONSUME_FROM_FIRST_OFFSET'",
        "sendMsgTimeout=1000, **{'tls.enable': False}",
        "**typed",
        "**untyped",
    ]
    wrong = ["sendMsgTimout=1000", "sendMsgTimeout='soon'", "consumeFromWhere='FIRST'", "autoComit=False, **untyped"]
    classes = ["Client(", "Producer('g', ", "Consumer('g', 't', "]
    lines = ["import crocket", "from crocket import aio", "typed: crocket.Settings = {'tls.enable': True}", "untyped = {'unitName': 'u', 'orderly': True}"]
    lines += [f"{module}.{start}{settings})" for module in ("crocket", "aio") for start in classes for settings in right]
    first_wrong = len(lines) + 1
    lines += [f"{module}.{start}{settings})" for module in ("crocket", "aio") for start in classes for settings in wrong]
    (tmp_path / "application.py").write_text("\n".join(lines))
    said = subprocess.run([sys.executable, "-m", "mypy", "--strict", "application.py"], cwd=tmp_path, capture_output=True, text=True).stdout
    assert {int(line.split(":")[1]) for line in said.splitlines() if ": error:" in line} == set(range(first_wrong, len(lines) + 1)), said


@pytest.mark.parametrize("name", ["Client", "Producer", "Consumer"])
def test_aio_has_everything(name):
    plain, asynchronous = getattr(crocket, name), getattr(aio, name)
    without_waiting = {"submit", "produce"}  # they block when too much is in flight; in asyncio, a task of send() does that job
    for member in {member for member in dir(plain) if not member.startswith("_")} - without_waiting:
        one, other = getattr(plain, member), getattr(asynchronous, member)
        if callable(one):
            assert set(inspect.signature(one).parameters) <= set(inspect.signature(other).parameters)


def test_the_library_logs_through_logging(crocket_server):
    """Also in a forked child, and to a handler that uses the library."""
    ended = python(
        """
        import logging, os, sys, threading, crocket

        def warn(topic):
            told, producer = threading.Event(), crocket.Producer()

            class Handler(logging.Handler):
                def emit(self, record):
                    producer.send(crocket.Message("log", record.getMessage()))
                    print(record.name, record.levelname, record.getMessage(), flush=True)
                    told.set()

            logging.root.handlers = [Handler()]
            with crocket.Consumer("g") as consumer:
                consumer.assign([crocket.Queue(topic, "no-such-broker", 0)])
                consumer.seek(crocket.Queue(topic, "no-such-broker", 0), 0)
                told.wait(20)

        warn("parent")
        if os.fork() == 0:
            warn("child")
            sys.exit()
        os.wait()
        """,
        PYTHONWARNINGS="ignore",
    )
    for topic in ("parent", "child"):
        assert f"crocket WARNING group g gets no messages of topic {topic}" in ended.stdout
    assert ended.stderr == ""


@pytest.mark.parametrize(("given", "most"), [("", 8), ("1", 1)])
def test_the_build_limits_its_jobs(tmp_path, given, most):
    """With a CMake that only notes its arguments."""
    (tmp_path / "cmake").write_text(f'#!/bin/sh\necho "$@" >{tmp_path}/arguments\n')
    (tmp_path / "cmake").chmod(0o755)
    python(
        f"""
        import pathlib, runpy, setuptools
        setuptools.setup = lambda **_: None
        runpy.run_path("{Path(__file__).parents[4]}/python/setup.py")["build_library"](pathlib.Path("{tmp_path}"))
        """,
        PATH=str(tmp_path),
        CMAKE_BUILD_PARALLEL_LEVEL=given,
    )
    words = (tmp_path / "arguments").read_text().split()
    assert 1 <= int(words[words.index("--parallel") + 1]) <= most
