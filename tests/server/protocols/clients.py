"""A client for each protocol, with the same methods. Each uses one topic and the group of the same name.

A client keeps to the server with which it has begun, as one with an old route does, and repeats no request.
"""

import base64
import contextlib
import json
import struct
import time
import uuid
from typing import NamedTuple

from harness.protocols import frames, grpc, http2, http_api, now_ms
from harness.protocols.grpc import duration
from harness.protocols.http2 import field
from harness.protocols.remoting import COMMITS, HALF, PROPERTIES
from harness.users import secret_of
from server.tenants.clients import PATIENCE_S, digest

from . import codes

CLIENT_HOST = "127.0.0.77"  # servers connect from 127.0.0.1
INVISIBLE_MS, LITE_TOPIC = 600000, "session"
BALLAST = "ballast"  # topic for messages that only make load


class Keys(NamedTuple):
    user: str  # empty: requests are not signed
    secret_of: str


SHOP, GUEST, ADMIN = (Keys(name, name) for name in ("shop", "guest", "admin"))


class Response(NamedTuple):
    request: codes.Request
    broker: str  # to which it was sent
    code: int
    text: str


class Refused(Exception):
    """The last of a client's responses is an error."""


class Connection(frames.Connection):
    def __init__(self, address, keys, source):
        super().__init__(address, PATIENCE_S, source=source)
        self.keys = keys

    def frame(self, code, fields, body=b""):
        fields = {name: frames.field_text(value) for name, value in fields.items()}
        if self.keys.user:
            fields["AccessKey"] = self.keys.user
            signed = "".join(fields[name] for name in sorted(fields)).encode() + body
            fields["Signature"] = base64.b64encode(digest(self.keys.secret_of, signed)).decode()
        return super().frame(code, fields, body)


class Channel(http2.Channel):
    """Collects what it writes: a server pauses a client above its quota after each read, also within a call."""

    unsent = None

    def write(self, kind, flags, stream, data):
        if self.unsent is None:
            return super().write(kind, flags, stream, data)
        return self.unsent.append(len(data).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + data)

    def begin_all(self, calls):
        self.unsent = []
        streams = [self.begin(*call) for call in calls]
        data, self.unsent = b"".join(self.unsent), None
        return streams, data


class Client:
    def __init__(self, cluster, topic, proxied):
        self.cluster, self.topic, self.proxied, self.keys = cluster, topic, proxied, SHOP
        self.broker, self.responses, self.connections = "first", [], {}
        self.burst = 0  # so many sends go before each request, in the same write
        self.burst_responses = []

    def close(self):
        while self.connections:
            connection = self.connections.popitem()[1]
            getattr(connection, "socket", connection).close()

    def server(self, broker):
        return self.cluster.servers["proxy" if self.proxied else broker]

    def write(self, connection, data, wait_for_proxy):
        """A proxy forwards no faster than a broker stores, so the broker is suspended until it has got all of a burst."""
        gathers = self.burst and self.proxied
        with self.cluster.servers["first"].suspended() if gathers else contextlib.nullcontext():
            connection.socket.sendall(data)
            if gathers:
                wait_for_proxy()

    def is_ok(self, response):
        return response.code == self.code_of(codes.OK)

    def note(self, responses):
        *self.burst_responses, last = responses
        self.responses.append(last)
        if not self.is_ok(last):
            raise Refused(last)


