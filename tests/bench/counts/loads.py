"""Servers, and what clients do with them. A load is a function that moves a given number of messages."""

import itertools
import json
import socket
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

from harness.protocols import frames, grpc, http2, http_api, is_readable, remoting

from .turns import Machine, Process

Load = Callable[[int], None]

TOPIC = GROUP = "counts"
BROKER = "broker-a"
QUEUES = 4
WINDOW = 32  # requests in flight, or messages of a request
BODY = "x" * 1024
BORN_MS = 1735736400000  # about the time of turns.c
INVISIBLE_S = 30
CREATE_TOPIC, CREATE_GROUP = 17, 200
COMMIT_WAIT_SUBSCRIBE = 1 | 2 | 4  # flags of a pull
# One event loop on any machine, and files that are quickly made in memory.
# Without syncs, since a sync serves as many messages as happen to have arrived.
SETTINGS = dict(brokerName=BROKER, flushDiskType="ASYNC_FLUSH", eventLoops=1, mappedFileSizeCommitLog=64 << 20, maxHashSlotNum=50000, maxIndexNum=200000)


class Wrong(Exception):
    """A server has not done what the load is about."""


def expect(what: str, found: Any, wanted: Any) -> None:
    if found != wanted:
        raise Wrong(f"{what}: {found} instead of {wanted}")


