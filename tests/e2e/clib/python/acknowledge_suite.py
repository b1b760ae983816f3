"""What acknowledges a fetched message, what does not, and why a message has failed. For pytest."""

import asyncio
import itertools
import os
import pickle
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from queue import SimpleQueue

import crocket
import pytest
from crocket import Consumer, Message, Producer, aio
from crocket.delivery import Polled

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


def saved(of):
    with Consumer("g") as consumer:
        return max(consumer.committed(of), 0)


def first_of(name, group="others"):
    with Consumer(group, name, consumeFromWhere="CONSUME_FROM_FIRST_OFFSET", pollNameServerInterval=200) as consumer:
        return consumer.poll(1, PATIENCE_S)[0]


def fetch(consumer, count):
    got, end = [], time.monotonic() + PATIENCE_S
    while len(got) < count and time.monotonic() < end:
        got += consumer.poll(count - len(got))
    assert len(got) == count
    return got


def in_thread(function, *arguments):
    """The thread has ended afterwards."""
    with ThreadPoolExecutor(1) as pool:
        return pool.submit(function, *arguments).result()


# ---- loops ----

WAYS = {
    "shared queues": {},
    "without autoCommit": {"autoCommit": False},
    "without the retry topic": {"pollRetryTopic": False},
    "popped": {"popConsumer": True, "consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET"},
    "broadcast": {"messageModel": "BROADCASTING", "consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET"},
    "assigned": {},
    "orderly": {"orderly": True},
}


@pytest.mark.parametrize("way", WAYS)
def test_a_loop_fails_and_gives_up(topic, way):
    got = []
    with Consumer("g", "t", suspendCurrentQueueTimeMillis=200, **WAYS[way]) as consumer:
        if way == "assigned":
            consumer.assign([topic])
        for message in consumer:
            got.append((message.topic, message.body, message.reconsume_times))
            if got[-1] == ("t", b"a", 0):
                consumer.retry(message, 1)
            elif message.body == b"b":
                consumer.give_up(message)
            if len(got) == 4:
                break
        assert first_of("%DLQ%g").body == b"b"
        consumer.commit()
    first, again, *rest = [("t", b"a", 0), ("t", b"a", 1), ("t", b"b", 0), ("t", b"c", 0)]
    assert got == [first, again, *rest] if way == "orderly" else sorted(got) == [first, again, *rest]
    if way in ("shared queues", "without the retry topic", "assigned", "orderly"):
        assert saved(topic) == 3


def test_a_polled_message_fails_and_comes_to_the_next_member(topic):
    with Consumer("g", "t") as consumer:
        a, b, c = consumer.poll(timeout=PATIENCE_S)
        consumer.retry(b)
        with pytest.raises(crocket.Error, match="already"):
            consumer.give_up(b)
        with pytest.raises(ValueError, match="not received"):
            consumer.retry(Message("t", "a"))
        consumer.poll(timeout=0)
        with pytest.raises(crocket.Error, match="already"):
            consumer.retry(a)
    assert saved(topic) == 3
    again = first_of("t", "g")
    assert (again.body, again.reconsume_times) == (b"b", 1)


def test_a_failed_message_that_is_still_here_is_not_confirmed(topic):
    with Consumer("g", "t", suspendCurrentQueueTimeMillis=30000) as consumer:
        consumer.assign([topic])
        consumer.retry(consumer.poll(timeout=PATIENCE_S)[1])
        consumer.commit()
    assert saved(topic) == 1


def test_asking_for_the_next_message_acknowledges(topic):
    with suppress(ZeroDivisionError), Consumer("g", "t") as consumer:
        for message in consumer:
            if message.body == b"c":
                raise ZeroDivisionError
    assert saved(topic) == 2


def by_break(consumer):
    for _ in consumer:
        with suppress(ZeroDivisionError):
            break


def by_return(consumer):
    for message in consumer:
        return message
    return None


def by_slice(consumer):
    for _ in itertools.islice(consumer, 1):
        pass


def by_break_from_a_generator(consumer):
    for _ in (message for message in consumer):
        break


def by_break_from_a_named_iterator(consumer):
    messages = iter(consumer)
    for _ in messages:
        break
    messages = None


def by_raise(consumer):
    for _ in consumer:
        raise ValueError