class Remoting(Client):
    name = "remoting"

    @staticmethod
    def code_of(cause):
        return cause.remoting

    def ask(self, request, fields, body=b"", broker=None):
        broker = broker or self.broker
        server, name = self.server(broker), dict(bname=self.cluster.servers[broker].broker_name)
        if server not in self.connections:
            self.connections[server] = Connection(server.remoting, self.keys, CLIENT_HOST)
        connection, answers = self.connections[server], {}
        connection.keys = self.keys

        def receive(number):
            while number not in answers:
                head, data = connection.receive()
                if head["flag"] & frames.RESPONSE:
                    answers[head["opaque"]] = head, data
            return answers[number]

        def wait_for_proxy():
            connection.socket.sendall(connection.frame(-1, {}))
            receive(connection.number)

        requests = [(codes.SEND, self.send_fields(BALLAST, {}), b"x")] * self.burst + [(request, fields, body)]
        numbers = range(connection.number + 1, connection.number + 1 + len(requests))
        self.write(connection, b"".join(connection.frame(r.code, f | name, b) for r, f, b in requests), wait_for_proxy)
        heads = [receive(number)[0] for number in numbers]
        self.note([Response(r[0], broker, head["code"], head.get("remark") or "") for r, head in zip(requests, heads, strict=False)])
        return heads[-1].get("extFields") or {}, answers[numbers[-1]][1]

    def find_route(self):
        if self.proxied:
            self.ask(codes.Request(105, "", ""), dict(topic=self.topic))

    @staticmethod
    def send_fields(topic, properties, queue=0, flags=0):
        return dict(a=topic, b=topic, c="TBW102", d=1, e=queue, f=flags, g=now_ms(), h=0, i=frames.properties_text(properties), j=0)

    def send(self, body, topic=None, half=False, **options):
        """Returns what commit() and recall() need. Keys of message groups are numbers."""
        properties = {PROPERTIES[name]: value for name, value in options.items()} | dict(UNIQ_KEY=uuid.uuid4().hex.upper())
        properties |= dict(TRAN_MSG="true", PGROUP=self.topic) if half else {}
        queue = int(options.get("order", 0)) % self.cluster.queues(self.topic)
        fields = self.send_fields(topic or self.topic, properties, queue, HALF if half else 0)
        return self.ask(codes.SEND, fields, body.encode())[0] | properties

    def commit(self, sent):
        offsets = dict(tranStateTableOffset=sent["queueOffset"], commitLogOffset=int(sent["msgId"][-16:], 16))
        self.ask(codes.END_TRANSACTION, dict(offsets, topic=self.topic, producerGroup=self.topic, msgId=sent["UNIQ_KEY"], commitOrRollback=COMMITS))

    def recall(self, sent):
        """Goes to the broker that the handle names."""
        handle = sent["recallHandle"]
        broker = self.cluster.broker_named(base64.urlsafe_b64decode(handle + "==").decode().split()[2])
        self.ask(codes.RECALL, dict(topic=self.topic, producerGroup=self.topic, recallHandle=handle), broker=broker)

    def queue(self):
        return dict(consumerGroup=self.topic, topic=self.topic, queueId=0)

    def pop(self, ordered=False):
        """Returns the body of a message, and what acknowledge() and the like need."""
        how = dict(queueId=-1, maxMsgNums=1, invisibleTime=INVISIBLE_MS, pollTime=10000, bornTime=now_ms(), initMode=0, order=ordered)
        fields, data = self.ask(codes.POP, self.queue() | how)
        (record,) = frames.records(data)
        at, name = record["offset"], self.cluster.servers[self.broker].broker_name
        handle = f"{at} {fields['popTime']} {INVISIBLE_MS} {999 if ordered else fields['reviveQid']} 0 {name} 0 {at}"
        return record["body"], (dict(self.queue(), offset=at, extraInfo=handle), record["place"])

    def acknowledge(self, popped):
        self.ask(codes.ACK, popped[0])

    def change_invisible(self, popped, ms):
        self.ask(codes.CHANGE_INVISIBLE, dict(popped[0], invisibleTime=ms))

    def dead_letter(self, popped):
        self.ask(codes.SEND_BACK, dict(offset=popped[1], group=self.topic, delayLevel=-1, originTopic=self.topic, maxReconsumeTimes=16))

    def subscribe_lite(self):
        names = dict(clientId=self.topic, group=self.topic, topic=self.topic, liteTopicSet=[LITE_TOPIC])
        subscription = dict(names, action="PARTIAL_ADD", offsetOption=dict(type="POLICY", value=0))
        self.ask(codes.SUBSCRIBE_LITE, {}, json.dumps(dict(subscriptionSet=[subscription])).encode())

    def pop_lite(self):
        how = dict(clientId=self.topic, maxMsgNum=1, invisibleTime=INVISIBLE_MS, pollTime=10000, bornTime=now_ms(), attemptId=uuid.uuid4().hex)
        return next(frames.records(self.ask(codes.POP_LITE, self.queue() | how)[1]))["body"]

    def commit_offset(self, offset):
        self.ask(codes.COMMIT_OFFSET, dict(self.queue(), commitOffset=offset))

    def read_offset(self):
        return int(self.ask(codes.READ_OFFSET, self.queue())[0]["offset"])

    def pull(self):
        how = dict(queueOffset=0, maxMsgNums=1, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subVersion=0, subscription="*")
        return next(frames.records(self.ask(codes.PULL, self.queue() | how)[1]))["body"]


