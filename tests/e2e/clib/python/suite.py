"""The package crocket. NAMESRV_ADDR is the name server; its broker recalls messages and checks transactions every second."""

import asyncio
import faulthandler
import itertools
import pickle
import threading
import time
import unittest
import uuid
from datetime import datetime, timedelta, UTC
from typing import Any
from collections.abc import Callable

import crocket
from crocket import Cause, Message, aio

PATIENCE_S = 60


def wait_for(condition: Callable[[], bool]) -> None:
    end = time.monotonic() + PATIENCE_S
    while not condition() and time.monotonic() < end:
        time.sleep(0.02)


class Cases(unittest.TestCase):
    def setUp(self) -> None:
        self.topic = "python_" + uuid.uuid4().hex[:8]
        self.group = "group_" + self.topic
        self.producer = crocket.Producer()
        self.addCleanup(self.producer.close)

    def consume(self, handler: Callable[[Message], Any], **settings: Any) -> crocket.Consumer:
        consumer = crocket.Consumer(self.group, self.topic, **settings)
        self.addCleanup(consumer.close)
        consumer.consume(handler)
        return consumer

    def poll(self, count: int, consumer: crocket.Consumer) -> list[Message]:
        return list(itertools.islice(consumer, count))

    def test_what_is_sent_comes(self) -> None:
        sent = Message(self.topic, b"\0\xff", tag="a", keys=["k1", "k2"], properties={"größe": "groß"})
        self.assertIsNone(sent.id)
        self.assertIs(sent, self.producer.send(sent))
        self.assertEqual(crocket.Status.SEND_OK, sent.status)
        with crocket.Consumer(self.group, self.topic) as consumer:
            (got,) = self.poll(1, consumer)
        self.assertEqual((sent.id, self.topic, b"\0\xff", "a", ["k1", "k2"], "groß"), (got.id, got.topic, got.body, got.tag, got.keys, got["größe"]))
        self.assertEqual((sent.queue, sent.offset, sent.offset_id, 0), (got.queue, got.offset, got.offset_id, got.reconsume_times))
        self.assertEqual("groß", got.properties["größe"])
        self.assertIsNone(got.get("absent"))
        self.assertLess(abs(datetime.now(UTC) - (got.born or datetime.min)), timedelta(minutes=1))

    def test_many_without_waiting(self) -> None:
        bodies = [str(i) for i in range(2000)]
        for future in [self.producer.submit(Message(self.topic, body)) for body in bodies]:
            self.assertIsNotNone(future.result(PATIENCE_S).id)
        got: list[str] = []
        self.consume(lambda m: got.append(m.body.decode()))
        wait_for(lambda: len(got) >= len(bodies))
        self.assertEqual(sorted(bodies), sorted(got))
        self.assertEqual(2000, self.producer.stats()["producers"][0]["sent"])

    def test_a_key_keeps_its_order(self) -> None:
        for i in range(20):
            self.producer.send(Message(self.topic, f"{i:02}", sharding_key="order-17"))
        got: list[str] = []
        self.consume(lambda m: got.append(m.body.decode()), orderly=True)
        wait_for(lambda: len(got) == 20)
        self.assertEqual([f"{i:02}" for i in range(20)], got)

    def test_a_queue_can_be_chosen(self) -> None:
        self.producer.create_topic(self.topic, 100)
        queues = self.producer.queues(self.topic)
        self.assertEqual(list(range(100)), [queue.id for queue in queues])
        self.assertEqual(queues[73], self.producer.send(Message(self.topic, "x", queue=queues[73])).queue)
        self.assertEqual(1, self.producer.find_offset(queues[73]))
        self.producer.delete_topic(self.topic)

    def test_what_fails_comes_again(self) -> None:
        got: list[int] = []

        def fail_once(m: Message) -> None:
            got.append(m.reconsume_times)
            if not m.reconsume_times:
                raise ValueError("the first time it fails")

        self.producer.send(Message(self.topic, "again"))
        with self.assertLogs("crocket", "ERROR"):
            self.consume(fail_once)
            wait_for(lambda: len(got) == 2)
        self.assertEqual([0, 1], got)

    def test_batches_and_tags(self) -> None:
        self.producer.send_batch([Message(self.topic, tag, tag=tag) for tag in "abc"])
        with crocket.Consumer(self.group) as consumer:
            consumer.subscribe(self.topic, "a || c")
            self.assertEqual([b"a", b"c"], sorted(m.body for m in self.poll(2, consumer)))

    def test_delayed_and_recalled(self) -> None:
        recalled = self.producer.send(Message(self.topic, "recalled", delay=2))
        self.producer.send(Message(self.topic, "delayed", delay=timedelta(seconds=2)))
        self.assertTrue(recalled.can_be_recalled)
        self.producer.recall(recalled)
        begin = time.monotonic()
        with crocket.Consumer(self.group, self.topic) as consumer:
            self.assertEqual([b"delayed"], [m.body for m in self.poll(1, consumer)])
            self.assertGreater(time.monotonic() - begin, 1)
            self.assertEqual([], consumer.poll(timeout=1))

    def test_transactions(self) -> None:
        checked: list[bytes] = []
        with crocket.Producer(self.group, check=lambda m: not checked.append(m.body)) as producer:
            with producer.transaction(Message(self.topic, "committed")):
                pass
            with self.assertRaises(ZeroDivisionError), producer.transaction(Message(self.topic, "rolled back")):
                raise ZeroDivisionError
            producer.transaction(Message(self.topic, "forgotten")).__enter__()
            with crocket.Consumer(self.group, self.topic) as consumer:
                self.assertEqual([b"committed", b"forgotten"], sorted(m.body for m in self.poll(2, consumer)))
        self.assertEqual([b"forgotten"], checked)
        with self.assertRaisesRegex(crocket.Error, "check=function"):
            self.producer.transaction(Message(self.topic, "x"))

    def test_requests(self) -> None:
        self.producer.create_topic(self.topic, 1)
        self.consume(lambda m: self.producer.reply(m, m.body.upper()))
        self.assertEqual(b"HELLO", self.producer.request(Message(self.topic, "hello"), PATIENCE_S).body)

    def test_errors_say_why(self) -> None:
        with self.assertRaisesRegex(crocket.Error, "has no body") as caught:
            self.producer.send(Message(self.topic, ""))
        error = pickle.loads(pickle.dumps(caught.exception))
        self.assertEqual((Cause.INVALID, False, False), (error.cause, error.is_temporary, error.is_unsure))
        self.assertEqual("Cause.INVALID", f"{error.cause}")
        with crocket.Consumer(self.group, self.topic) as consumer:
            consumer.poll(timeout=0)
            with self.assertRaisesRegex(crocket.Error, r"call assign\(\) first"):
                consumer.assign(self.producer.queues(self.topic))
        with self.assertRaisesRegex(crocket.Error, "nonsense"):
            crocket.Producer(nonsense=1)
        with self.assertRaises(ValueError):
            Message(self.topic, "x", properties={"UNIQ_KEY": "mine"})
        with self.assertRaises(ValueError):
            Message("a\0b", "x")
        closed = crocket.Producer()
        closed.close()
        with self.assertRaisesRegex(crocket.Error, "this Producer is closed"):
            closed.send(Message(self.topic, "x"))

    def test_a_loop_that_ends_gives_its_messages_back(self) -> None:
        async def begin() -> aio.Consumer:
            consumer = aio.Consumer(self.group, self.topic)
            await consumer.consume(asyncio.sleep)
            return consumer

        forgotten = asyncio.run(begin())
        self.producer.send(Message(self.topic, "x"))
        wait_for(lambda: not forgotten._sync._handles)
        with crocket.Consumer(self.group, self.topic) as consumer:
            self.assertEqual([(b"x", 0)], [(m.body, m.reconsume_times) for m in self.poll(1, consumer)])

    def test_a_program_waits_for_its_handler(self) -> None:
        got: list[bytes] = []
        self.producer.send(Message(self.topic, "x"))
        with self.assertLogs("crocket", "WARNING") as logged, crocket.Consumer(self.group, self.topic) as consumer:
            consumer.consume(lambda m: got.append(m.body))
        self.assertIn("call wait()", logged.output[0])
        consumer = self.consume(lambda m: got.append(m.body))
        consumer.wait(0.01)
        closing = threading.Timer(2, consumer.close)
        closing.start()
        consumer.wait()
        closing.join()
        self.assertEqual([b"x"], got)

    def test_a_handler_may_close_its_consumer(self) -> None:
        closed = threading.Event()

        def close(_: Message) -> None:
            consumer.close()
            closed.set()

        consumer = crocket.Consumer(self.group, self.topic)
        self.producer.send(Message(self.topic, "x"))
        consumer.consume(close)
        self.assertTrue(closed.wait(PATIENCE_S))