def by_failed_call(consumer):
    with suppress(ValueError):
        for _, message in enumerate(consumer):
            int(message.body)


def by_failure_in_a_with(consumer):
    for message in consumer:
        with threading.Lock():
            {}[message.body]


def by_failed_inner_loop(consumer):
    for message in consumer:
        for _ in map(int, [message.body]):
            pass


def by_failed_del(consumer):
    for message in consumer:
        del {}[message.body]


ORDERLY_ENDS = [by_break, by_return, by_slice, by_break_from_a_generator, by_break_from_a_named_iterator]


def test_the_end_of_a_loop_acknowledges_nothing(topic):
    for leave in [*ORDERLY_ENDS, by_raise, by_failed_call, by_failure_in_a_with, by_failed_inner_loop, by_failed_del]:
        with Consumer("g", "t") as consumer, suppress(ValueError, KeyError):
            leave(consumer)
        assert saved(topic) == 0, leave


@pytest.mark.parametrize("leave", ORDERLY_ENDS)
def test_commit_covers_the_loops_of_its_caller_and_of_ended_threads(topic, leave):
    with Consumer("g", "t", pollRetryTopic=False) as consumer:
        leave(consumer)
        consumer.commit()
        assert saved(topic) == 1
        in_thread(leave, consumer)
        consumer.commit()
        assert saved(topic) == 2


def test_a_new_loop_gets_the_message_that_the_last_one_has_left(topic, caplog):
    with Consumer("g", "t") as consumer:
        with suppress(ValueError):
            by_raise(consumer)
        assert [message.body for message in itertools.islice(consumer, 3)] == [b"b", b"c", b"a"]
    assert "call ack(message)" in caplog.text


def test_any_thread_may_ask_an_iterator(topic):
    with Consumer("g", "t") as consumer:
        messages = iter(consumer)
        assert [in_thread(next, messages).body for _ in range(3)] == [b"a", b"b", b"c"]
    assert saved(topic) == 2


def test_the_same_with_asyncio(topic):
    async def main():
        async def take():
            async for _ in consumer:
                break

        async with aio.Consumer("g", "t", pollRetryTopic=False) as consumer:
            await asyncio.create_task(take())
            await consumer.commit()
            async for message in consumer:
                consumer.ack(message)
                break
            await take()

    run(main())
    assert saved(topic) == 2


@pytest.mark.parametrize("value", [False, "False"])
def test_without_autocommit_only_commit_confirms(topic, value):
    with Consumer("g", "t", autoCommit=value) as consumer:
        for message in consumer:
            if message.body == b"a":
                consumer.commit()
            elif message.body == b"c":
                break
    assert saved(topic) == 1


@pytest.mark.filterwarnings("ignore::pytest.PytestUnhandledThreadExceptionWarning")
def test_the_message_of_a_thread_that_died_is_not_confirmed(topic):
    with Consumer("g", "t") as consumer:
        thread = threading.Thread(target=lambda: [1 / 0 for _ in consumer])
        thread.start()
        thread.join()
    assert saved(topic) == 0


def test_a_loop_does_not_confirm_the_message_of_another(topic):
    """The other one dies in the end, and its message comes again."""
    has_one, may_fail = threading.Event(), threading.Event()

    def work():
        with suppress(ZeroDivisionError):
            for _ in consumer:
                has_one.set()
                may_fail.wait(PATIENCE_S)
                raise ZeroDivisionError

    with Consumer("g", "t") as consumer:
        threading.Thread(target=work).start()
        has_one.wait(PATIENCE_S)
        messages = iter(consumer)
        assert [next(messages).body, next(messages).body] == [b"b", b"c"]
        consumer.commit()
        assert saved(topic) == 0
        may_fail.set()
        assert next(messages).body == b"a"


def test_closing_ends_a_loop_and_confirms_nothing(topic):
    consumer = Consumer("g", "t")
    assert [consumer.close() for _ in consumer] == [None]
    assert saved(topic) == 0


