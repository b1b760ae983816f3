"""Producer.produce stores what submit stores, and none of its failures goes unnoticed. For pytest."""

import pickle
import queue
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import crocket.produced
import crocket.producer
import pytest
from crocket import Cause, Consumer, Message, Producer, SendError, Status

PATIENCE_S = 60
TOO_LARGE = {"note": "x" * 40000}  # the broker refuses such properties


@pytest.fixture(params=["extension", "python"])
def producer(request, crocket_server, monkeypatch):
    if request.param == "python":
        monkeypatch.setattr(crocket.producer, "fast", None)
    with Producer(backPressureForAsyncSendNum=200) as producer:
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


def test_a_program_that_never_closes_is_told_at_its_end(crocket_server):
    program = "import crocket\np = crocket.Producer()\np.produce('t', 'bad', properties={'note': 'x' * 40000})"
    assert "SendError" in subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False).stderr


def test_a_callback_gets_the_failure_instead(producer):
    results = queue.Queue()
    producer.produce("t", "bad", sharding_key="k", properties=TOO_LARGE, on_result=results.put)
    assert results.get(timeout=PATIENCE_S).messages[0].body == b"bad"
    producer.produce("t", "next", sharding_key="k", on_result=results.put)
    assert results.get(timeout=PATIENCE_S) is None
    producer.flush()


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