class Asyncio(unittest.IsolatedAsyncioTestCase):
    def setUp(self) -> None:
        self.topic = "aio_" + uuid.uuid4().hex[:8]
        self.group = "group_" + self.topic

    async def test_many_at_a_time(self) -> None:
        running, most, got = 0, 0, []

        async def handle(m: Message) -> None:
            nonlocal running, most
            running += 1
            most = max(most, running)
            await asyncio.sleep(0.01)
            running -= 1
            got.append(m.body)

        async with aio.Producer(backPressureForAsyncSendNum=50) as producer, aio.Consumer(self.group, self.topic) as consumer:
            await asyncio.gather(*(producer.send(Message(self.topic, str(i))) for i in range(200)))
            await consumer.consume(handle, at_once=20)
            await asyncio.to_thread(wait_for, lambda: len(got) >= 200)
        self.assertEqual(sorted(str(i).encode() for i in range(200)), sorted(got))
        self.assertTrue(1 < most <= 20, most)

    async def test_what_was_iterated_over_is_consumed(self) -> None:
        got = []
        async with aio.Producer() as producer:
            for body in "ab":
                await producer.send(Message(self.topic, body, sharding_key="one queue"))
        for _ in "ab":
            async with aio.Consumer(self.group, self.topic) as consumer:
                async for m in consumer:
                    got.append(m.body)
                    await consumer.commit()
                    break
        self.assertEqual([b"a", b"b"], got)

    async def test_waiting_takes_no_thread(self) -> None:
        async def read(number: int) -> bytes:
            async with aio.Consumer(f"{self.group}_{number}", f"{self.topic}_{number}") as consumer:
                async for m in consumer:
                    if m.body == b"last":
                        return m.body
            return b""

        async with aio.Producer() as producer:
            for number in range(40):
                await producer.send(Message(f"{self.topic}_{number}", "first"))
            readers = [asyncio.create_task(read(number)) for number in range(40)]
            await asyncio.sleep(1)
            # Those of the event loop's pool, which has few: the whole program shares them.
            self.assertEqual([], [thread.name for thread in threading.enumerate() if thread.name.startswith("asyncio")])
            for number in range(40):
                await producer.send(Message(f"{self.topic}_{number}", "last"))
            self.assertEqual([b"last"] * 40, await asyncio.wait_for(asyncio.gather(*readers), PATIENCE_S))

    async def test_requests_and_transactions(self) -> None:
        async with aio.Producer(self.group, check=lambda _: True) as producer, aio.Consumer(self.group, self.topic) as consumer:
            async with producer.transaction(Message(self.topic, "committed")):
                pass

            async def answer() -> None:
                async for m in consumer:
                    if m.get("CORRELATION_ID"):
                        await producer.reply(m, b"yes")

            task = asyncio.create_task(answer())
            self.assertEqual(b"yes", (await producer.request(Message(self.topic, "?"), PATIENCE_S)).body)
            task.cancel()
            with self.assertRaisesRegex(crocket.Error, "has no body"):
                await producer.send(Message(self.topic, ""))


if __name__ == "__main__":
    faulthandler.dump_traceback_later(900, exit=True)  # a hang shows its stacks; conftest.py is only for pytest
    unittest.main()
