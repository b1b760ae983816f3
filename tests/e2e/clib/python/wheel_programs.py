"""The programs of wheel_suite.py: wheel_programs.py NAME extension|plain"""

import atexit
import contextvars
import gc
import itertools
import logging
import os
import socket
import sqlite3
import sys
import threading
import time
import warnings
from contextlib import closing, suppress
from queue import SimpleQueue

if sys.argv[2:] == ["plain"]:
    sys.modules["crocket._fast"] = None
last_checks = []
atexit.register(lambda: [check() for check in last_checks])  # runs after the package's own functions

import crocket  # noqa: E402
from crocket import Consumer, Message, Producer  # noqa: E402

TIMEOUT_S = 120
SETTINGS = {"sendMsgTimeout": TIMEOUT_S * 1000}
NAME = "_".join(sys.argv[1:])  # of the topic and the groups
PROGRAMS = {}
local = threading.local()


def program(function):
    PROGRAMS[function.__name__] = function


def send(count):
    with Producer(**SETTINGS) as producer:
        for future in [producer.submit(Message(NAME, "x", tag="a")) for _ in range(count)]:
            assert future.result(TIMEOUT_S).id and not future.exception()


class Resource:
    def __init__(self, release):
        self.release = release

    def __del__(self):
        self.release()


class Callback:
    """Opens a resource for each thread."""

    def __init__(self):
        self.opened, self.released, self.calls, self.variable = [], [], SimpleQueue(), contextvars.ContextVar("variable")

    def __call__(self, _):
        if threading.get_ident() == threading.main_thread().ident:  # the future had ended already
            self.calls.put("too late")
            return
        if not hasattr(local, "resource"):
            self.opened.append(threading.get_ident())
            local.resource = Resource(lambda: self.released.append(threading.get_ident()))
        found = self.variable.get("new context")
        self.variable.set("old context")
        self.calls.put(found)

    def await_calls(self, count, cause=lambda: None):
        while count:
            cause()
            call = self.calls.get(timeout=TIMEOUT_S)
            assert call != "old context"
            count -= call == "new context"
        assert len(set(self.opened)) == len(self.opened) and not self.released

    def expect_released(self):
        end = time.monotonic() + TIMEOUT_S
        while len(self.released) < len(self.opened) and time.monotonic() < end:
            time.sleep(0.01)
        assert sorted(self.released) == sorted(self.opened)


@program
def locals_of_handlers():
    send(100)
    callback = Callback()
    with Consumer(NAME, NAME, consumeThreadMax=4) as consumer:
        consumer.consume(callback)
        callback.await_calls(100)
    callback.expect_released()


@program
def locals_of_futures():
    def submit():
        producer.submit(Message(NAME, "x")).add_done_callback(callback)

    with socket.create_server(("127.0.0.1", 0)) as silent:
        for settings in SETTINGS, {"namesrvAddr": f"127.0.0.1:{silent.getsockname()[1]}", "sendMsgTimeout": 50}:
            callback = Callback()
            with Producer(**settings) as producer:
                callback.await_calls(3, submit)
            callback.expect_released()


@program
def locals_of_checks():
    callback = Callback()
    with Producer(NAME, check=callback, **SETTINGS) as producer:
        with suppress(KeyError), producer.transaction(Message(NAME, "x"), check_after=KeyError):
            raise KeyError
        callback.await_calls(2)
    callback.expect_released()


def close_in_handler(release):
    """Leaves a resource to a thread for whose end nobody waits."""

    def handle(_):
        local.resource = Resource(release)
        has_returned.wait()  # or consume() would be the one that frees the consumer
        consumer.close()

    send(1)
    consumer, has_returned = Consumer(NAME, NAME, **SETTINGS), threading.Event()
    consumer.consume(handle)
    has_returned.set()


@program
def a_destructor_takes_the_gil_and_waits_for_a_callback():
    def release():
        with closing(sqlite3.connect(":memory:")) as db:
            db.create_function("one", 0, lambda: 1)
            db.execute("SELECT one()")
        stored.put(producer.submit(Message(NAME, "x")).result(TIMEOUT_S))

    stored = SimpleQueue()
    with Producer(**SETTINGS) as producer:  # it shares the consumer's thread for callbacks
        close_in_handler(release)
        stored.get(timeout=TIMEOUT_S)


@program
def the_exit_waits_for_a_destructor_but_not_in_a_child():
    def release():
        begun.set()
        may_end.wait()
        time.sleep(0.3)
        ended.set()

    begun, may_end, ended = threading.Event(), threading.Event(), threading.Event()
    close_in_handler(release)
    assert begun.wait(TIMEOUT_S)
    warnings.filterwarnings("ignore", ".*multi-threaded", DeprecationWarning)
    child = os.fork()
    if child == 0:
        last_checks.append(lambda: os._exit(0))
        return
    status = os.waitpid(child, 0)[1]
    may_end.set()
    assert status == 0
    last_checks.append(lambda: ended.is_set() or os._exit(1))


@program
def reference_counts_do_not_drift():
    """Also those of immortal objects, which Python itself never changes."""

    def counts():
        gc.collect()
        return [sys.getrefcount(shared) for shared in (None, True, False, 0, 1, b"x")]

    def move(count):
        send(count)
        with Consumer(f"{NAME}_loop", NAME) as consumer:
            assert all(message.body and not message.sharding_key for message in itertools.islice(consumer, count))
        with Consumer(f"{NAME}_poll", NAME) as consumer:
            left = count
            while left > 0:
                left -= len(consumer.poll(100))
        with Consumer(f"{NAME}_handler", NAME) as consumer:
            handled = SimpleQueue()
            consumer.consume(handled.put)
            assert all(handled.get(timeout=TIMEOUT_S).body for _ in range(count))

    move(50)
    before = counts()
    move(1000)
    drifts = [now - then for now, then in zip(counts(), before, strict=False)]
    assert max(map(abs, drifts)) < 500, drifts


if __name__ == "__main__":
    assert sys.flags.dev_mode and bool(crocket.library.fast) == (sys.argv[2] == "extension")
    logging.getLogger("crocket").setLevel(logging.ERROR)
    PROGRAMS[sys.argv[1]]()
