"""Scenarios with the unmodified Python SDK. Prints "ok NAME" or "not ok NAME: REASON" for each.

The topics python_normal, python_fifo, python_delay and python_transaction and the groups python_in_order and python_crash (one retry) are there; CROCKET_E2E_GRPC is the server.
"""

import asyncio
import os
import socket
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from collections.abc import Callable

from rocketmq import (ClientConfiguration, ConsumeResult, Credentials, FilterExpression, Message, MessageListener, Producer, PushConsumer,
                      SimpleConsumer, TransactionChecker, TransactionResolution)
from rocketmq.grpc_protocol import FilterType
from rocketmq.v5.exception import ClientException

PATIENCE_S = 90


def configuration(address: str = os.environ["CROCKET_E2E_GRPC"]) -> ClientConfiguration:
    return ClientConfiguration(address, Credentials(), request_timeout=15)


def message(topic: str, body: str, tag: str | None = None) -> Message:
    created = Message()
    created.topic = topic
    created.body = body.encode()
    if tag:
        created.tag = tag
    return created


def expect(expected: object, actual: object) -> None:
    if expected != actual:
        raise AssertionError(f"expected {expected}, not {actual}")


def receive(topic: str, group: str, count: int, expression: FilterExpression | None = None) -> list[Message]:
    """Receives and acknowledges that many with a simple consumer."""
    consumer = SimpleConsumer(configuration(), group, {topic: expression or FilterExpression()}, await_duration=5)
    consumer.startup()
    got: list[Message] = []
    begin = time.monotonic()
    end = begin + PATIENCE_S
    while len(got) < count and time.monotonic() < end:
        try:
            messages = consumer.receive(16, 60) or []
        except ClientException as error:  # the SDK asks before the server has its settings
            if time.monotonic() > begin + 10:
                raise error
            time.sleep(0.1)
            continue
        for one in messages:
            consumer.ack(one)
            got.append(one)
    consumer.shutdown()
    return got


def bodies(messages: list[Message]) -> list[str]:
    return [one.body.decode() for one in messages]


class Collector(MessageListener):
    """Keeps what a push consumer gets, by message group, until there are enough."""

    def __init__(self, count: int) -> None:
        self.got: dict[str | None, list[str]] = {}
        self.missing = count
        self.changed = threading.Condition()

    def consume(self, message: Message) -> ConsumeResult:
        with self.changed:
            self.got.setdefault(message.message_group, []).append(message.body.decode())
            self.missing -= 1
            self.changed.notify_all()
        return ConsumeResult.SUCCESS

    def collect(self, topic: str, group: str, tag: str) -> dict[str | None, list[str]]:
        consumer = PushConsumer(configuration(), group, self, {topic: FilterExpression(tag)})
        consumer.startup()
        with self.changed:
            self.changed.wait_for(lambda: self.missing <= 0, PATIENCE_S)
        consumer.shutdown()
        return self.got


class Checker(TransactionChecker):
    def check(self, message: Message) -> int:
        return TransactionResolution.ROLLBACK if b"rolled back" in message.body else TransactionResolution.COMMIT


def normal(producer: Producer) -> None:
    sent = message("python_normal", "grün", "simple")
    sent.keys = "key"
    sent.add_property("colour", "grün")
    receipt = producer.send(sent)
    got = receive("python_normal", "python_simple", 1, FilterExpression("simple"))
    expect(["grün"], bodies(got))
    expect((receipt.message_id, "simple", {"key"}, {"colour": "grün"}), (got[0].message_id, got[0].tag, set(got[0].keys), dict(got[0].properties)))


def push(producer: Producer) -> None:
    sent = [f"message {i}" for i in range(20)]
    for body in sent:
        producer.send(message("python_normal", body, "push"))
    expect(sorted(sent), sorted(Collector(20).collect("python_normal", "python_push", "push")[None]))


def fifo(producer: Producer) -> None:
    sent = [str(i) for i in range(10)]
    for group in ("red", "green"):
        for body in sent:
            one = message("python_fifo", body)
            one.message_group = group
            producer.send(one)
    expect({"red": sent, "green": sent}, Collector(20).collect("python_fifo", "python_in_order", "*"))


def delayed_and_recalled(producer: Producer) -> None:
    for body, after in (("recalled", 20), ("delayed", 5)):
        one = message("python_delay", body)
        one.delivery_timestamp = int(time.time()) + after
        receipt = producer.send(one)
        if body == "recalled":
            producer.recall_message("python_delay", receipt.recall_handle)
    begin = time.monotonic()
    expect(["delayed"], bodies(receive("python_delay", "python_delay", 1)))
    if time.monotonic() - begin < 2:
        raise AssertionError("it came early")


def transaction(_: Producer) -> None:
    producer = Producer(configuration(), ["python_transaction"], Checker())
    producer.startup()
    for body in ("committed", "rolled back", "orphan"):
        open_one = producer.begin_transaction()
        producer.send(message("python_transaction", body), open_one)
        if body == "committed":
            open_one.commit()
        elif body == "rolled back":
            open_one.rollback()
    expect(["committed", "orphan"], sorted(bodies(receive("python_transaction", "python_transaction", 2))))
    producer.shutdown()


