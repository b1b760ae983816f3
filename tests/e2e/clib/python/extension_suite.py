"""The extension is used, changes no result, and leaks nothing. For pytest, with a package that has the extension.

LEAK_MESSAGES: how many messages each way of sending and consuming moves in the search for leaks.
"""

import asyncio
import concurrent.futures
import ctypes
import gc
import inspect
import itertools
import os
import pickle
import queue
import shutil
import subprocess
import sys
import threading
import time
from pathlib import Path

import crocket
import pytest
from crocket import Consumer, Message, Producer, aio
from crocket.library import fast

PATIENCE_S = 60
PATIENT = {"sendMsgTimeout": PATIENCE_S * 1000}
SIZES = 1, 4096, 4097, 16384, 16385, 1 << 20  # around UNREAD_BYTES and SMALL_BYTES


@pytest.fixture
def topic(crocket_server):
    """The topic "t" with one queue, and the messages 0 to 9 in it. Returns the queue."""
    with Producer(**PATIENT) as producer:
        producer.create_topic("t", 1)
        return [producer.send(Message("t", str(number), tag="tag")) for number in range(10)][0].queue


@pytest.fixture
def without_extension(tmp_path):
    shutil.copytree(Path(crocket.__file__).parent, tmp_path / "crocket", ignore=shutil.ignore_patterns("_fast.*"))
    return {"PYTHONPATH": str(tmp_path)}


def python(program, **environment):
    command = [sys.executable, "-B", "-c", program]
    ended = subprocess.run(command, env={**os.environ, **environment}, capture_output=True, text=True, timeout=2 * PATIENCE_S)
    assert ended.returncode == 0, ended.stderr
    return ended.stdout + ended.stderr


def python_calls(work):
    """Returns the names of the package's functions in Python that this thread calls."""
    names = []

    def note(frame, event, _argument):
        if event == "call" and frame.f_globals["__name__"].startswith("crocket"):
            names.append(frame.f_code.co_name)

    sys.setprofile(note)
    try:
        work()
    finally:
        sys.setprofile(None)
    return names


def test_the_usual_cases_run_in_c(topic):
    with Producer(**PATIENT) as producer, Consumer("g", "t") as consumer:
        for size in SIZES:
            calls = python_calls(lambda size=size: producer.submit(Message("u", "x" * size, tag="a", keys=["k"], properties={"a": "b"})))
            assert calls == ["__init__", "submit"]
        assert inspect.isbuiltin(crocket.library.quick.crocket_message_id)
        loop = iter(consumer)
        message = next(loop)
        assert not python_calls(lambda: (message.body, message.topic, message.tag, message.keys, message.id, message.offset))
        assert python_calls(lambda: next(loop)) == ["__iter__", "advance"]


def test_a_handler_that_only_returns_ends_in_c(topic):
    calls = queue.SimpleQueue()

    def handle(message):
        calls.put("handler")
        sys.setprofile(lambda frame, event, _: event == "call" and calls.put(frame.f_code.co_name))

    with Consumer("g", "t", consumeThreadMax=1) as consumer:
        consumer.consume(handle)
        names = [calls.get(timeout=PATIENCE_S) for _ in range(10)]
    assert names.count("handler") > 1 and "end" not in names


def test_without_it_the_package_says_how_to_get_it(without_extension):
    program = "import crocket, logging; logging.basicConfig(level='INFO'); crocket.Client()"
    assert "install a C compiler and the headers of Python" in python(program, **without_extension)
    assert "extension" not in python(program)


def test_a_second_import_works_without_it(crocket_server):
    program = """
import sys, crocket as first
for name in [name for name in sys.modules if name.startswith("crocket")]:
    del sys.modules[name]
import crocket as second
for package in first, second:
    with package.Producer(sendMsgTimeout=60000) as producer:
        print(bool(package.library.fast), bool(producer.submit(package.Message("t", "x")).result().id))
"""
    assert python(program) == "True True\nFalse True\n"


def describe_messages():
    class Text(str):
        pass

    texts = ["", "a", "a b", "é😀", "\0", "a\1", "\2", "\ud800", "TAGS", "UNIQ_KEY", Text("a"), b"a", bytearray(b"a"), None, 0]
    values = [*texts, (), [], {}, *([text] for text in texts), *(("k", text) for text in texts), *({"n": text} for text in texts)]
    values += [{text: "v"} for text in texts if text.__hash__]
    for name, value in itertools.product(["topic", "body", "tag", "keys", "sharding_key", "properties"], values):
        try:
            m = crocket.Message(**{"topic": "t", "body": "b", "tag": "first", name: value})
            print(ascii((m.topic, m.body, m.tag, m.keys, m.sharding_key, m.properties, m.id, m.offset, m.queue)))
        except (TypeError, ValueError) as error:
            print(ascii(error))
    print(inspect.signature(crocket.Message), crocket.Message.body.__doc__)