class Grpc(Client):
    name = "grpc"

    @staticmethod
    def code_of(cause):
        return cause.grpc

    def channel(self):
        server = self.server(self.broker)
        if server not in self.connections:
            self.connections[server] = Channel(server.grpc, self.topic, source=CLIENT_HOST)
            self.connections[server].socket.settimeout(PATIENCE_S)
        channel, now = self.connections[server], time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        signature = digest(self.keys.secret_of, now.encode()).hex().upper()
        channel.headers["x-mq-date-time"] = now
        channel.headers["authorization"] = f"MQv2-HMAC-SHA1 Credential={self.keys.user}, SignedHeaders=x-mq-date-time, Signature={signature}"
        if not self.keys.user:
            del channel.headers["authorization"]
        return channel

    def response(self, request, messages):
        """The text of a refused acknowledgement is in its entry."""
        status = field(messages[0], 1) if messages else b""
        entry = field(messages[0], 2, 3) if messages and request == codes.ACK else None
        return Response(request, self.broker, field(status, 1), (field(entry or status, 2) or b"").decode())

    def call(self, request, message):
        channel = self.channel()
        calls = [(codes.SEND, self.send_request(BALLAST, "x", {}))] * self.burst + [(request, message)]
        streams, data = channel.begin_all((r.grpc, m) for r, m in calls)
        self.write(channel, data, lambda: channel.call("NoSuchCall", {}))
        while channel.open:
            channel.read()
        answers = [channel.responses(stream) for stream in streams]
        self.note([self.response(call[0], messages) for call, messages in zip(calls, answers, strict=False)])
        return answers[-1]

    def find_route(self):
        self.call(codes.Request(0, "", "QueryRoute"), {1: {2: self.topic}, 2: {1: 1, 2: {1: "127.0.0.1", 2: 8081}}})

    @staticmethod
    def send_request(topic, body, options):
        properties = {3: "01" + uuid.uuid4().hex.upper(), 5: 1, 6: grpc.NORMAL, 7: duration(now_ms()), 8: "protocols"}
        for name, value in options.items():
            properties |= grpc.OPTIONS[name](value)
        return {1: {1: {2: topic}, 3: properties, 4: body}}

    def send(self, body, topic=None, **options):
        return field(self.call(codes.SEND, self.send_request(topic or self.topic, body, options))[0], 2)

    def commit(self, sent):
        self.call(codes.END_TRANSACTION, {1: {2: self.topic}, 2: field(sent, 2), 3: field(sent, 3), 4: 1})

    def recall(self, sent):
        self.call(codes.RECALL, {1: {2: self.topic}, 2: field(sent, 5)})

    def queue(self, number=0):
        return {1: {2: self.topic}, 2: number, 4: {1: self.cluster.servers[self.broker].broker_name}}

    def pop(self, ordered=False, request=codes.POP):
        """The group's settings say whether it is ordered."""
        how = {3: {1: 1, 2: "*"}, 4: 1, 5: duration(INVISIBLE_MS), 7: duration(10000)}
        message = field(self.call(request, {1: {2: self.topic}, 2: self.queue(-1)} | how)[1], 2)
        return field(message, 4).decode(), (field(message, 3, 3), field(message, 3, 12))

    def names(self):
        return {1: {2: self.topic}, 2: {2: self.topic}}

    def acknowledge(self, popped):
        self.call(codes.ACK, self.names() | {3: {1: popped[0], 2: popped[1]}})

    def change_invisible(self, popped, ms):
        self.call(codes.CHANGE_INVISIBLE, self.names() | {3: popped[1], 4: duration(ms), 5: popped[0]})

    def dead_letter(self, popped):
        self.call(codes.SEND_BACK, self.names() | {3: popped[1], 4: popped[0], 5: 1, 6: 1})

    def subscribe_lite(self):
        self.call(codes.SUBSCRIBE_LITE, {1: 0, 2: {2: self.topic}, 3: {2: self.topic}, 4: LITE_TOPIC, 6: {1: 0}})

    def pop_lite(self):
        return self.pop(request=codes.POP_LITE)[0]

    def commit_offset(self, offset):
        self.call(codes.COMMIT_OFFSET, {1: {2: self.topic}, 2: self.queue(), 3: offset})

    def read_offset(self):
        return field(self.call(codes.READ_OFFSET, {1: {2: self.topic}, 2: self.queue()})[0], 2)

    def pull(self):
        return field(self.call(codes.PULL, {1: {2: self.topic}, 2: self.queue(), 3: 0, 4: 1})[1], 2, 4).decode()