def begin_group(group: str, tag: str) -> None:
    """A new group begins at the end of the topic, once it has asked for messages."""
    idle = SimpleConsumer(configuration(), group, {"python_normal": FilterExpression(tag)}, await_duration=5)
    idle.startup()
    for _ in range(5):
        try:
            idle.receive(1, 60)
            break
        except ClientException:
            time.sleep(0.5)
    idle.shutdown()


def crashes(producer: Producer) -> None:
    """Each consumer that gets the message dies. After the second one it is a dead letter."""
    attempts = []
    begin_group("python_crash", "crash")
    producer.send(message("python_normal", "poison", "crash"))
    for patience in (PATIENCE_S, PATIENCE_S, 25):
        child = subprocess.Popen([sys.executable, os.path.join(os.path.dirname(__file__), "crasher.py")], stdin=subprocess.DEVNULL,
                                 stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        try:
            attempts += child.communicate(timeout=patience)[0].split()
        except subprocess.TimeoutExpired:
            child.kill()
            attempts += child.communicate()[0].split()
    expect(["1", "2"], attempts)


class Relay:
    """Stands between a client and the server, and can break its connections."""

    def __init__(self) -> None:
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        self.ends: list[socket.socket] = []
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        host, port = os.environ["CROCKET_E2E_GRPC"].rsplit(":", 1)
        while True:
            client = self.listener.accept()[0]
            server = socket.create_connection((host, int(port)))
            self.ends += [client, server]
            for pair in ((client, server), (server, client)):
                threading.Thread(target=self.copy, args=pair, daemon=True).start()

    @staticmethod
    def copy(source: socket.socket, to: socket.socket) -> None:
        try:
            while data := source.recv(65536):
                to.sendall(data)
        except OSError:
            pass
        for end in (source, to):
            end.close()

    def cut(self) -> None:
        for end in self.ends:
            try:
                end.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass


class Slow(MessageListener):
    """Works on each message for longer than a broken connection is waited for."""

    def __init__(self) -> None:
        self.begun = threading.Event()
        self.got: list[str] = []

    def consume(self, message: Message) -> ConsumeResult:
        self.got.append(message.body.decode())
        self.begun.set()
        time.sleep(30)
        return ConsumeResult.SUCCESS


def broken_connection(producer: Producer) -> None:
    """The first consumer goes on working when its connection breaks: nobody else gets its message."""
    begin_group("python_break", "break")
    relay = Relay()
    listeners = [Slow(), Slow()]
    consumers = [PushConsumer(configuration(address), "python_break", listener, {"python_normal": FilterExpression("break")})
                 for address, listener in zip((relay.address, os.environ["CROCKET_E2E_GRPC"]), listeners, strict=False)]
    consumers[0].startup()
    producer.send(message("python_normal", "once", "break"))
    if not listeners[0].begun.wait(PATIENCE_S):
        raise AssertionError("the message does not arrive")
    consumers[1].startup()
    time.sleep(6)  # what was sent in the last seconds before the break may be lost
    relay.cut()
    time.sleep(40)
    expect([["once"], []], [listener.got for listener in listeners])
    for consumer in consumers:
        consumer.shutdown()


def sql_filter(producer: Producer) -> None:
    for i in range(6):
        one = message("python_normal", str(i), "filter")
        one.add_property("size", str(i))
        producer.send(one)
    got = receive("python_normal", "python_filter", 2, FilterExpression("TAGS = 'filter' AND size > 3", FilterType.SQL))
    expect(["4", "5"], sorted(bodies(got)))


def run(name: str, scenario: Callable[[Producer], None], producer: Producer) -> bool:
    try:
        scenario(producer)
        print(f"ok {name}", flush=True)
        return True
    except Exception as error:  # whatever the SDK throws is the result
        print(f"not ok {name}: {type(error).__name__} {error}", flush=True)
        return False


def main() -> int:
    producer = Producer(configuration(), ["python_normal"])
    producer.startup()
    scenarios = {"normal message, simple consumer": normal, "push consumer": push, "FIFO": fifo, "delayed, recalled": delayed_and_recalled,
                 "transactions": transaction, "SQL filter": sql_filter, "a message that crashes its consumers": crashes, "a broken connection": broken_connection}
    # If a route arrives before the SDK has added its callback, that runs on the calling thread, and needs an event loop there.
    with ThreadPoolExecutor(len(scenarios), initializer=lambda: asyncio.set_event_loop(asyncio.new_event_loop())) as threads:
        results = list(threads.map(lambda item: run(item[0], item[1], producer), scenarios.items()))
    return 0 if all(results) else 1


if __name__ == "__main__":
    status = main()
    sys.stdout.flush()
    os._exit(status)  # the SDK leaves threads behind
