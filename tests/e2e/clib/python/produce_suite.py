"""Producer.produce stores what submit stores, and none of its failures goes unnoticed. For pytest."""

import pickle
import queue
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import crocket.produced
import crocket.producer
import pytest
from crocket import Cause, Consumer, Message, Producer, SendError, Status

PATIENCE_S = 60
TOO_LARGE = {"note": "x" * 40000}  # the broker refuses such properties
PATIENT = {"sendMsgTimeout": PATIENCE_S * 1000}  # a busy machine must not add failures of its own


@pytest.fixture(params=["extension", "python"])
def producer(request, crocket_server, monkeypatch):
    if request.param == "python":
        monkeypatch.setattr(crocket.producer, "fast", None)
    with Producer(backPressureForAsyncSendNum=200, **PATIENT) as producer:
        producer.create_topic("t", 2)
        yield producer


def stored(count):
    messages = []
    with Consumer("readers", "t", consumeFromWhere="CONSUME_FROM_FIRST_OFFSET") as consumer:
        while len(messages) < count:
            messages += consumer.poll(1000)
    return messages


def test_each_message_is_stored_and_reported_once(producer):
    results = []
    for number in range(3000):
        producer.produce("t", str(number), on_result=results.append)
    producer.flush()
    assert results == [None] * 3000
    assert sorted(int(message.body) for message in stored(3000)) == list(range(3000))


@pytest.mark.parametrize("body", ["wärme", bytearray(b"\0\1"), b"x" * 100000], ids=["text", "array", "large"])
def test_it_takes_the_contents_of_a_message(producer, body):
    contents = dict(tag="books", keys=["a", "b"], sharding_key="k", properties={"country": "fr"})
    producer.produce("t", body, **contents)
    producer.send(Message("t", body, **contents))
    ours, theirs = ((m.body, m.tag, m.keys, m.sharding_key, m.user_properties) for m in stored(2))
    assert ours == theirs


def test_flush_raises_failures_once(producer, caplog):
    for number in range(100):
        producer.produce("t", str(number), properties=TOO_LARGE if number in (30, 60) else None)
    with pytest.raises(SendError, match="2 messages have failed") as raised:
        producer.flush()
    error = pickle.loads(pickle.dumps(raised.value))
    assert (error.cause, sorted(message.body for message in error.messages)) == (Cause.INVALID, [b"30", b"60"])
    assert caplog.text.count("the next flush() or close() raises") == 1
    producer.flush()
    assert len(stored(98)) == 98


def test_a_thread_hears_of_its_failure_although_another_has_flushed(producer):
    with ThreadPoolExecutor(1) as worker, ThreadPoolExecutor(1) as innocent:
        worker.submit(producer.produce, "t", "bad", properties=TOO_LARGE).result()
        innocent.submit(producer.produce, "t", "good").result()
        with pytest.raises(SendError) as raised:
            producer.flush()
        assert [message.body for message in raised.value.messages] == [b"bad"]
        assert worker.submit(producer.flush).exception().messages == []
        assert worker.submit(producer.flush).exception() is None
        assert innocent.submit(producer.flush).exception() is None


def test_no_failed_message_is_dropped_when_too_many_wait(producer, monkeypatch):
    monkeypatch.setattr(crocket.produced, "KEPT_FAILURES", 5)
    errors = []
    for number in range(1000):
        try:
            producer.produce("t", str(number), properties=TOO_LARGE)
        except SendError as error:
            errors.append(error)
    assert errors
    try:
        producer.flush()
    except SendError as error:
        errors.append(error)
    assert sorted(int(message.body) for error in errors for message in error.messages) == list(range(1000))


def fail_a_key(producer, count):
    """Returns the first error of produce() after a message of the key has failed."""
    producer.produce("t", "bad", sharding_key="k", properties=TOO_LARGE)
    with pytest.raises(SendError) as raised:
        for number in range(count):
            producer.produce("t", str(number), sharding_key="k")
    return raised.value


def test_a_key_goes_on_in_order_after_produce_has_raised(producer, monkeypatch):
    monkeypatch.setattr(crocket.produced, "KEPT_FAILURES", 50)
    bodies = [message.body for message in fail_a_key(producer, 2000).messages[1:]]
    assert bodies == [b"%d" % number for number in range(len(bodies))]
    for body in bodies:
        producer.produce("t", body, sharding_key="k")
    producer.flush()
    assert [message.body for message in stored(len(bodies))] == bodies


def test_with_the_setting_only_a_flush_lets_it_go_on(crocket_server, monkeypatch):
    monkeypatch.setattr(crocket.produced, "KEPT_FAILURES", 5)
    with Producer(stopUntilFlush=True, backPressureForAsyncSendNum=1, **PATIENT) as producer:
        fail_a_key(producer, 100)
        assert "must not pass" in str(producer.submit(Message("t", "behind", sharding_key="k")).exception())
        with suppress(SendError):
            producer.flush()
        assert producer.send(Message("t", "next", sharding_key="k")).offset == 0