@pytest.mark.parametrize("end", ["cancelled", "raises", "still at work"])
def test_the_message_of_a_task_that_has_not_finished_is_not_confirmed(topic, end):
    async def main():
        has_b = asyncio.Event()

        async def work():
            async for message in consumer:
                if message.body == b"b":
                    has_b.set()
                    await asyncio.sleep(1 / 0 if end == "raises" else PATIENCE_S)

        async with aio.Consumer("g", "t") as consumer:
            task = asyncio.create_task(work())
            await has_b.wait()
            if end == "cancelled":
                task.cancel()
                await asyncio.wait([task])
            assert [m.body for m in await consumer.poll(1, PATIENCE_S)] == [b"c"] if end == "still at work" else task.done()

    run(main())
    assert saved(topic) == 1


def test_a_message_whose_loop_has_timed_out_comes_again(topic):
    async def main():
        async with aio.Consumer("g", "t") as consumer:
            with suppress(TimeoutError):
                async with asyncio.timeout(None) as limit:
                    async for _ in consumer:
                        limit.reschedule(0)
                        await asyncio.sleep(PATIENCE_S)
            messages = consumer.__aiter__()
            return [(await asyncio.wait_for(messages.__anext__(), PATIENCE_S)).body for _ in range(3)]

    assert run(main()) == [b"b", b"c", b"a"]


def test_commit_leaves_out_what_a_task_has_fetched_for_another(topic):
    async def main():
        async with aio.Consumer("g", "t") as consumer:
            messages = (message async for message in consumer)
            assert (await asyncio.ensure_future(messages.__anext__())).body == b"a"
            await asyncio.create_task(consumer.commit())

    run(main())
    assert saved(topic) == 0


def test_offsets_with_asyncio(topic):
    async def main():
        async with aio.Consumer("g", autoCommit=False) as consumer:
            consumer.assign(await consumer.queues("t", for_reading=True))
            assert consumer.assignment() == [topic]
            assert len(await consumer.poll(2, PATIENCE_S)) == 2
            await consumer.commit()
            assert await consumer.committed(topic) == 2
            consumer.pause()
            await consumer.seek(topic, consumer.BEGIN)
            assert await consumer.poll(timeout=0.2) == []
            consumer.resume()
            async for message in consumer:
                consumer.give_up(message)
                break
            assert (await asyncio.to_thread(first_of, "%DLQ%g")).body == b"a"

    run(main())


# ---- polled lists ----


def test_only_the_same_threads_poll_acknowledges_a_list(topic):
    with Consumer("g", "t") as consumer, ThreadPoolExecutor(1) as other:
        assert other.submit(consumer.poll, 1, PATIENCE_S).result()[0].body == b"a"
        assert [message.body for message in fetch(consumer, 2)] == [b"b", b"c"]
        consumer.poll(timeout=0)
    assert saved(topic) == 0
    with Consumer("g", "t") as consumer:
        assert len(pickle.loads(pickle.dumps(consumer.poll(2, PATIENCE_S)))) == 2
        consumer.poll(timeout=0)
    assert saved(topic) == 2


def test_commit_covers_the_lists_of_all_threads(topic):
    with Consumer("g", "t") as consumer, ThreadPoolExecutor(1) as other:
        other.submit(consumer.poll, 1, PATIENCE_S).result()
        in_thread(consumer.poll, 1, PATIENCE_S)
        consumer.poll(1, PATIENCE_S)
        consumer.commit()
        assert saved(topic) == 3


def test_the_list_of_a_thread_that_has_ended_comes_again(topic):
    with Consumer("g", "t") as consumer:
        in_thread(consumer.poll, 1, PATIENCE_S)
        assert [message.body for message in fetch(consumer, 3)] == [b"b", b"c", b"a"]


def test_an_interrupted_list_is_not_acknowledged_by_the_end_of_the_with(topic):
    with Consumer("g", "t") as consumer, suppress(KeyboardInterrupt):
        for _ in consumer.poll(timeout=PATIENCE_S):
            raise KeyboardInterrupt
    assert saved(topic) == 0


