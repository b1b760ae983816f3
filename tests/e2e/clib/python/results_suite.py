"""No handler's message counts as consumed, and no transaction commits, unless the application's code has succeeded. For pytest."""

import asyncio
import concurrent.futures
import contextlib
import functools
import gc
import itertools
import os
import queue
import signal
import sys
import threading
import time

import crocket
import pytest
from crocket import Consumer, Message, Producer, aio
from crocket.library import Handle
from crocket.light_future import LightFuture
from crocket.message import Native

PATIENCE_S = 60


@pytest.fixture
def topic(crocket_server):
    """The topic "t" with one queue, and the messages a, b and c in it. Returns the queue."""
    with Producer() as producer:
        producer.create_topic("t", 1)
        return [producer.send(Message("t", body)) for body in "abc"][0].queue


def run(coroutine):
    async def limited():
        return await asyncio.wait_for(coroutine, PATIENCE_S * 2)

    return asyncio.run(limited())


async def coroutine_function(message, more=None):
    return True


def generator_function(message):
    yield True


async def async_generator_function(message):
    yield True


class AsyncCallable:
    async def __call__(self, message):
        return True


class NoTruth:
    def __bool__(self):
        raise ValueError("as the arrays of numpy do")


GENERATORS = [generator_function, async_generator_function, functools.partial(async_generator_function)]
COROUTINES = [coroutine_function, functools.partial(coroutine_function, more=1), AsyncCallable(), AsyncCallable().__call__]

# ---- handlers ----


@pytest.mark.parametrize("function", GENERATORS + COROUTINES)
def test_a_function_whose_code_would_not_run_is_refused(function, monkeypatch):
    monkeypatch.setenv("NAMESRV_ADDR", "127.0.0.1:1")
    with Consumer("g") as consumer, pytest.raises(TypeError, match="would never run"):
        consumer.consume(function)
    with pytest.raises(TypeError, match="would never run"):
        Producer(check=function)
    if function in GENERATORS:
        with pytest.raises(TypeError, match="would never run"):
            run(aio.Consumer("g").consume(function))
        with pytest.raises(TypeError, match="would never run"):
            aio.Producer(check=function)


def in_a_thread(work):
    """Returns the future of work that ends after its handler."""
    pool = concurrent.futures.ThreadPoolExecutor(1)
    pool.submit(time.sleep, 0.1)
    return pool.submit(work)


def cancelled_future(_):
    future = concurrent.futures.Future()
    future.cancel()
    return future


def results(consumer):
    """For each body: what the handler does at the first attempt, and whether the message has to come again."""

    def retry(message):
        consumer.retry(message, 1)
        return True

    return {
        b"none": (lambda _: None, False),
        b"zero": (lambda _: 0, False),
        b"list": (lambda _: [], False),
        b"false": (lambda _: False, True),
        b"raises": (lambda _: 1 / 0, True),
        b"coroutine": (coroutine_function, True),
        b"generator": (generator_function, True),
        b"async generator": (async_generator_function, True),
        b"retry": (retry, True),
        b"future": (lambda _: in_a_thread(list), False),
        b"future of false": (lambda _: in_a_thread(bool), True),
        b"future raises": (lambda _: in_a_thread(lambda: 1 / 0), True),
        b"future retries": (lambda message: in_a_thread(lambda: retry(message)), True),
        b"future of a future": (lambda _: in_a_thread(lambda: in_a_thread(bool)), True),
        b"future cancelled": (cancelled_future, True),
    }


def send_cases(cases):
    with Producer() as producer:
        for body in cases:
            producer.send(Message("t", body))
    return {(body, 0) for body in cases} | {(body, 1) for body, (_, again) in cases.items() if again}


def test_results_of_handlers(crocket_server):
    got = queue.Queue()

    def handle(message):
        got.put((message.body, message.reconsume_times))
        return None if message.reconsume_times else cases[message.body][0](message)

    with Consumer("g", "t") as consumer:
        cases = {**results(consumer), b"exit": (sys.exit, True)}
        expected = send_cases(cases)
        consumer.consume(handle)
        assert {got.get(timeout=PATIENCE_S) for _ in expected} == expected
    assert got.empty()