def test_messages_are_made_alike(without_extension):
    program = f"import crocket, inspect, itertools\n{inspect.getsource(describe_messages)}describe_messages()"
    assert python(program).splitlines() == python(program, **without_extension).splitlines()


def test_a_pickle_is_read_without_it(topic, without_extension):
    with Producer(**PATIENT) as producer:
        sent = producer.submit(Message("t", "x", tag="a")).result()
    program = f"import pickle; m = pickle.loads({pickle.dumps(sent)!r}); print(m.id, m.offset, m.tag)"
    assert python(program, **without_extension) == f"{sent.id} 10 a\n"


def test_bodies_of_all_sizes_and_their_fields_arrive(crocket_server):
    def fields(m):
        return m.body, m.topic, m.tag, m.keys, m.sharding_key, m.id, m.offset, m.queue, m.user_properties

    with Producer(**PATIENT) as producer, Consumer("g", "t") as consumer:
        more = {"tag": "é", "keys": ["a", "b"], "sharding_key": "k", "properties": {"n": "v"}}
        messages = [Message("t", b"\0" + os.urandom(size - 1), **keywords) for size in SIZES for keywords in ({}, more)]
        sent = [future.result(PATIENCE_S) for future in [producer.submit(message) for message in messages]]
        assert sorted(map(fields, itertools.islice(consumer, len(sent))), key=repr) == sorted(map(fields, sent), key=repr)


def test_a_subclass_and_a_proxy_are_submitted(crocket_server):
    class Order(Message):
        body = b"own"

    class Proxy:
        __slots__ = ()
        __class__ = Message

        def __getattr__(self, name):
            return getattr(hidden, name)

        def __setattr__(self, name, value):
            setattr(hidden, name, value)

    hidden = Message("t", "hidden")
    with Producer(**PATIENT) as producer, Consumer("g", "t") as consumer:
        for message in Order("t", "x"), Proxy():
            assert producer.submit(message).result() is message
        assert {message.body for message in itertools.islice(consumer, 2)} == {b"own", b"hidden"}


def test_an_asynchronous_loop_goes_on_after_a_cancellation(topic):
    async def main():
        async with aio.Consumer("g", "t") as consumer:
            loop = consumer.__aiter__()
            await loop.__anext__()
            asyncio.current_task().cancel()
            with pytest.raises(asyncio.CancelledError):
                await loop.__anext__()
            assert [(await loop.__anext__()).body for _ in range(3)] == [b"1", b"2", b"3"]

    asyncio.run(main())
    with Consumer("g") as consumer:
        assert consumer.committed(topic) == 3


def test_a_future_takes_keywords_and_refuses_wrong_arguments(crocket_server):
    ends, message = queue.SimpleQueue(), Message("t", "x")
    with Producer(**PATIENT) as producer:
        future = producer.submit(message)
        future.add_done_callback(fn=ends.put)
        assert future.result(timeout=PATIENCE_S) is message and future.exception(timeout=0) is None
        assert ends.get(timeout=PATIENCE_S) is future
        for wrong in future.add_done_callback, lambda: future.result(1, 2), lambda: future.result(1, timeout=2), fast.submitted:
            with pytest.raises(TypeError):
                wrong()


def test_each_callback_runs_once_whoever_waits(crocket_server, caplog):
    ends = queue.SimpleQueue()
    with Producer(**PATIENT) as producer, concurrent.futures.ThreadPoolExecutor(2) as pool:
        futures = []
        for number in range(3000):
            futures.append(producer.submit(Message("t", "x")))
            if number % 3 == 0:
                pool.submit(concurrent.futures.wait, futures[-1:])
            if number % 1000 == 1:
                futures[-1].add_done_callback(lambda _: 1 / 0)
            futures[-1].add_done_callback(ends.put)
        assert not concurrent.futures.wait(futures, PATIENCE_S).not_done
    assert sorted(id(ends.get_nowait()) for _ in futures) == sorted(map(id, futures)) and ends.empty()
    assert caplog.text.count("ZeroDivisionError:") == 3


def test_a_loop_has_given_its_earlier_messages_their_result(topic):
    with Consumer("g", "t") as consumer:
        first, second, third = itertools.islice(consumer, 3)
        for late in first, second:
            with pytest.raises(crocket.Error, match="acknowledged or failed already"):
                consumer.retry(late)
    with Consumer("g") as consumer:
        assert consumer.committed(topic) == third.offset == 2


