"""Programs with the Python client, for program/workers. Each case has a topic and a group with its name."""

import asyncio
import os
import select
import signal
import subprocess
import sys
import threading
import time
from collections import Counter
from contextlib import suppress
from pathlib import Path
from unittest import mock

import crocket
from crocket import aio

NAME, REASON = sys.argv[1], "__FAILURE_REASON"
SHORT = dict(popInvisibleTime=5000)
PLAIN = dict(popConsumer=True, consumeFromWhere="CONSUME_FROM_FIRST_OFFSET", consumeThreadMax=1)


def until(condition, what):
    end = time.monotonic() + 150
    while not condition():
        assert time.monotonic() < end, what
        time.sleep(0.02)


def send(bodies, **more):
    with crocket.Producer(sendMsgTimeout=60000) as producer:
        for body in bodies:
            producer.send(crocket.Message(NAME, str(body), **more))


def collect(count, topic=NAME, group=NAME):
    """Returns the next messages of a group, and acknowledges them."""
    found = []
    with crocket.Worker(group, topic, at_once=100, explicitAck=True) as worker:
        until(lambda: found.extend(worker.poll()) or len(found) >= count, f"{count} messages of {topic} come")
        for message in found:
            worker.ack(message)
    return found


def start_child(role):
    return subprocess.Popen([sys.executable, "-B", __file__, NAME, role], stdout=subprocess.PIPE, text=True)


def shares():
    """While the first consumer is busy, each new one gets a task, and no consumer holds a second."""
    send(range(12))
    running, done, may_end = Counter(), [], threading.Event()

    def handle(number, message):
        running[number] += 1
        may_end.wait()
        done.append((message.body, message.reconsume_times))

    consumers = [crocket.Consumer(NAME, NAME, **PLAIN), *(crocket.Worker(NAME, NAME) for _ in range(3))]
    for number, consumer in enumerate(consumers):
        consumer.consume(lambda message, number=number: handle(number, message))
        until(lambda number=number: running[number] == 1, f"consumer {number} gets a task")
    assert [consumer.stats()["consumers"][0]["received"] for consumer in consumers] == [1] * 4
    may_end.set()
    until(lambda: len(done) == 12, "all tasks are done")
    assert sorted(done) == sorted((b"%d" % i, 0) for i in range(12)), done


def waits():
    """The backlog lasts longer than the invisible time, and only failures count as attempts."""
    send(range(8))
    attempts = []

    def handle(message):
        attempts.append((message.body, message.reconsume_times))
        time.sleep(1 if message.reconsume_times == 0 else 0)
        return message.reconsume_times > 0

    with crocket.Consumer(NAME, NAME, **PLAIN, **SHORT) as consumer:
        consumer.consume(handle)
        until(lambda: len(attempts) >= 16, "each task runs twice")
    assert sorted(attempts) == [(b"%d" % i, times) for i in range(8) for times in (0, 1)], attempts


def crashes():
    """A task kills its workers while others run beside it."""
    send(["poison", "a", "b"])
    lines = []
    for _ in range(2):  # its first attempt and its only retry
        child = start_child("crashes_child")
        lines += child.stdout.read().split()
        assert child.wait() == -signal.SIGKILL
    with crocket.Worker(NAME, NAME, at_once=3) as worker:
        worker.consume(lambda message: lines.append(message.body.decode()))
        (letter,) = collect(1, f"%DLQ%{NAME}", "readers")
        until(lambda: {"a", "b"} <= set(lines), "the neighbours succeed")
    assert (letter.body, lines.count("poison")) == (b"poison", 2), (letter, lines)
    assert "had no result" in letter[REASON]


def crashes_child():
    together = threading.Barrier(3)

    def handle(message):
        if message.reconsume_times == 0:
            together.wait()
        if message.body == b"poison":
            os.write(1, b"poison\n")
            os.kill(os.getpid(), signal.SIGKILL)
        if message.reconsume_times == 0:
            time.sleep(100)
        os.write(1, message.body + b"\n")

    with crocket.Worker(NAME, NAME, at_once=3, **SHORT) as worker:
        worker.consume(handle)
        worker.wait()


def neighbours():
    """A task kills a process whose other worker, with an event loop of its own, runs the same message for another group."""
    send(["x"])
    lines = []
    for _ in range(2):
        child = start_child("neighbours_child")
        lines += child.stdout.read().split()
        assert child.wait() == -signal.SIGKILL
    with crocket.Worker("innocent", NAME, maxReconsumeTimes=1) as worker:
        worker.consume(lambda _: lines.append("done"))
        until(lambda: "done" in lines, "the neighbour succeeds")


def neighbours_child():
    together = threading.Barrier(2)

    def poison(message):
        together.wait() if message.reconsume_times == 0 else time.sleep(2)
        os.kill(os.getpid(), signal.SIGKILL)

    def innocent(message):
        if message.reconsume_times == 0:
            together.wait()
        time.sleep(100 if message.reconsume_times == 0 else 4)
        os.write(1, b"done\n")

    with crocket.Worker(NAME, NAME, **SHORT) as first, crocket.Worker("innocent", NAME, maxReconsumeTimes=1, instanceName="other", **SHORT) as second:
        first.consume(poison)
        second.consume(innocent)
        first.wait()


def raises():
    """An exception that ends the loop counts as a crash, but sys.exit() does not."""
    send(["poison"])
    attempts = []
    for error in SystemExit, KeyError, KeyError:
        with suppress(error), crocket.Worker(NAME, NAME) as worker:
            for message in worker:
                attempts.append(message.reconsume_times)
                raise error
    with crocket.Worker(NAME, NAME) as worker:
        worker.consume(attempts.append)
        collect(1, f"%DLQ%{NAME}", "readers")
    assert attempts == [0, 0, 1], attempts