def test_results_of_asynchronous_handlers(crocket_server):
    async def main():
        got = asyncio.Queue()

        async def handle(message):
            got.put_nowait((message.body, message.reconsume_times))
            if message.reconsume_times:
                return None
            if message.body == b"cancelled":
                asyncio.current_task().cancel()
            await asyncio.sleep(0)
            return cases[message.body][0](message)

        async with aio.Consumer("g", "t") as consumer:
            cases = {**results(consumer), b"cancelled": (lambda _: None, True)}
            expected = send_cases(cases)
            await consumer.consume(lambda message: handle(message))
            assert {await got.get() for _ in expected} == expected
        assert got.empty()

    run(main())


def test_a_message_is_acknowledged_when_its_future_has_succeeded(topic):
    futures = queue.Queue()

    class Watched(concurrent.futures.Future):
        """Comes to the test once the consumer watches it, so set_result() reports before close() begins."""

        def add_done_callback(self, function):
            super().add_done_callback(function)
            futures.put(self)

    with Consumer("g", "t", consumeThreadMax=1) as consumer:
        consumer.consume(lambda _: Watched())
        first, _unfinished, third = (futures.get(timeout=PATIENCE_S) for _ in "abc")
        first.set_result(None)
        third.set_result(None)
    with Consumer("g") as consumer:
        assert consumer.committed(topic) == 1


def test_a_handler_returns_the_future_of_a_send(topic):
    def forward(message):
        too_large = {"note": "x" * 40000} if (message.body, message.reconsume_times) == (b"b", 0) else None
        return producer.submit(Message("copies", message.body, properties=too_large))

    with Producer(sendMsgTimeout=PATIENCE_S * 1000) as producer:
        producer.create_topic("copies", 1)
        with Consumer("g", "t", orderly=True) as consumer, Consumer("readers", "copies") as reader:
            consumer.consume(forward)
            assert [message.body for message in itertools.islice(reader, 3)] == [b"a", b"b", b"c"]


def test_a_handler_gives_up(topic):
    def handle(message):
        if message.body == b"a":
            consumer.give_up(message)
        elif message.body == b"b":
            message["DELAY"] = "-1"
            return False
        return True

    with Consumer("g", "t") as consumer, Consumer("others", "%DLQ%g", consumeFromWhere="CONSUME_FROM_FIRST_OFFSET") as letters:
        consumer.consume(handle)
        dead = iter(letters)
        assert {(m.body, m.reconsume_times) for m in (next(dead), next(dead))} == {(b"a", 1), (b"b", 1)}


def test_asynchronous_handlers_may_close_their_consumer(topic):
    async def main():
        consumer = aio.Consumer("g", "t")
        await consumer.consume(lambda _: consumer.close())
        await consumer.wait()

    run(main())


# ---- transactions ----


def leave_open(*bodies):
    with Producer("shop", check=lambda _: None) as producer:
        for body in bodies:
            producer.transaction(Message("t", body)).__enter__()


def test_results_of_checks(crocket_server):
    """What is not known is asked again, and then rolled back."""
    first = {b"coroutine": coroutine_function, b"generator": generator_function, b"no truth": lambda _: NoTruth(), b"raises": lambda _: 1 / 0}
    first[b"future"] = lambda _: in_a_thread(bool)
    asked_again = queue.Queue()

    def check(message):
        if message.body in first:
            return first.pop(message.body)(message)
        asked_again.put(message.body)
        return False

    bodies = set(first)
    leave_open(*bodies)
    with Producer("shop", check=check) as producer:
        assert {asked_again.get(timeout=PATIENCE_S) for _ in bodies} == bodies
        assert [producer.find_offset(one) for one in producer.queues("t")] == [0] * 4


def test_an_asynchronous_check_is_awaited(crocket_server):
    """It may use its producer, which was made outside of the loop."""
    asked = []

    async def check(message):
        await producer.send(Message("audit", message.body))
        asked.append(message.body)
        if message.body == b"second time":
            return asked.count(message.body) > 1 or 1 / 0
        return False if message.body == b"no" else coroutine_function(message)

    async def main():
        async with producer, aio.Consumer("g", "t") as consumer:
            assert [m.body for m in await consumer.poll(timeout=PATIENCE_S)] == [b"second time"]
            assert await consumer.poll(timeout=1.5) == []

    leave_open("no", "forgot await", "second time")
    producer = aio.Producer("shop", check=check)
    run(main())
    assert asked.count(b"no") == 1 and asked.count(b"forgot await") > 1


# ---- many sends with asyncio ----


