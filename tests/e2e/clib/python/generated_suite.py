"""Generates consuming programs, runs them, and checks that every message which they have not handled comes again. For pytest.

GENERATED_SEED chooses other programs, GENERATED_PROGRAMS their number.
"""

import asyncio
import itertools
import logging
import os
import random
import textwrap
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

from crocket import Consumer, Message, Producer, aio

SEED, PROGRAMS = int(os.environ.get("GENERATED_SEED", 1)), int(os.environ.get("GENERATED_PROGRAMS", 120))
PATIENCE_S, MESSAGES = 60, 24
LIMIT_S = 1.5  # then a program that waits for more messages is stopped
WAYS = [{}, {}, {"pollRetryTopic": False}, {"orderly": True}, {"popConsumer": True, "popInvisibleTime": 5000}]
COMMON = {"consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET", "suspendCurrentQueueTimeMillis": 10, "persistConsumerOffsetInterval": 50, "mqClientApiTimeout": 60000}

# Each of these is the body of a loop, and leaves it if the message is to fail.
FAILURES = [
    "work.check(m)",
    "for _ in work.rows(m): pass",
    "order = {} if work.fails(m) else {'card': 1}\ndel order['card']",
    "if work.Lazy(m): pass",
    "with threading.Lock(): work.check(m)",
    "if work.fails(m): raise Interrupt",
    "if work.fails(m): break",
    "if work.fails(m): return",
]
ASYNC_FAILURES = ["async for _ in work.async_rows(m): pass", "if work.fails(m):\n    asyncio.current_task().cancel()\n    await asyncio.sleep(0)"]
WRAPPERS = ["{}", "{}", "passed_on({})", "(one for one in {})", "itertools.islice({}, 3)", "map(lambda one: one, {})", "itertools.chain({})"]
ASYNC_WRAPPERS = ["{}", "{}", "async_passed_on({})", "(one async for one in {})", "with_time_limit({})"]
EAGER_WRAPPERS = ["list(itertools.islice({}, 2))", "reversed(list(itertools.islice({}, 3)))"]  # these need explicitAck


class Interrupt(BaseException):
    """Like KeyboardInterrupt, which would end pytest."""


def passed_on(messages):
    yield from messages


async def async_passed_on(messages):
    async for message in messages:
        yield message


async def with_time_limit(messages):
    iterator = messages.__aiter__()
    with suppress(StopAsyncIteration):
        while True:
            yield await asyncio.wait_for(iterator.__anext__(), PATIENCE_S)


class Work:
    """The work of a program. Some messages fail the first time."""

    def __init__(self, failing):
        self.failing, self.handled = failing, set()
        work = self

        class Lazy:
            def __init__(self, message):
                self.message = message

            def __bool__(self):
                work.check(self.message)
                return True

        self.Lazy = Lazy

    def fails(self, message):
        with suppress(KeyError):
            self.failing.remove(message.body)
            return True
        return False

    def check(self, message):
        if self.fails(message):
            raise OSError("connection lost")

    def rows(self, message):
        yield 1
        self.check(message)

    async def async_rows(self, message):
        yield 1
        self.check(message)

    def done(self, message):
        self.handled.add(message.body)

    def all_of(self, consumer, message):
        self.check(message)
        self.done(message)
        consumer.ack(message)


def indent(text):
    return textwrap.indent(text, "    ")


def write_worker(choose, is_async, is_explicit, polls):
    """Return the text of a function that consumes for a while."""
    wait, prefix = ("await ", "async ") if is_async else ("", "")
    wrappers = WRAPPERS + EAGER_WRAPPERS * is_explicit
    if polls:
        fetch = choose(["await consumer.poll(5)", "await asyncio.wait_for(consumer.poll(5), 60)"]) if is_async else "consumer.poll(5)"
        loop = f"for m in {choose(wrappers).format(fetch if not is_async else 'batch')}:"
        loop = f"batch = {fetch}\n{loop}" if is_async else loop
    else:
        wrappers = ASYNC_WRAPPERS if is_async else wrappers
        loop = f"{prefix}for m in {choose(wrappers).format(choose(wrappers).format('consumer'))}:"
    ack = "\nconsumer.ack(m)" * is_explicit
    nested = [
        "pass",
        "pass",
        f"for n in {wait}consumer.poll(1, 0):\n    work.check(n)\n    work.done(n)" + indent(ack.replace("(m)", "(n)")),
        f"{prefix}for n in consumer:\n    work.check(n)\n    work.done(n)\n    consumer.ack(n)\n    break",
        *[f"{wait}consumer.commit()"] * is_explicit,
    ]
    body = f"{choose(nested if polls or is_explicit else nested[:2] + nested[3:])}\n{choose(FAILURES + ASYNC_FAILURES * 2 * is_async)}\nwork.done(m){ack}"
    if is_explicit and choose([True, False, False]):
        body = "pool.submit(work.all_of, consumer, m)"
    caught = choose(["Exception", "BaseException"])
    rounds = f"for _ in range({choose([1, 2, 6])}):\n    try:\n{indent(indent(loop))}\n{indent(indent(indent(body)))}\n    except {caught}:\n        pass"
    return f"{prefix}def worker(consumer, work, pool):\n{indent(rounds)}\n"


