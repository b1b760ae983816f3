"""Writes down what the package crocket does, to compare two of its versions. usage: python_calls.py FILE

It needs a server at NAMESRV_ADDR whose store is ./data. No outcome may depend on time.
"""

import asyncio
import copy
import enum
import importlib
import inspect
import itertools
import json
import pickle
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from datetime import datetime, timedelta, UTC
from decimal import Decimal
from fractions import Fraction
from pathlib import Path

import crocket
from crocket import Consumer, Message, Producer

PATIENT = dict(sendMsgTimeout=60000)
NUMBERS = (1, 1.5, True, "1", Decimal(1), Decimal("1.5"), Fraction(3, 2), timedelta(seconds=1), None)
VALUES = (*NUMBERS, 0, -1, "", "text", b"bytes", bytearray(b"bytes"), ["a", "b"], {"a": "b"}, {"a": 1}, datetime(2030, 1, 1, tzinfo=UTC))


def outcome(call, *arguments, **keywords):
    try:
        result = call(*arguments, **keywords)
    except Exception as error:
        return f"raises {type(error).__name__}"
    return repr((result.body, sorted(result.properties.items())) if isinstance(result, Message) else result)


def parameters(name, function):
    """A new parameter with a default changes none of these."""
    everything = list(inspect.signature(function).parameters.values())
    required = [one.name for one in everything if one.default is one.empty and one.kind not in (one.VAR_POSITIONAL, one.VAR_KEYWORD)]
    yield f"{name}()", f"{'async, ' * inspect.iscoroutinefunction(function)}requires {required}"
    for position, one in enumerate(everything):
        default = repr(one.default) if isinstance(one.default, (int, float, str, tuple, type(None))) else ""
        yield f"{name}({one.name})", f"{'by name' if one.kind in (one.KEYWORD_ONLY, one.VAR_KEYWORD) else f'at {position}'} {default}"


def members(name, thing):
    yield name, repr(thing.value) if isinstance(thing, enum.Enum) else "is there"
    if inspect.isfunction(thing):
        yield from parameters(name, thing)
    elif inspect.isclass(thing) and thing.__module__.startswith("crocket"):
        for key in getattr(thing, "__optional_keys__", ()):
            yield f"{name}[{key}]", "is there"
        for member in dir(thing):
            if not member.startswith("_") or member in ("__init__", "__enter__", "__aenter__", "__iter__", "__aiter__", "__getitem__"):
                yield from members(f"{name}.{member}", getattr(thing, member, None))


def names():
    for module in map(importlib.import_module, ("crocket", "crocket.aio")):
        own = [name for name, thing in vars(module).items() if getattr(thing, "__module__", "") == module.__name__ and name[0] != "_"]
        for name in getattr(module, "__all__", own):
            yield from members(f"{module.__name__}.{name}", getattr(module, name))


def messages():
    for value in VALUES:
        yield f"Message(topic, {value!r})", outcome(Message, "topic", value)
        for keyword in "tag", "keys", "sharding_key", "delay", "deliver_at", "priority", "properties":
            yield f"Message({keyword}={value!r})", outcome(Message, "topic", "body", **{keyword: value})
    one, same = Message("topic", "body", tag="tag"), Message("topic", "body", tag="tag")
    yield "unsent messages with equal contents in a set", outcome(lambda: len({one, same}))
    yield "a copied message", outcome(copy.deepcopy, one)
    yield "a pickled message", outcome(lambda: pickle.loads(pickle.dumps(one)))
    yield "a property that a message lacks", outcome(lambda: one["missing"])


def clients():
    with Producer(**PATIENT) as producer, Consumer("idle") as consumer:
        producer.create_topic("empty", 1)
        consumer.subscribe("empty")
        for value in NUMBERS:
            yield f"flush({value!r})", outcome(producer.flush, value)
            yield f"poll({value!r})", outcome(consumer.poll, value, 0)
            yield f"Producer(sendMsgTimeout={value!r})", outcome(lambda value=value: Producer(sendMsgTimeout=value).close())
        for value in 0, 0.01, False, "0", Decimal("0.01"), Fraction(1, 100):
            yield f"poll(timeout={value!r})", outcome(consumer.poll, timeout=value)


def with_break(consumer):
    for _ in consumer:
        break


def with_exception(consumer):
    with suppress(KeyError):
        for _ in consumer:
            raise KeyError


def in_thread(consumer):
    worker = threading.Thread(target=with_break, args=(consumer,))
    worker.start()
    worker.join()


def in_executor(consumer):
    with ThreadPoolExecutor(1) as pool:
        pool.submit(lambda: list(itertools.islice(consumer, 1))).result()


def with_to_thread(consumer):
    asyncio.run(asyncio.to_thread(next, iter(consumer)))


def with_poll(consumer):
    while not consumer.poll():
        pass


def confirmations():
    """A program takes one message and commits. If the message is to come again, the log has a second copy or the offset is before it."""
    for take in with_break, with_exception, in_thread, in_executor, with_to_thread, with_poll:
        name, body = take.__name__, f"the body for {take.__name__}.".encode()
        with Producer(**PATIENT) as producer:
            producer.create_topic(name, 1)
            queue = producer.send(Message(name, body)).queue
        with Consumer(name, name) as consumer:
            take(consumer)
            consumer.commit()
        with Consumer(name) as consumer:
            is_passed = consumer.committed(queue) == 1
        copies = sum(file.read_bytes().count(body) for file in Path("data/commitlog").iterdir())
        yield f"a message that is taken {name} and committed", "is consumed" if is_passed and copies == 1 else "comes again"


assert Path(crocket.__file__).parent == Path("crocket").resolve(), f"another package is installed: {crocket.__file__}"
Path(sys.argv[1]).write_text(json.dumps({subject.__name__: dict(subject()) for subject in (names, messages, clients, confirmations)}, indent=1))
