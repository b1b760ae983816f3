"""An application of the package crocket, like client.c. usage: client.py WORK TOPIC IN_FLIGHT [SETTING=VALUE...]"""

import itertools
import select
import sys
import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

from crocket import Consumer, Message, Producer

BODY = bytes(1024)
WORK, TOPIC, IN_FLIGHT = sys.argv[1], sys.argv[2], int(sys.argv[3])
SETTINGS: dict[str, Any] = dict(word.split("=", 1) for word in sys.argv[4:])


def sending() -> Callable[[int], None]:
    def done(future: Future[Message]) -> None:
        assert future.exception() is None

    def send(messages: int) -> None:
        for _ in range(messages // IN_FLIGHT):
            for _ in range(IN_FLIGHT):
                producer.submit(Message(TOPIC, BODY)).add_done_callback(done)
            producer.flush()

    producer = Producer(**SETTINGS)
    return send


def polling() -> Callable[[int], None]:
    def poll(messages: int) -> None:
        while messages > 0:
            for message in consumer.poll(IN_FLIGHT, 60):
                messages -= len(message.body) == len(BODY)

    consumer = Consumer(TOPIC, TOPIC, **SETTINGS)
    return poll


def looping() -> Callable[[int], None]:
    def loop(messages: int) -> None:
        for message in itertools.islice(received, messages):
            assert len(message.body) == len(BODY)

    received = iter(Consumer(TOPIC, TOPIC, **SETTINGS))
    return loop


def handling() -> Callable[[int], None]:
    consumer, finished = Consumer(TOPIC, TOPIC, **SETTINGS), threading.Semaphore(0)
    handled, wanted = itertools.count(1), 0

    def handle(message: Message) -> None:
        assert len(message.body) == len(BODY)
        if next(handled) == wanted:
            finished.release()

    def wait(messages: int) -> None:
        nonlocal wanted
        if not wanted:
            consumer.consume(handle)
        wanted += messages
        finished.acquire()

    return wait


work = {"send": sending, "poll": polling, "loop": looping, "consume": handling}[WORK]()
commands = select.poll()  # another thread gets a turn only if this one waits in a call that turns.c replaces
commands.register(sys.stdin)
while commands.poll() and (line := sys.stdin.readline()):
    work(int(line))
    print("done", flush=True)