class Program:
    def __init__(self, number):
        rng = random.Random(f"{SEED} {number}")
        self.name = f"program_{number}"
        self.is_async, is_explicit, polls = (rng.random() < 0.5 for _ in range(3))
        self.settings = {**COMMON, **rng.choice(WAYS), "explicitAck": is_explicit}
        self.workers = rng.choice([1, 1, 3])
        self.commits = (is_explicit or not polls) and rng.random() < 0.5  # on another thread or task, while the workers run
        self.bodies = {b"%d" % one for one in range(MESSAGES)}
        self.work = Work(set(rng.sample(sorted(self.bodies), 5)))
        self.text = write_worker(rng.choice, self.is_async, is_explicit, polls)
        names = {**globals(), "itertools": itertools}
        exec(self.text, names)
        self.worker = names["worker"]

    def run_threads(self, pool):
        ended, may_end = threading.Semaphore(0), threading.Event()

        def run():
            with suppress(Interrupt):
                self.worker(consumer, self.work, pool)
            ended.release()
            may_end.wait()  # commit() covers the loops of threads that have ended

        with Consumer(self.name, self.name, **self.settings) as consumer:
            threads = [threading.Thread(target=run) for _ in range(self.workers)]
            consumer.poll(0, 0)
            self.wait_for_queues(consumer)
            for thread in threads:
                thread.start()
            end, left = time.monotonic() + LIMIT_S, self.workers
            while left and time.monotonic() < end:
                left -= ended.acquire(timeout=0.05)
                if self.commits:
                    consumer.commit()
        may_end.set()
        for thread in threads:
            thread.join()

    async def run_tasks(self, pool):
        ended = []

        async def run():
            with suppress(Interrupt, asyncio.CancelledError):
                await self.worker(consumer, self.work, pool)
            ended.append(True)
            await consumer.wait()

        async with aio.Consumer(self.name, self.name, **self.settings) as consumer:
            await consumer.poll(0, 0)
            self.wait_for_queues(consumer)
            tasks = [asyncio.create_task(run()) for _ in range(self.workers)]
            end = time.monotonic() + LIMIT_S
            while len(ended) < self.workers and time.monotonic() < end:
                await asyncio.sleep(0.05)
                if self.commits:
                    await consumer.commit()
        await asyncio.wait(tasks)

    @staticmethod
    def wait_for_queues(consumer):
        end = time.monotonic() + PATIENCE_S
        while not consumer.assignment() and time.monotonic() < end:
            time.sleep(0.02)

    def lost(self, producer):
        producer.create_topic(self.name, 2)
        for future in [producer.submit(Message(self.name, body)) for body in sorted(self.bodies)]:
            future.result()
        with ThreadPoolExecutor(3) as pool:
            asyncio.run(self.run_tasks(pool)) if self.is_async else self.run_threads(pool)
        missing, end = self.bodies - self.work.handled, time.monotonic() + PATIENCE_S
        with Consumer(self.name, self.name, **{**self.settings, "orderly": False, "pollRetryTopic": True}) as consumer:
            self.passed = sum(max(consumer.committed(queue), 0) for queue in consumer.queues(self.name))
            while missing and time.monotonic() < end:
                missing -= {message.body for message in consumer.poll()}
        return sorted(missing)


def test_nothing_unhandled_is_acknowledged(crocket_server, caplog):
    caplog.set_level(logging.CRITICAL, "crocket")
    programs = [Program(number) for number in range(PROGRAMS)]
    with Producer(sendMsgTimeout=PATIENCE_S * 1000, mqClientApiTimeout=PATIENCE_S * 1000) as producer, ThreadPoolExecutor(40) as pool:
        losses = list(pool.map(lambda program: program.lost(producer), programs))
    reports = [f"{one.name} has lost {lost}: {one.workers} workers, commits={one.commits}, {one.settings}\n{one.text}" for one, lost in zip(programs, losses, strict=False) if lost]
    assert not reports, "\n".join(reports)
    assert sum(len(one.work.failing) < 5 for one in programs) > PROGRAMS / 2, "too few programs have met a failure"
    assert sum(one.passed > 0 for one in programs) > PROGRAMS / 3, "too few programs have acknowledged anything"
