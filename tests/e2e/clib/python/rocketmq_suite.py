"""The unmodified package rocketmq-client-python 2.0.0 on our librocketmq.so. NAMESRV is the name server."""

import faulthandler
import http.server
import os
import threading
import time
import unittest
import uuid
from collections.abc import Callable

from rocketmq.client import ConsumeStatus, Message, Producer, PushConsumer, ReceivedMessage, TransactionMQProducer, TransactionStatus
from rocketmq.exceptions import ProducerSendSyncFailed, PushConsumerStartFailed

NAMESRV = os.environ["NAMESRV"]
PATIENCE_S = 60


def message(topic: str, body: str, keys: str = "a-key", tags: str = "a-tag") -> Message:
    made = Message(topic)
    made.set_keys(keys)
    made.set_tags(tags)
    made.set_property("colour", "green")
    made.set_body(body)
    return made


def wait_for(condition: Callable[[], bool]) -> None:
    end = time.monotonic() + PATIENCE_S
    while not condition() and time.monotonic() < end:
        time.sleep(0.02)


class Cases(unittest.TestCase):
    def setUp(self) -> None:
        self.topic = "older_" + uuid.uuid4().hex[:8]
        self.producer = Producer("older_producers", timeout=5000, compress_level=5, max_message_size=1 << 20)
        self.producer.set_name_server_address(NAMESRV)
        self.producer.start()
        self.addCleanup(self.producer.shutdown)

    def consume(self, handler: Callable[[ReceivedMessage], object], expression: str = "*", orderly: bool = False) -> None:
        consumer = PushConsumer("group_" + self.topic, orderly)
        consumer.set_name_server_address(NAMESRV)
        consumer.set_thread_count(4)
        consumer.subscribe(self.topic, handler, expression)
        consumer.start()
        self.addCleanup(consumer.shutdown)

    def test_what_is_sent_comes(self) -> None:
        sent = self.producer.send_sync(message(self.topic, "grün"))
        got: list[tuple[object, ...]] = []

        def note(m: ReceivedMessage) -> ConsumeStatus:
            got.append((m.topic, m.id, m.body, m.keys, m.tags, m["colour"], m["absent"], m.queue_offset, m.reconsume_times, m.delay_time_level,
                        m.commit_log_offset >= 0, m.store_size > 100, 0 <= time.time() * 1000 - m.born_timestamp < 60000, m.queue_id < 16))
            return ConsumeStatus.CONSUME_SUCCESS

        self.consume(note)
        wait_for(lambda: bool(got))
        self.assertEqual([(self.topic, sent.msg_id, "grün".encode(), b"a-key", b"a-tag", b"green", b"", sent.offset, 0, 0, True, True, True, True)],
                         got)

    def test_one_way(self) -> None:
        got: list[bytes] = []
        self.producer.send_sync(message(self.topic, "first"))
        self.producer.send_oneway(message(self.topic, "one-way"))
        self.consume(lambda m: got.append(m.body) or ConsumeStatus.CONSUME_SUCCESS)
        wait_for(lambda: len(got) == 2)
        self.assertEqual([b"first", b"one-way"], sorted(got))

    def test_a_key_keeps_its_order(self) -> None:
        got: list[tuple[int, bytes]] = []
        for i in range(20):
            self.producer.send_orderly_with_sharding_key(message(self.topic, f"{i:02}"), "order-17")
        self.consume(lambda m: got.append((m.queue_id, m.body)) or ConsumeStatus.CONSUME_SUCCESS, orderly=True)
        wait_for(lambda: len(got) == 20)
        self.assertEqual([f"{i:02}".encode() for i in range(20)], [body for _, body in got])
        self.assertEqual(1, len({queue for queue, _ in got}))

    def test_tags_choose(self) -> None:
        got: list[bytes] = []
        for tag in "abc":
            self.producer.send_sync(message(self.topic, tag, tags=tag))
        self.consume(lambda m: got.append(m.body) or ConsumeStatus.CONSUME_SUCCESS, "a || c")
        wait_for(lambda: len(got) == 2)
        self.assertEqual([b"a", b"c"], sorted(got))

    def test_what_fails_comes_again(self) -> None:
        got: list[int] = []
        self.producer.send_sync(message(self.topic, "again"))

        def fail_once(m: ReceivedMessage) -> ConsumeStatus:
            got.append(m.reconsume_times)
            return ConsumeStatus.CONSUME_SUCCESS if m.reconsume_times else ConsumeStatus.RECONSUME_LATER

        self.consume(fail_once)
        wait_for(lambda: len(got) == 2)
        self.assertEqual([0, 1], got)

    def test_transactions(self) -> None:
        got: list[bytes] = []
        checked: list[bytes] = []
        producer = TransactionMQProducer("group_" + self.topic, lambda m: checked.append(m.body) or TransactionStatus.COMMIT)
        producer.set_name_server_address(NAMESRV)
        producer.start()
        self.addCleanup(producer.shutdown)
        ends = {"commit": TransactionStatus.COMMIT, "rollback": TransactionStatus.ROLLBACK, "unknown": TransactionStatus.UNKNOWN}
        for body, end in ends.items():
            producer.send_message_in_transaction(message(self.topic, body), lambda m, _, end=end: end)
        self.consume(lambda m: got.append(m.body) or ConsumeStatus.CONSUME_SUCCESS)
        wait_for(lambda: len(got) == 2)
        self.assertEqual([b"commit", b"unknown"], sorted(got))
        self.assertEqual([b"unknown"], checked)

    def test_errors_say_why(self) -> None:
        with self.assertRaisesRegex(PushConsumerStartFailed, "has no topic: call Subscribe first"):
            PushConsumer("nothing").start()
        with self.assertRaisesRegex(ProducerSendSyncFailed, "is not started: call StartProducer first"):
            Producer("too_early").send_sync(message(self.topic, "x"))
        with self.assertRaisesRegex(ProducerSendSyncFailed, "has no body"):
            self.producer.send_sync(message(self.topic, ""))

    def test_an_address_server_knows_the_name_server(self) -> None:
        class Answer(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                self.send_response(200 if self.path == "/rocketmq/nsaddr" else 404)
                self.end_headers()
                self.wfile.write(NAMESRV.encode())

            def log_message(self, *_: object) -> None:
                pass

        server = http.server.HTTPServer(("127.0.0.1", 0), Answer)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        producer = Producer("by_domain")
        producer.set_name_server_domain(f"http://127.0.0.1:{server.server_port}/rocketmq/nsaddr")
        producer.start()
        self.addCleanup(producer.shutdown)
        self.assertEqual(0, producer.send_sync(message(self.topic, "found")).status)


if __name__ == "__main__":
    faulthandler.dump_traceback_later(900, exit=True)  # a hang shows its stacks; conftest.py is only for pytest
    unittest.main()