def test_gather_is_linear(crocket_server):
    """The broker is stopped until all sends wait."""

    async def cost(count):
        async with aio.Producer(sendMsgTimeout=100000, backPressureForAsyncSendNum=5000) as producer:
            message = await producer.send(Message("t", "x"))
            os.kill(crocket_server._process.pid, signal.SIGSTOP)
            try:
                begun = time.process_time()
                sends = asyncio.gather(*(producer.send(message) for _ in range(count)))
                await asyncio.sleep(0)
            finally:
                os.kill(crocket_server._process.pid, signal.SIGCONT)
            assert len({sent.id for sent in await sends}) == count
            return time.process_time() - begun

    gc.disable()
    try:
        few, many = run(cost(10000)), run(cost(100000))
    finally:
        gc.enable()
    assert many < 30 * few


def test_sends_that_wait_keep_their_order_and_outlast_close(topic):
    async def main():
        async with aio.Producer(backPressureForAsyncSendNum=1) as producer:
            tasks = [asyncio.create_task(producer.send(Message("t", "x", sharding_key="k"))) for _ in range(200)]
            await asyncio.sleep(0)
            tasks.pop().cancel()
        return [sent.offset for sent in await asyncio.gather(*tasks)]

    assert run(main()) == list(range(3, 202))
    with crocket.Client() as client:
        assert client.find_offset(topic) == 202


@pytest.mark.crocket(maxMessageSize=1000)
def test_a_send_that_waits_does_not_pass_a_failed_one(topic):
    async def main():
        async with aio.Producer(backPressureForAsyncSendNum=1) as producer:
            messages = [Message("t", "x" * 2000, sharding_key="k"), Message("t", "behind", sharding_key="k"), Message("t", "other")]
            return await asyncio.gather(*map(producer.send, messages), return_exceptions=True)

    too_large, behind, other = run(main())
    assert isinstance(too_large, crocket.Error) and "must not pass" in str(behind) and other.offset == 3


@pytest.mark.crocket(maxMessageSize=1000)
def test_a_send_does_not_pass_a_failure_that_the_loop_has_not_seen(topic):
    async def main():
        async with aio.Producer() as producer:
            too_large = asyncio.create_task(producer.send(Message("t", "x" * 2000, sharding_key="k")))
            await asyncio.sleep(0)
            while not producer.stats()["producers"][0]["failed"]:  # the loop does not run meanwhile
                time.sleep(0.01)
            time.sleep(0.1)
            behind = Message("t", "behind", sharding_key="k")
            with pytest.raises(crocket.Error, match="must not pass"):
                await producer.send(behind)
            await asyncio.wait([too_large])
            assert too_large.exception() and (await producer.send(behind)).offset == 3

    run(main())


def keyed(body):
    return Message("t", body, sharding_key="k")


@pytest.mark.crocket(maxMessageSize=1000)
def test_a_key_is_stopped_until_its_failure_is_seen(topic):
    with Producer() as producer:
        too_large = producer.submit(keyed("x" * 2000))
        concurrent.futures.wait([too_large])
        behind = [producer.submit(keyed("behind")) for _ in range(3)]
        concurrent.futures.wait(behind)
        assert "must not pass" in str(behind[0].exception())
        assert producer.send(keyed("next")).offset == 3

        again = producer.submit(keyed("x" * 2000))
        concurrent.futures.wait([again])
        assert too_large.exception() and behind[1].exception()  # they belong to the earlier stop
        with pytest.raises(crocket.Error, match="must not pass"):
            producer.send(keyed("behind"))
        assert producer.send(keyed("next")).offset == 4

        concurrent.futures.wait([producer.submit(keyed("x" * 2000))])  # dropped, so nobody will look
        time.sleep(0.5)
        assert producer.submit(keyed("next")).result().offset == 5


@pytest.mark.crocket(maxMessageSize=1000)
def test_with_the_setting_a_key_is_stopped_until_a_flush(topic):
    with Producer(stopUntilFlush=True) as producer:
        assert producer.submit(keyed("x" * 2000)).exception()
        assert "must not pass" in str(producer.submit(keyed("behind")).exception())
        producer.flush()
        assert producer.send(keyed("next")).offset == 3


@pytest.mark.crocket(maxMessageSize=1000)
@pytest.mark.parametrize("first", ["x" * 2000, ""], ids=["refused by the broker", "refused by the library"])
def test_nothing_of_a_gather_passes_a_failed_send(topic, first):
    async def main():
        async with aio.Producer(backPressureForAsyncSendNum=500) as producer:
            for turn in range(5):
                results = await asyncio.gather(*(producer.send(keyed(body)) for body in [first, *"x" * 1000]), return_exceptions=True)
                assert all(isinstance(result, crocket.Error) for result in results)
                assert (await producer.send(keyed("next"))).offset == 3 + turn

    run(main())