def is_open(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Server:
    def __init__(self, machine: Machine, crocket: Path, name: str, counted: bool, *options: str, offset: int = 0, **settings: Any) -> None:
        self.machine, self.numbers, self.queues = machine, itertools.count(), itertools.cycle(range(QUEUES))
        keys = [word for key, value in (SETTINGS | settings).items() for word in ("--set", f"{key}={value}")]
        ports = ["--port-offset", str(offset), "--console-port", "-1", "--listen", "127.0.0.1", "--advertise", "127.0.0.1"]
        self.process = machine.start(name, [str(crocket), "server", "--data", name, *ports, *options, *keys], counted)
        self.port = 10911 + offset
        machine.until(f"the port of the {name}", lambda: is_open(self.port))
        self.connection = self.connect()

    def connect(self) -> frames.Connection:
        connection = frames.Connection(f"127.0.0.1:{self.port}")
        connection.socket = self.machine.adopt(connection.socket)
        return connection

    def create_topic_and_group(self) -> None:
        queues = dict(readQueueNums=QUEUES, writeQueueNums=QUEUES, perm=6, topicFilterType="SINGLE_TAG", attributes="+message.type=NORMAL")
        self.connection.ask(CREATE_TOPIC, dict(queues, topic=TOPIC, defaultTopic="TBW102"))
        self.connection.ask(CREATE_GROUP, {}, json.dumps(dict(groupName=GROUP)).encode())

    def message_id(self) -> str:
        return f"7F00000100002A139A55{next(self.numbers):012X}"

    def ask_together(self, requests: list[tuple[int, dict[str, Any], bytes]]) -> None:
        self.connection.socket.sendall(b"".join(self.connection.frame(*request) for request in requests))
        for _ in requests:
            self.connection.response()


# ---- Remoting, with the JSON headers of Java's clients ----


def send_request(server: Server, batch: int) -> tuple[int, dict[str, Any], bytes]:
    def properties() -> dict[str, str]:
        return dict(UNIQ_KEY=server.message_id(), WAIT="true", TAGS="tag")

    fields = dict(a=GROUP, b=TOPIC, c="TBW102", d=QUEUES, e=next(server.queues), f=0, g=BORN_MS, h=0, j=0, k=False, m=batch > 1, n=BROKER)
    body = frames.entries((BODY, properties()) for _ in range(batch)) if batch > 1 else BODY.encode()
    return remoting.SEND_BATCH if batch > 1 else remoting.SEND, dict(fields, i=frames.properties_text(properties())), body


def send(server: Server, in_flight: int = WINDOW, batch: int = 1) -> Load:
    def load(messages: int) -> None:
        for _ in range(messages // in_flight // batch):
            server.ask_together([send_request(server, batch) for _ in range(in_flight)])

    return load


def pull_fields(queue: int, offset: int) -> dict[str, Any]:
    fields = dict(consumerGroup=GROUP, topic=TOPIC, queueId=queue, queueOffset=offset, commitOffset=offset, maxMsgNums=WINDOW, bname=BROKER)
    return dict(fields, sysFlag=COMMIT_WAIT_SUBSCRIBE, suspendTimeoutMillis=15000, subVersion=0, subscription="*", expressionType="TAG")


def pull(server: Server) -> Load:
    def load(messages: int) -> None:
        for fields in itertools.islice(pulls, messages // WINDOW):
            expect("messages of a pull", len(list(frames.records(server.connection.ask(remoting.PULL, fields)[2]))), WINDOW)

    pulls = (pull_fields(queue, offset) for offset in itertools.count(0, WINDOW) for queue in range(QUEUES))
    return load


def deliver(server: Server) -> Load:
    """Each message finds a pull that waits for it."""

    def load(messages: int) -> None:
        for fields in itertools.islice(pulls, messages):
            consumer.socket.sendall(consumer.frame(remoting.PULL, fields))
            server.machine.settle()
            server.connection.ask(*send_request(server, 1))
            expect("messages of a pull", len(list(frames.records(consumer.response()[2]))), 1)

    consumer = server.connect()
    pulls = (pull_fields(queue, offset) for offset in itertools.count() for queue in range(QUEUES))
    return load


def pop(server: Server, in_flight: int = WINDOW) -> Load:
    def load(messages: int) -> None:
        for _ in range(messages // WINDOW):
            queue = dict(consumerGroup=GROUP, topic=TOPIC, queueId=next(server.queues), bname=BROKER)
            how = dict(maxMsgNums=WINDOW, invisibleTime=INVISIBLE_S * 1000, pollTime=0, initMode=0, expType="TAG", exp="*")
            _, got, body = server.connection.ask(remoting.POP, queue | how)
            offsets = [record["offset"] for record in frames.records(body)]
            expect("messages of a pop", len(offsets), WINDOW)
            handle = f"{offsets[0]} {got['popTime']} {got['invisibleTime']} {got['reviveQid']} 0 {BROKER} {queue['queueId']}"
            acks = [(remoting.ACK, dict(queue, offset=offset, extraInfo=f"{handle} {offset}"), b"") for offset in offsets]
            for first in range(0, WINDOW, in_flight):
                server.ask_together(acks[first : first + in_flight])

    return load


# ---- gRPC ----


class Channel:
    def __init__(self, server: Server) -> None:
        self.channel = http2.Channel("127.0.0.1:8081", "counts")
        self.channel.headers["x-mq-language"] = "JAVA"  # each SDK names itself, and the digest of a body depends on it
        self.channel.socket = server.machine.adopt(self.channel.socket)

    def call_together(self, method: str, requests: list[dict[int, Any]]) -> list[bytes]:
        streams = [self.channel.begin(method, request) for request in requests]
        while self.channel.open:
            self.channel.read()
        responses = [response for stream in streams for response in self.channel.responses(stream)]
        statuses = [http2.field(response, 1, 1) for response in responses if http2.field(response, 1) is not None]
        expect(f"statuses of {method}", statuses, [grpc.OK] * len(requests))
        return responses


def grpc_send(server: Server) -> Load:
    def request() -> dict[int, Any]:
        properties = {1: "tag", 3: server.message_id(), 5: 1, 6: grpc.NORMAL, 7: grpc.duration(BORN_MS), 8: "host", 13: next(server.queues)}
        return {1: {1: {2: TOPIC}, 3: properties, 4: BODY}}

    def load(messages: int) -> None:
        for _ in range(messages // WINDOW):
            channel.call_together("SendMessage", [request() for _ in range(WINDOW)])

    channel = Channel(server)
    return load


def grpc_receive(server: Server) -> Load:
    def load(messages: int) -> None:
        for _ in range(messages // WINDOW):
            queue = {1: {2: TOPIC}, 2: -1, 4: {1: BROKER}}
            request = {1: {2: GROUP}, 2: queue, 3: {1: 1, 2: "*"}, 4: WINDOW, 5: grpc.duration(INVISIBLE_S * 1000), 7: grpc.duration(5000)}
            got = [message for response in channel.call_together("ReceiveMessage", [request]) if (message := http2.field(response, 2))]
            expect("messages of a receive", len(got), WINDOW)
            entries = [{1: http2.field(message, 3, 3), 2: http2.field(message, 3, 12)} for message in got]
            channel.call_together("AckMessage", [{1: {2: GROUP}, 2: {2: TOPIC}, 3: entry} for entry in entries])

    channel = Channel(server)
    return load


# ---- HTTP ----


def http_client(server: Server) -> http_api.Json:
    """Each load has its own, as the server closes idle connections."""
    client = http_api.Json(f"127.0.0.1:{http_api.PORT}")
    client.connection.connect()
    client.connection.sock = server.machine.adopt(client.connection.sock)
    return client


def http_send(server: Server) -> Load:
    def load(messages: int) -> None:
        client = http_client(server)
        for _ in range(messages):
            client.post(TOPIC, {"body": BODY, "tag": "tag"})
        client.close()

    return load


def http_receive(server: Server) -> Load:
    def load(messages: int) -> None:
        client = http_client(server)
        for _ in range(messages // http_api.MOST):
            got = client.take(TOPIC, GROUP, max=http_api.MOST, invisible=INVISIBLE_S)
            expect("messages of a receive", len(got), http_api.MOST)
            client.acknowledge(TOPIC, GROUP, *(message["handle"] for message in got))
        client.close()

    return load


# ---- libcrocket ----


def application(machine: Machine, work: str, in_flight: int, *settings: str, in_python: bool = False) -> tuple[Process, Load]:
    def load(messages: int) -> None:
        assert process.child.stdin and process.child.stdout
        process.child.stdin.write(b"%d\n" % messages)
        machine.until(f"the client to {work}", lambda: is_readable(process.child.stdout))
        expect("output of the client", process.child.stdout.readline(), b"done\n")

    own = ["namesrvAddr=127.0.0.1:9876", "consumeFromWhere=CONSUME_FROM_FIRST_OFFSET", *settings]
    program = [sys.executable, "-B", "-S", str(machine.programs / "client.py")] if in_python else [str(machine.programs / "client")]
    process = machine.start("client", [*program, work, TOPIC, str(in_flight), *own], counted=True)
    return process, load