def stops(role="stops_child"):
    """After SIGTERM a running task stays hidden until it has ended, and the others have all their attempts."""
    send(range(4))
    child = start_child(role)
    first = child.stdout.readline().strip().encode()
    child.terminate()
    others = []
    with crocket.Worker(NAME, NAME, at_once=4) as worker:
        worker.consume(lambda message: others.append((message.body, message.reconsume_times)))
        until(lambda: others, "another worker runs")
        child.terminate()  # as a supervisor that also signals the process group
        assert (child.stdout.read(), child.wait()) == ("done\n", 0)
        until(lambda: len(others) >= 3, "another worker gets the rest")
    assert sorted(others) == [(b"%d" % i, 0) for i in range(4) if b"%d" % i != first], others


def announce(message):
    until(lambda: signal.getsignal(signal.SIGTERM) != signal.SIG_DFL, "the worker waits")
    print(message.body.decode(), flush=True)


def stops_child():
    def handle(message):
        announce(message)
        time.sleep(8)
        print("done")

    with crocket.Worker(NAME, NAME, **SHORT) as worker:
        worker.consume(handle)
        worker.wait()


def stops_aio():
    stops("stops_aio_child")


def stops_aio_child():
    async def handle(message):
        await asyncio.to_thread(announce, message)
        await asyncio.sleep(8)
        print("done")

    async def main():
        async with aio.Worker(NAME, NAME, **SHORT) as worker:
            await worker.consume(handle)
            await worker.wait()

    asyncio.run(main())


def delays():
    """The group's own delay is an hour, so only the handler's can bring the message back."""
    send(["x"])
    calls = []

    def handle(message):
        calls.append((time.monotonic(), message.get(REASON)))
        if len(calls) == 1:
            raise crocket.Retry("busy", after=2.5)

    with crocket.Worker(NAME, NAME) as worker:
        worker.consume(handle)
        until(lambda: len(calls) == 2, "the retry comes")
    assert calls[1][0] - calls[0][0] >= 2.5 and calls[1][1] == "Retry: busy", calls


def polls():
    send(range(5))
    with crocket.Worker(NAME, NAME, at_once=3, explicitAck=True) as worker:

        def fetch(found, count):
            until(lambda: select.select([worker], [], [], 1)[0] and (found.extend(worker.poll(timeout=0)) or len(found) >= count), "a poll")
            return found

        acknowledged, retried, released = fetch([], 3)
        assert worker.poll(timeout=1) == []
        worker.ack(acknowledged)
        worker.retry(retried, after=0.5)
        worker.release(released)
        rest = []
        while len(rest) < 4:
            for message in fetch([], 1):
                worker.ack(message)
                rest.append((message.body, message.reconsume_times))
    assert sorted(rest) == [(b"%d" % i, int(b"%d" % i == retried.body)) for i in range(5) if b"%d" % i != acknowledged.body], rest


def threads():
    """Another thread polls when a task has run for an hour, by the client's clock."""
    send(["x"])
    with crocket.Worker(NAME, NAME, at_once=2) as worker:
        found = []
        until(lambda: found.extend(worker.poll()) or found, "the task comes")
        with mock.patch("crocket.delivery.time", monotonic=lambda: time.monotonic() + 3600):
            other = threading.Thread(target=worker.poll)
            other.start()
            other.join()
        worker.give_up(found[0])  # raises an error if the task has a result already


def keys():
    """All keys are in one queue."""
    with crocket.Producer(sendMsgTimeout=60000) as producer:
        queue = producer.queues(NAME)[0]
        for step in range(3):
            for key in "frozen", "a", "b":
                producer.send(crocket.Message(NAME, str(step), sharding_key=key, queue=queue))
    steps, is_frozen, together = {"frozen": [], "a": [], "b": []}, True, threading.Barrier(2)

    def handle(message):
        if message.sharding_key != "frozen":
            together.wait(150)
        elif is_frozen:
            raise crocket.Retry(after=0.1)
        steps[message.sharding_key].append(int(message.body))

    with crocket.Consumer(NAME, NAME, orderly="key", maxReconsumeTimes=10000, consumeFromWhere="CONSUME_FROM_FIRST_OFFSET") as consumer:
        consumer.consume(handle)
        until(lambda: steps["a"] == steps["b"] == [0, 1, 2], "the other keys go on")
        consumer.commit()
        assert steps["frozen"] == [] and consumer.committed(queue) <= 0
        is_frozen = False
        until(lambda: steps["frozen"] == [0, 1, 2], "the failing key goes on")


def failover():
    """Tasks of each broker outlast their invisible time and the death of a machine, which the test causes."""
    with crocket.Producer(sendMsgTimeout=60000) as producer:
        for queue in producer.queues(NAME):
            producer.send(crocket.Message(NAME, "x", queue=queue))
    runs = []

    def handle(message):
        runs.append(message.id)
        until(Path("failed_over").exists, "the cluster fails over")

    with crocket.Worker(NAME, NAME, at_once=6, popInvisibleTime=15000) as worker:
        worker.consume(handle)
        until(lambda: len(runs) == 3, "the tasks run")
        Path("running").touch()
        until(Path("failed_over").exists, "the cluster fails over")
    assert len(runs) == 3, runs


globals()[sys.argv[-1]]()