def test_a_flush_does_not_wait_for_later_sends_that_have_no_room(topic):
    async def main():
        async def keep_sending():
            while True:
                await producer.send(Message("t", "other"))

        async with aio.Producer(backPressureForAsyncSendNum=1, sendMsgTimeout=PATIENCE_S * 1000) as producer:
            others = [asyncio.create_task(keep_sending()) for _ in range(5)]
            mine = Message("t", "mine")
            others.append(asyncio.create_task(producer.send(mine)))
            await asyncio.sleep(0)
            await producer.flush(PATIENCE_S)
            assert mine.offset >= 0
            for task in others:
                task.cancel()

    run(main())


def test_a_send_does_not_pass_a_batch(topic):
    async def main():
        async with aio.Producer() as producer:
            for turn in range(20):
                _, message = await asyncio.gather(producer.send_batch([keyed("1"), keyed("2")]), producer.send(keyed("3")))
                assert message.offset == 5 + 3 * turn

    run(main())


def test_the_future_of_a_send_is_like_any_other():
    waited, never = LightFuture(), LightFuture()
    assert set(vars(waited)) == set(vars(concurrent.futures.Future()))
    with pytest.raises(concurrent.futures.TimeoutError):
        never.result(0.01)
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        results = [pool.submit(waited.result, 60) for _ in range(2)]
        first = pool.submit(lambda: next(concurrent.futures.as_completed([never, waited], 60)))
        threading.Timer(0.1, waited.set_result, [7]).start()
        assert [result.result() for result in results] == [7, 7]
        assert first.result() is waited


def test_a_done_callback_has_room_for_the_next_send(topic):
    window, total = 100, 3000
    ends, left = queue.Queue(), iter(range(total - window))

    def done(future):
        ends.put(future.exception())
        if next(left, None) is not None:
            try:
                producer.submit(Message("t", "next")).add_done_callback(done)
            except crocket.Error as error:
                ends.put(error)

    with Producer(backPressureForAsyncSendNum=window + 1, sendMsgTimeout=PATIENCE_S * 1000) as producer:
        for future in [producer.submit(Message("t", "first")) for _ in range(window)]:
            future.add_done_callback(done)
        for _ in range(total):
            assert ends.get(timeout=PATIENCE_S) is None


def test_an_interrupted_call_does_not_keep_close_from_waiting():
    """Raises where a signal's handler can: at the entry of a function and after a call. The profiler ends with its first exception."""
    for place in range(12):
        freed, events = [], iter(range(place))
        handle = Handle("producer", 1, freed.append)

        def interrupt(_frame, event, _argument, events=events):
            if event in ("call", "c_return") and next(events, None) is None:
                raise KeyboardInterrupt

        with contextlib.suppress(KeyboardInterrupt):
            sys.setprofile(interrupt)
            handle.call(abs)
            sys.setprofile(None)
        handle.close()
        assert freed == [1]


def submit_to_a_paused_server(server, producer):
    """Returns the future of a message that stays in flight for half a second."""
    server._process.send_signal(signal.SIGSTOP)
    os.waitpid(server._process.pid, os.WUNTRACED)
    threading.Timer(0.5, server._process.send_signal, [signal.SIGCONT]).start()
    return producer.submit(Message("t", "last"))


@contextlib.contextmanager
def in_another_thread(hold):
    """hold: gets a function, which it has to call, and which returns at the end of the `with`."""
    entered, may_leave = threading.Event(), threading.Event()
    thread = threading.Thread(target=hold, args=[lambda *_: (entered.set(), may_leave.wait(PATIENCE_S))])
    thread.start()
    assert entered.wait(PATIENCE_S)
    try:
        yield
    finally:
        may_leave.set()
        thread.join()


def test_close_waits_while_another_thread_is_in_the_producer(crocket_server, topic):
    producer = Producer(sendMsgTimeout=PATIENCE_S * 1000)
    with in_another_thread(producer._producer.call):
        future = submit_to_a_paused_server(crocket_server, producer)
        producer.close()
        assert future.exception(0) is None
    assert producer._producer.is_freed


def test_a_second_close_waits_too(crocket_server, topic):
    producer = Producer(sendMsgTimeout=PATIENCE_S * 1000)
    future = submit_to_a_paused_server(crocket_server, producer)
    threading.Thread(target=producer.close, daemon=True).start()
    while producer._producer.is_open:
        time.sleep(0.001)
    with pytest.raises(crocket.Error, match="closed"):
        producer.submit(Message("t", "late"))
    producer.close()
    assert future.exception(0) is None