@pytest.mark.parametrize("settings", [{}, {"explicitAck": True}])
def test_an_interrupt_in_a_loop_takes_no_message(topic, monkeypatch, settings):
    def interrupted(*arguments, advance=fast.advance):
        advance(*arguments)
        raise KeyboardInterrupt

    with Consumer("g", "t", **settings) as consumer:
        with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
            patch.setattr(fast, "advance", interrupted)
            for message in consumer:
                consumer.ack(message)
        consumer.commit()
        assert consumer.committed(topic) == 1
        assert [(m.body, m.reconsume_times) for m in consumer.poll(1, PATIENCE_S)] == [(b"1", 0)]


def test_one_thread_waits_for_the_lock_and_then_handles_many_messages(topic, monkeypatch):
    run_type, lock, turns, handled = ctypes.CFUNCTYPE(None, ctypes.c_void_p), threading.Lock(), [], queue.SimpleQueue()

    @ctypes.CFUNCTYPE(None, run_type, ctypes.c_void_p)
    def with_lock(run, argument):
        turns.append(threading.get_ident())
        with lock:
            run(argument)

    assert crocket.callbacks.WITH_GIL
    monkeypatch.setattr(crocket.callbacks, "WITH_GIL", with_lock)
    with Producer(**PATIENT) as producer:
        for number in range(10, 500):
            producer.submit(Message("t", str(number), sharding_key="k"))
    with Consumer("g", "t") as consumer:
        with lock:
            consumer.consume(lambda message: handled.put((message.offset, lock.locked())))
            end = time.monotonic() + PATIENCE_S
            while (consumer.stats()["consumers"][0]["received"] < 500 or not turns) and time.monotonic() < end:
                time.sleep(0.01)
            assert len(turns) == 1 and handled.empty()
        assert [handled.get(timeout=PATIENCE_S) for _ in range(500)] == [(offset, True) for offset in range(500)]
    assert len(turns) < 500


def test_python_exits_while_the_threads_of_handlers_end(topic):
    program = """
import crocket, os
consumer = crocket.Consumer(f"g{os.getpid()}", "t", consumeThreadMax=100)
consumer.consume(lambda message: consumer.close() if message.body == b"9" else None)
consumer.wait()
"""
    for _ in range(3):
        python(program)


# ---- leaks ----


def allocated():
    """Returns the blocks of Python and the bytes of malloc."""

    class Info(ctypes.Structure):
        _fields_ = [("fields", ctypes.c_size_t * 10)]

    gc.collect()
    sys._clear_internal_caches()  # it keeps the names of attributes
    mallinfo = getattr(ctypes.CDLL(None), "mallinfo2", lambda: Info())  # only glibc has it
    mallinfo.restype = Info
    return sys.getallocatedblocks(), mallinfo().fields[7]


def move_in_all_ways(name, count):
    def read(m):
        return m.body, m.topic, m.tag, m.keys, m.sharding_key, m.id, m.offset, m["n"]

    def handle(message):
        read(message)
        if next(handled) == count:
            all_handled.set()

    async def with_asyncio():
        async with aio.Consumer(f"{name}_aio", name) as consumer:
            loop = consumer.__aiter__()
            for _ in range(count):
                read(await loop.__anext__())

    with Producer(**PATIENT) as producer, Producer(namesrvAddr="127.0.0.1:1", sendMsgTimeout=10) as cut_off:
        for number in range(count):
            message = Message(name, "x" * (20000 if number % 100 == 0 else 10), tag="a", keys=["k"], properties={"n": "v"})
            producer.submit(message).add_done_callback(lambda future: future.exception() or future.result().id)
            if number % 10 == 0:
                cut_off.submit(Message(name, "x", tag=""))
    with Consumer(f"{name}_poll", name) as consumer:
        left = count
        while left:
            left -= len([read(message) for message in consumer.poll(1000)])
    for is_explicit in False, True:
        with Consumer(f"{name}_{is_explicit}", name, explicitAck=is_explicit) as consumer:
            for message in itertools.islice(consumer, count):
                if read(message) and is_explicit:
                    consumer.ack(message)
    handled, all_handled = itertools.count(1), threading.Event()
    with Consumer(f"{name}_handler", name) as consumer:
        consumer.consume(handle)
        assert all_handled.wait(PATIENCE_S + count / 1000)
    asyncio.run(with_asyncio())


def test_nothing_leaks(crocket_server):
    count = int(os.environ.get("LEAK_MESSAGES", 20000))
    move_in_all_ways("first", 5000)
    before = allocated()
    move_in_all_ways("second", count)
    blocks, malloced = (after - first for after, first in zip(allocated(), before, strict=False))
    print(f"{count} messages have left {blocks} blocks and {malloced} bytes")
    assert blocks < 500 and malloced < 2 << 20