@pytest.mark.parametrize("orderly", [False, True])
@pytest.mark.parametrize("settings", [{}, {"autoCommit": False}, {"explicitAck": True}])
@pytest.mark.parametrize("ask", [lambda consumer: consumer.poll(timeout=PATIENCE_S), lambda consumer: next(iter(consumer))])
def test_an_interrupted_wait_takes_no_messages(topic, monkeypatch, ask, settings, orderly):
    """A signal's handler runs only when the library returns, which it does with the next messages."""

    def interrupted(function, *arguments):
        if function(*arguments):
            raise KeyboardInterrupt
        return 0

    with Consumer("g", "t", orderly=orderly, **settings) as consumer:
        with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
            for name in ("crocket_poll", "crocket_take_many"):
                patch.setattr(crocket.library.lib, name, partial(interrupted, getattr(crocket.library.lib, name)))
            ask(consumer)
        consumer.commit()
        assert saved(topic) == 0
        for body in (b"a", b"b", b"c"):
            [message] = fetch(consumer, 1)
            assert (message.body, message.reconsume_times) == (body, 0)
            if "explicitAck" in settings:
                consumer.ack(message)
        consumer.commit()
        assert saved(topic) == 3


def test_the_rest_of_an_interrupted_list_comes_again_and_has_not_failed(topic):
    with Consumer("g", "t") as consumer:
        with suppress(KeyError):
            for message in consumer.poll(timeout=PATIENCE_S):
                {b"a": 1}[message.body]
        assert sorted((message.body, message.reconsume_times) for message in fetch(consumer, 2)) == [(b"b", 1), (b"c", 0)]
        consumer.commit()
        assert saved(topic) == 3


def test_a_poll_belongs_to_the_task_that_has_called_it(topic):
    async def main():
        async def other():
            await consumer.poll(timeout=0)

        async with aio.Consumer("g", "t") as consumer:
            await asyncio.shield(consumer.poll(1, PATIENCE_S))
            await asyncio.wait_for(consumer.poll(1, PATIENCE_S), PATIENCE_S)
            await asyncio.create_task(other())

    run(main())
    assert saved(topic) == 1


def test_commit_leaves_out_the_list_of_a_cancelled_task(topic):
    async def main():
        async def work():
            await consumer.poll(timeout=PATIENCE_S)
            asyncio.current_task().cancel()
            await asyncio.sleep(0)

        async with aio.Consumer("g", "t", pollRetryTopic=False) as consumer:
            await asyncio.wait([asyncio.create_task(work())])
            await consumer.commit()

    run(main())
    assert saved(topic) == 0


# ---- warnings ----


def warnings(caplog):
    """Returns the first words of those that name both remedies."""
    return [" ".join(text.split()[:3]) for text in caplog.messages if "commit()" in text and "explicitAck" in text]


@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.parametrize("end", ["nothing", "commit", "ack", "poll"])
def test_close_warns_only_of_what_the_program_has_got(topic, caplog, end, is_async):
    async def done(result):
        return await result if is_async else result

    async def main():
        consumer = (aio.Consumer if is_async else Consumer)("g", "t")
        for message in await done(consumer.poll(1, PATIENCE_S)):  # the library has fetched the others ahead
            if end == "ack":
                consumer.ack(message)
        if end in ("commit", "poll"):
            await done(consumer.commit() if end == "commit" else consumer.poll(0, 0))
        await done(consumer.close())
        await done(consumer.close())

    run(main())
    assert warnings(caplog) == ["fetched messages come"] * (end == "nothing")
    assert saved(topic) == (end != "nothing")


@pytest.mark.parametrize("look_ahead", [iter, lambda batch: next(one for one in batch if one == 8)])
def test_another_loop_over_a_list_hides_no_unread_message(look_ahead):
    batch = Polled(list(range(10)))
    for one in batch:
        look_ahead(batch)
        if one == 2:
            break
    assert batch.rest() == list(range(2, 10))


def test_a_half_read_list_is_warned_of_once(topic, caplog):
    with Consumer("g", "t") as consumer:
        for _ in range(2):
            list(zip([1], consumer.poll(1, PATIENCE_S), strict=False))
        consumer.poll(0, 0)
    assert warnings(caplog) == ["messages come again,"]


@pytest.mark.parametrize("reader", ["its poller", "another thread"])
def test_a_queue_that_waits_for_another_thread_is_warned_of_once(topic, caplog, reader):
    with Consumer("g", "t", orderly=True) as consumer, ThreadPoolExecutor(1) as other:
        batch = other.submit(consumer.poll, 1, PATIENCE_S).result()
        loop = iter(batch)
        other.submit(next, loop).result()
        assert consumer.poll(timeout=2.1) == [] and not warnings(caplog)  # slow work is no mistake
        if reader == "its poller":
            other.submit(list, loop).result()
            consumer.poll(timeout=2.1)
        else:
            list(loop)
        assert consumer.poll(timeout=0) == consumer.poll(timeout=0) == []
        consumer.commit()
    assert warnings(caplog) == ["an ordered queue"]