@pytest.mark.parametrize("closes_again", [True, False])
def test_a_producer_that_a_callback_has_closed_still_sends(crocket_server, topic, closes_again):
    producer, last = Producer(sendMsgTimeout=PATIENCE_S * 1000), queue.SimpleQueue()

    def close(_):
        future = submit_to_a_paused_server(crocket_server, producer)
        producer.close()
        last.put(future)

    submit_to_a_paused_server(crocket_server, producer).add_done_callback(close)
    future, end = last.get(timeout=PATIENCE_S), time.monotonic() + PATIENCE_S
    if closes_again:
        producer.close()
    while not (closes_again or producer._producer.is_freed):
        assert time.monotonic() < end
        time.sleep(0.01)
    assert future.exception(0) is None


def test_the_exit_waits_after_an_interrupted_close(crocket_server, topic):
    def interrupt(frame, event, _argument):
        if event == "call" and isinstance(frame.f_locals.get("self"), Handle):
            raise KeyboardInterrupt

    producer = Producer(sendMsgTimeout=PATIENCE_S * 1000)
    future = submit_to_a_paused_server(crocket_server, producer)
    with pytest.raises(KeyboardInterrupt):
        sys.setprofile(interrupt)
        producer.close()
    assert not future.done()
    crocket.base._close_all()
    assert future.exception(0) is None


@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_a_forked_child_exits_although_a_thread_held_locks(topic):
    def hold(wait):
        with consumer._consumer.lock, consumer._ended._cond, producer._producer.lock:
            wait()

    with Consumer("g", "t") as consumer, Producer() as producer, in_another_thread(hold):
        child = os.fork()
        if not child:
            try:
                signal.alarm(PATIENCE_S // 4)
                crocket.base._close_all()
                os._exit(0)
            finally:
                os._exit(1)
        assert os.waitpid(child, 0)[1] == 0


@pytest.mark.parametrize("timeout", [None, PATIENCE_S])
def test_result_leaves_the_lock_of_a_pending_future_to_its_send(crocket_server, topic, timeout):
    """Otherwise close() in a signal handler would wait forever. The profiler runs where such a handler can."""
    held = []

    def look(frame, _event, _argument):
        if future._state == "PENDING" and future._condition._is_owned():
            held.append(frame.f_code.co_name)

    with Producer(sendMsgTimeout=PATIENCE_S * 1000) as producer:
        future = submit_to_a_paused_server(crocket_server, producer)
        with pytest.raises(concurrent.futures.TimeoutError):
            future.result(0.001)
        assert not future._waiters
        sys.setprofile(look)
        try:
            future.result(timeout)
        finally:
            sys.setprofile(None)
    assert not held


def test_wait_ends_after_a_signal_that_goes_to_the_thread_of_a_handler(topic):
    def handle(message):
        if message.body == b"a":
            while sys._current_frames()[threading.main_thread().ident].f_code.co_name != "wait":
                time.sleep(0.01)
            signal.raise_signal(signal.SIGTERM)

    before, end = signal.signal(signal.SIGTERM, lambda *_: sys.exit()), time.monotonic() + PATIENCE_S
    try:
        with pytest.raises(SystemExit), Consumer("g", "t") as consumer:
            consumer.consume(handle)
            consumer.wait(PATIENCE_S)
    finally:
        signal.signal(signal.SIGTERM, before)
    assert time.monotonic() < end


def test_a_signal_handler_can_close_a_consumer_anywhere_in_wait(crocket_server):
    """The profiler runs where such a handler can."""
    for place in range(12):
        with Consumer("g") as consumer:
            events = iter(range(place))
            sys.setprofile(lambda *_, events=events, consumer=consumer: next(events, None) is None and consumer.close())
            try:
                consumer.wait(0.05)
            finally:
                sys.setprofile(None)


def test_close_ends_every_wait(crocket_server):
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        with Consumer("g") as consumer:
            waits = [pool.submit(consumer.wait, timeout) for timeout in (None, None, 2 * PATIENCE_S)]
            consumer.wait(1.2)
            assert not any(wait.done() for wait in waits)
        assert [wait.result(PATIENCE_S) for wait in waits] == [None] * 3


def test_a_message_whose_constructor_was_interrupted_ends_quietly():
    Native.__new__(Native).__del__()