class Http(Client, http_api.Calls):
    name = "http"

    @staticmethod
    def code_of(cause):
        return cause.http

    def connection(self, number):
        key = self.server(self.broker), number
        if key not in self.connections:
            self.connections[key] = http_api.Connection(key[0].http, PATIENCE_S, CLIENT_HOST)
            self.connections[key].call("POST", "/")  # the server has accepted it
        self.connections[key].keys = (self.keys.user, secret_of(self.keys.secret_of)) if self.keys.user else None
        return self.connections[key]

    def call(self, method, path, body=None):
        """A connection has one request at a time. So a burst has many, and the broker is suspended until they all wait."""
        request = {"DELETE": codes.ACK, "PATCH": codes.CHANGE_INVISIBLE}.get(method, codes.SEND if body else codes.POP)
        calls = [(codes.SEND, "POST", http_api.target(BALLAST), {"body": "x"})] * self.burst + [(request, method, path, body)]
        connections = [self.connection(number) for number in reversed(range(len(calls)))]
        with self.cluster.servers["first"].suspended() if self.burst else contextlib.nullcontext():
            for connection, (_, *call) in zip(connections, calls, strict=False):
                connection.begin(*call)
        answers = [connection.response() for connection in connections]
        results = [(200, "") if answer.status < 300 else (answer.status, answer.error()[1]) for answer in answers]
        self.note([Response(call[0], self.broker, *result) for call, result in zip(calls, results, strict=False)])
        return answers[-1]

    def find_route(self):
        """Lets the server fetch it."""
        self.take(self.topic, BALLAST)

    def send(self, body, topic=None, order=None):
        self.post(topic or self.topic, {"body": body, "shardingKey": order})

    def pop(self, ordered=False):
        """The group's settings say whether it is ordered."""
        while messages := self.take(self.topic, self.topic, invisible=INVISIBLE_MS // 1000):
            if messages[0]["body"] != "x":  # it also gets those that a condition has sent to other brokers
                return messages[0]["body"], messages[0]["handle"]
        raise AssertionError("no message comes")

    def acknowledge(self, popped):
        super().acknowledge(self.topic, self.topic, popped)

    def change_invisible(self, popped, ms):
        self.hide(self.topic, self.topic, popped, ms // 1000)


class Protocol(NamedTuple):
    client: type
    proxied: bool

    def __str__(self):
        return f"{self.client.name} {'through the proxy' if self.proxied else 'at the broker'}"


PROTOCOLS = [Protocol(client, proxied) for proxied in (False, True) for client in (Remoting, Grpc, Http)]
REMOTING, GRPC, HTTP, PROXIED_REMOTING, PROXIED_GRPC, PROXIED_HTTP = PROTOCOLS
ALL_BUT_HTTP = [protocol for protocol in PROTOCOLS if protocol.client is not Http]
SERVED_BY_PROXY = PROXIED_GRPC, PROXIED_HTTP  # it passes on the requests of Remoting as they are
BANKS = {protocol: Keys(f"bank-{number}", f"bank-{number}") for number, protocol in enumerate(PROTOCOLS)}  # each has its own quota