# ---- explicitAck ----


def test_only_ack_acknowledges_in_any_order(topic):
    with Consumer("g", "t", explicitAck=True) as consumer:
        a, b, c = itertools.islice(consumer, 3)
        for message, offset in (c, 0), (c, 0), (a, 1), (b, 3):
            in_thread(consumer.ack, message)
            assert consumer.poll(timeout=0) == []
            consumer.commit()
            assert saved(topic) == offset
        with pytest.raises(crocket.Error, match="already"):
            consumer.retry(a)


def test_only_ack_acknowledges_popped_messages(topic):
    settings = {"explicitAck": True, **WAYS["popped"]}
    with Consumer("g", "t", **settings) as consumer:
        a, _, c = fetch(consumer, 3)
        consumer.ack(c)
        consumer.ack(a)
        consumer.commit()
    with Consumer("g", "t", **settings) as consumer:
        assert [message.body for message in fetch(consumer, 1) + consumer.poll()] == [b"b"]


def test_ack_is_refused_where_only_commit_acknowledges(topic):
    with Consumer("g", "t", autoCommit=False) as consumer, pytest.raises(crocket.Error, match="explicitAck"):
        consumer.ack(consumer.poll(1, PATIENCE_S)[0])


def test_a_handler_that_returns_has_not_acknowledged(topic):
    kept, all_begun, closing = {}, threading.Barrier(4), threading.Event()

    def handle(message):
        kept[message.body] = message
        all_begun.wait(PATIENCE_S)
        if message.body == b"b":
            closing.wait(PATIENCE_S)
            while consumer._consumer.is_open:
                time.sleep(0.01)
            consumer.ack(message)

    with Consumer("g", "t", explicitAck=True) as consumer:
        consumer.consume(handle)
        all_begun.wait(PATIENCE_S)
        consumer.ack(kept[b"a"])
        closing.set()
    assert saved(topic) == 2


def test_the_same_with_tasks(topic):
    async def main():
        got = asyncio.Queue()
        async with aio.Consumer("g", "t", explicitAck=True) as consumer:
            await consumer.consume(got.put)
            kept = {message.body: message for message in [await got.get() for _ in range(3)]}
            consumer.ack(kept[b"c"])
            await asyncio.to_thread(consumer.ack, kept[b"a"])

    run(main())
    assert saved(topic) == 1


@pytest.mark.parametrize("way", ["shared queues", "orderly"])
def test_a_queue_moves_with_what_is_not_acknowledged(crocket_server, way):
    """An ordered queue waits for the result. In the end, late acknowledgements have skipped nothing."""
    with Producer() as producer:
        producer.create_topic("t", 2)
        queues = producer.queues("t")
        for queue, body in itertools.product(queues, "ab"):
            producer.send(Message("t", body, queue=queue))
    settings = {"explicitAck": True, **WAYS[way]}
    with Consumer("g", "t", **settings) as first, Consumer("g", "t", **settings) as second:
        held = fetch(first, 2 if way == "orderly" else 4)
        end = time.monotonic() + PATIENCE_S
        second.poll(0, 0)
        while len(first.assignment()) > 1 and time.monotonic() < end:
            time.sleep(0.02)
        (moved,) = set(queues) - set(first.assignment())
        if way == "orderly":
            assert second.poll() == []
            for message in held:
                first.ack(message)
            assert [(message.queue, message.body) for message in fetch(second, 1)] == [(moved, b"b")]
        else:
            assert [(message.queue, message.body) for message in fetch(second, 2)] == [(moved, b"a"), (moved, b"b")]
            for message in held:
                first.ack(message)
    assert saved(moved) == (way == "orderly")


def test_commit_succeeds_while_other_threads_acknowledge(crocket_server):
    with Producer() as producer:
        producer.create_topic("t", 1)
        for _ in range(10):
            producer.send_batch([Message("t", "x") for _ in range(500)])
    with Consumer("g", "t", explicitAck=True) as consumer, ThreadPoolExecutor(1) as pool:
        work = pool.submit(lambda: [consumer.ack(message) for message in itertools.islice(consumer, 5000)])
        while not work.done():
            consumer.commit()
        work.result()