@pytest.mark.parametrize("body, properties", [("x" * 30000, None), ("x", {"note": "x" * 30000})], ids=["body", "properties"])
def test_the_bytes_of_failures_are_limited(crocket_server, monkeypatch, body, properties):
    monkeypatch.setattr(crocket.produced, "KEPT_BYTES", 300000)
    with Producer(backPressureForAsyncSendNum=1, **PATIENT) as producer:
        producer.produce("t", "bad", sharding_key="k", properties=TOO_LARGE)
        calls = 0
        with pytest.raises(SendError) as raised:
            while calls < 20:
                calls += 1
                producer.produce("t", body, sharding_key="k", properties=properties)
        assert calls >= 9 and len(raised.value.messages) == 1 + calls


@pytest.mark.parametrize("status", [status for status in Status if status != Status.SEND_OK])
def test_only_send_ok_is_a_success(producer, monkeypatch, status):
    monkeypatch.setattr(crocket.producer, "fast", None)  # the extension reads the status by itself
    monkeypatch.setattr(crocket.produced.quick, "crocket_message_status", lambda _: status)
    producer.produce("t", "unconfirmed")
    with pytest.raises(SendError) as raised:
        producer.flush()
    assert raised.value.is_unsure


def test_close_raises_failures(producer):
    producer.produce("t", "bad", properties=TOO_LARGE)
    with pytest.raises(SendError):
        producer.close()


BEGINNING = """
import atexit, contextlib, logging, os, threading, time
late = []
atexit.register(lambda: [work() for work in late] + [print("the last handler")])
import crocket
bad = dict(topic="t", body="bad", properties={"note": "x" * 40000})
p = crocket.Producer(sendMsgTimeout=60000)
"""
ENDS = {
    "never closed": (1, "p.produce(**bad)"),
    "dropped": (1, "p.produce(**bad); del p"),
    "closed by a callback": (
        1,
        "closed = threading.Event()\n"
        "p.produce('t', 'x', on_result=lambda _: (p.produce(**bad), p.close(), closed.set()))\nclosed.wait()",
    ),
    "in a later exit handler": (1, "late.append(lambda: crocket.Producer().produce(**bad))"),
    "stored": (0, "p.produce('t', 'good')"),
    "flushed": (0, "p.produce(**bad)\nwith contextlib.suppress(crocket.SendError): p.flush()"),
    "callback": (0, "p.produce(**bad, on_result=bool)"),
    "failures of the parent": (
        0,
        "logging.disable()  # a child that is forked while a thread writes to stderr cannot flush it\n"
        "p.produce(**bad)\nwhile not p._thread.produced.own_failure: time.sleep(0.01)\n"
        "if os.fork(): os._exit(os.waitstatus_to_exitcode(os.wait()[1]))",
    ),
}


def test_the_exit_code_tells_of_failures_that_nobody_has_collected(crocket_server):
    for name, (code, program) in ENDS.items():
        ended = subprocess.run([sys.executable, "-c", BEGINNING + program], capture_output=True, text=True, check=False)
        assert (ended.returncode, ended.stdout) == (code, "the last handler\n"), (name, ended.stderr)
        assert ("the exit code is 1" in ended.stderr) == bool(code), name


def test_a_callback_gets_the_failure_instead(producer):
    results = queue.Queue()
    producer.produce("t", "bad", sharding_key="k", properties=TOO_LARGE, on_result=results.put)
    assert results.get(timeout=PATIENCE_S).messages[0].body == b"bad"
    producer.produce("t", "next", sharding_key="k", on_result=results.put)
    assert results.get(timeout=PATIENCE_S) is None
    producer.flush()


def test_a_callback_cannot_wait_for_a_future(producer):
    errors = queue.Queue()

    def wait(_):
        try:
            producer.submit(Message("t", "audit")).result(PATIENCE_S / 2)
        except Exception as error:
            errors.put(error)

    producer.produce("t", "first", on_result=wait)
    assert "in a callback would never end" in str(errors.get(timeout=PATIENCE_S))
    assert len(stored(2)) == 2


def test_without_a_callback_a_key_stops_until_the_flush(producer):
    producer.produce("t", "bad", sharding_key="k", properties=TOO_LARGE)
    while producer.stats()["producers"][0]["failed"] == 0:
        pass
    producer.produce("t", "next", sharding_key="k")
    with pytest.raises(SendError) as raised:
        producer.flush()
    assert [message.body for message in raised.value.messages] == [b"bad", b"next"]
    assert producer.send(raised.value.messages[1]).offset == 0


def test_wrong_arguments_raise_at_once(producer):
    async def coroutine(_):
        pass

    for arguments, more in (("t", 5), {}), ((None, "x"), {}), (("t", "x"), {"on_result": coroutine}):
        with pytest.raises(TypeError):
            producer.produce(*arguments, **more)
    with pytest.raises(crocket.Error, match="no body"):
        producer.produce("t", "")
    producer.close()
    with pytest.raises(crocket.Error, match="closed"):
        producer.produce("t", "x")