# ---- order ----


@pytest.mark.parametrize("is_explicit", [False, True])
def test_retry_keeps_the_order_of_polled_messages(topic, is_explicit):
    handled, end = [], time.monotonic() + PATIENCE_S
    with Consumer("g", "t", orderly=True, explicitAck=is_explicit, suspendCurrentQueueTimeMillis=10) as consumer:
        while len(handled) < 3 and time.monotonic() < end:
            for message in consumer.poll():
                if message.body != b"c" and message.reconsume_times < 2:
                    consumer.retry(message)
                else:
                    handled.append(message.body)
                    consumer.ack(message)
    assert handled == [b"a", b"b", b"c"] and saved(topic) == 3


def test_retry_is_refused_where_it_would_break_the_order(topic):
    with Consumer("g", "t", orderly=True, autoCommit=False, suspendCurrentQueueTimeMillis=10) as consumer:
        a, b = fetch(consumer, 2)
        with pytest.raises(crocket.Error, match="in order"):
            consumer.retry(a)
        consumer.retry(b)
        assert [message.body for message in fetch(consumer, 2)] == [b"b", b"c"]


# ---- reasons ----

REASON = "__FAILURE_REASON"


@pytest.mark.parametrize("way", ["shared queues", "popped", "orderly", "assigned"])
def test_a_reason_is_kept_with_retries_and_dead_letters(topic, way):
    with Consumer("g", "t", suspendCurrentQueueTimeMillis=10, **WAYS[way]) as consumer:
        if way == "assigned":
            consumer.assign([topic])
        for message in consumer:
            if message.body == b"a" and message.reconsume_times == 0:
                consumer.retry(message, 1, reason=KeyError("card"))
            elif message.body == b"a":
                assert message.get(REASON) == ("KeyError: 'card'" if way in ("shared queues", "popped") else None)
                consumer.give_up(message, reason="no\0card\n\ud800" + "\u00e9" * 5000)
                break
        reason = first_of("%DLQ%g")[REASON]
    assert reason.startswith("no card ?\u00e9") and reason.endswith("...") and len(reason.encode()) <= 512


@pytest.mark.parametrize("way", ["shared queues", "popped", "orderly"])
@pytest.mark.parametrize("is_async", [False, True])
def test_the_exception_of_a_handler_is_the_reason(topic, way, is_async):
    def handle(message):
        if message.body == b"b":
            raise OSError("connection lost")

    async def main():
        async with aio.Consumer("g", "t", maxReconsumeTimes=0, **WAYS[way]) as consumer:
            await consumer.consume(handle)
            return await asyncio.to_thread(first_of, "%DLQ%g")

    if is_async:
        letter = run(main())
    else:
        with Consumer("g", "t", maxReconsumeTimes=0, **WAYS[way]) as consumer:
            consumer.consume(handle)
            letter = first_of("%DLQ%g")
    assert (letter.body, letter[REASON]) == (b"b", "OSError: connection lost")


def test_the_retries_of_the_group_hold_for_an_ordered_consumer(crocket_server):
    subprocess.run([os.environ["CROCKET"], *"create group ledger --retries 1 --retry-delays 50ms".split()], check=True)
    with Producer() as producer:
        for body in "bad", "good":
            producer.send(Message("accounts", body, sharding_key="one"))
    bodies = []
    with Consumer("ledger", "accounts", orderly=True) as consumer:
        for message in consumer:
            bodies.append(message.body)
            if len(bodies) == 3:
                break
            consumer.retry(message)
    assert bodies == [b"bad", b"bad", b"good"]


# ---- the threads of handlers ----


def test_handlers_that_block_use_all_threads(topic):
    together, threads = threading.Barrier(8), SimpleQueue()

    def handle(message):
        if message.body == b"blocks":
            together.wait(PATIENCE_S)
            threads.put(threading.get_ident())

    with Producer() as producer:
        for body in (["quick"] * 20 + ["blocks"]) * 24:
            producer.submit(Message("t", body))
    with Consumer("g", "t", consumeThreadMax=8) as consumer:
        consumer.consume(handle)
        assert len({threads.get(timeout=PATIENCE_S) for _ in range(24)}) == 8
