"""Consumers that do not read cannot fill a container's memory, in any protocol. Others go on, and they lose nothing themselves."""

import os
import re
import socket
import ssl
import sys
from collections import defaultdict
from pathlib import Path

from harness.machines import run, until
from harness.protocols import frames, http2, http_api, now_ms
from harness.protocols.grpc import NO_MESSAGE, OK, duration
from harness.protocols.http2 import field
from harness.protocols.remoting import POLLING_TIMEOUT, POP, PULL, RETRY_AT_ONCE, SEND
from harness.servers import CROCKET, NAMES, crocket, servers, will_say

MEMORY, PATIENCE_S, HOUR_MS = 128 << 20, 120, 3600000
QUEUES, MESSAGES, SIZE = 2, 64, 8000  # of the topic "small"
LARGE_QUEUES, LARGE_SIZE = 16, 200000
STALLED, REQUESTS = dict(broker=5, proxy=3, replica=3), 200  # connections, and the requests of each for 256 KB
BROKER, REPLICA, PROXY = "127.0.0.1:10911", "127.0.0.1:10931", "127.0.0.1:8090"
GROUPS = Path("/sys/fs/cgroup")
COPIES = 3 if "__tsan_init" in run("nm", "-D", CROCKET).stdout else 1  # ThreadSanitizer keeps two more bytes for each byte


def limit_memory(file, text):
    run("mount", "-t", "tmpfs", "none", str(GROUPS))
    (GROUPS / "memory").mkdir()
    (GROUPS / file).write_text(text)


def private_memory(server):
    return int(re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{servers[server].pid}/status").read_text())[1]) * 1024 // COPIES


def send(connection, topic, queue, body):
    connection.ask(SEND, dict(a="p", b=topic, c="TBW102", d=1, e=queue, f=0, g=now_ms(), h=0, i="", j=0), body.encode())


class Pull:
    """begin() sends a request; finish() reads all responses, and yields the group and the numbers of the messages of each."""

    takes = False

    def __init__(self, address):
        self.connection, self.groups = frames.Connection(address, PATIENCE_S), {}
        self.socket = self.connection.socket

    def request(self):
        return PULL, dict(queueId=0, queueOffset=0, sysFlag=6, commitOffset=0, suspendTimeoutMillis=60000, subVersion=0, subscription="*")

    def begin(self, group):
        code, fields = self.request()
        self.socket.sendall(self.connection.frame(code, dict(fields, consumerGroup=group, topic="small", maxMsgNums=32, bname="broker-a")))
        self.groups[self.connection.number] = group

    def finish(self):
        while self.groups:
            head, data = self.connection.receive()
            assert head["code"] in (0, RETRY_AT_ONCE, POLLING_TIMEOUT), head
            yield self.groups.pop(head["opaque"]), [int(record["body"][:4]) for record in frames.records(data)]


class TlsPull(Pull):
    def __init__(self, address):
        super().__init__(address)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        self.socket = self.connection.socket = context.wrap_socket(self.socket)


class Pop(Pull):
    takes = True

    def request(self):
        return POP, dict(queueId=-1, invisibleTime=HOUR_MS, pollTime=60000, bornTime=now_ms(), initMode=0)


class GrpcPull:
    """Stalls by flow control."""

    takes = False

    def __init__(self, address):
        self.channel, self.groups = http2.Channel(address, "reader"), {}
        self.socket = self.channel.socket
        self.socket.settimeout(PATIENCE_S)
        self.set_window(0)

    def set_window(self, size):
        self.channel.write(http2.SETTINGS, 0, 0, b"\0\4" + size.to_bytes(4, "big"))

    def request(self):
        return "PullMessage", {3: 0, 6: duration(20000)}

    def begin(self, group):
        method, fields = self.request()
        self.groups[self.channel.begin(method, {1: {2: group}, 2: {1: {2: "small"}, 2: 0, 4: {1: "broker-a"}}, 4: 32} | fields)] = group

    def finish(self):
        self.set_window(2**30)
        while self.channel.open:
            self.channel.read()
        while self.groups:
            stream, group = self.groups.popitem()
            status, *responses = self.channel.responses(stream)
            assert field(status, 1, 1) in (OK, NO_MESSAGE), status
            yield group, [int(body[:4]) for response in responses if (body := field(response, 2, 4))]


class GrpcReceive(GrpcPull):
    takes = True

    def request(self):
        return "ReceiveMessage", {3: {1: 1, 2: "*"}, 5: duration(HOUR_MS), 7: duration(20000)}


def check(kind, server, address):
    name, before = f"{kind.__name__}-{server}", private_memory(server)
    stalled, healthy, got = [kind(address) for _ in range(STALLED[server])], kind(address), defaultdict(list)
    for i, client in enumerate(stalled):
        for k in range(REQUESTS):
            client.begin(f"{name}-{i}-{k}" if kind.takes else name)
    counts = []
    while len(counts) < 50 or (server == "broker" and min(counts) > 16):
        assert len(counts) < 2000, f"{name}: responses do not shrink"
        send(producer, "other", 0, "goes on")
        healthy.begin(f"{name}-{len(counts)}")
        counts += [len(numbers) for _, numbers in healthy.finish()]
        assert counts[-1], f"{name}: a consumer that keeps up gets nothing"
    growth = private_memory(server) - before
    print(f"{name}: {growth >> 20} MiB", flush=True)
    assert growth < MEMORY * 3 // 4, name
    if "does not read" in servers[server].log():
        assert server != "broker", f"{name}: a few readers have held up all others"
        print(f"missed: {name}: responses came after their estimates had expired")
        sys.exit(75)
    for group, numbers in stalled[-1].finish():
        assert kind.takes or numbers == list(range(0, QUEUES * len(numbers), QUEUES)), numbers
        got[group] += numbers
    for client in stalled:
        client.socket.close()
    for group in list(got)[::20] if kind.takes else ():
        while len(got[group]) < MESSAGES:
            healthy.begin(group)
            [(_, numbers)] = healthy.finish()
            assert numbers, f"messages of {group} are hidden"
            got[group] += numbers
        assert sorted(got[group]) == list(range(MESSAGES))


def check_http(server, address, count):
    before, stalled, healthy = private_memory(server), [], http_api.Json(address, PATIENCE_S)
    for i in range(count):
        stalled.append(http_api.Connection(address, PATIENCE_S))
        stalled[-1].begin("POST", http_api.target("large", "/receive", consumer=f"http-{server}-{i}", max=16, wait=30))
        assert stalled[-1].connection.sock.recv(12, socket.MSG_PEEK) == b"HTTP/1.1 200"
    assert healthy.take("small", f"http-{server}", wait=30)
    growth = private_memory(server) - before
    print(f"HTTP-{server}: {growth >> 20} MiB", flush=True)
    assert growth < MEMORY * 3 // 4
    return stalled


os.environ["ASAN_OPTIONS"] = os.environ.get("ASAN_OPTIONS", "") + ":quarantine_size_mb=1"
Path("/proc/sys/net/ipv4/tcp_rmem").write_text("4096 131072 131072")  # the test has its own network
KEYS = dict(brokerName="broker-a", mappedFileSizeCommitLog=16 << 20, waitTimeMillsInSendQueue=0, osPageCacheBusyTimeOutMills=600000)
os.environ["NAMESRV_ADDR"] = NAMES
servers.start("names", "namesrv --data names")
limit_memory("memory.max", f"{MEMORY}\n")
servers.start("broker", "broker --data broker --advertise 127.0.0.1", httpPort=8085, **KEYS)
producer = frames.Connection(BROKER, PATIENCE_S)
for topic, queues, count, size in ("small", QUEUES, MESSAGES, SIZE), ("large", LARGE_QUEUES, LARGE_QUEUES, LARGE_SIZE), ("other", 1, 1, 1):
    crocket(f"admin updateTopic -b {BROKER} -t {topic} -r {queues} -w {queues}")
    will_say("broker-a", f"admin topicRoute -t {topic}")
    for number in range(count):
        send(producer, topic, number % queues, f"{number:04}".ljust(size, "x"))
for kind in Pull, TlsPull, Pop:
    check(kind, "broker", BROKER)
for kind in GrpcPull, GrpcReceive:
    check(kind, "broker", "127.0.0.1:8081")
assert 0 < len(check_http("broker", "127.0.0.1:8085", 12)[-1].response().json()["messages"]) < LARGE_QUEUES, "the pop has not shrunk"

limit_memory("memory/memory.limit_in_bytes", f"{MEMORY}\n")
servers.start("proxy", "proxy --advertise 127.0.0.1 --port-offset 10", httpPort=8085)
frames.Connection(PROXY, PATIENCE_S).ask(105, dict(topic="small"))
for kind in Pull, Pop, GrpcReceive:
    check(kind, "proxy", PROXY)
check_http("proxy", "127.0.0.1:8095", 14)
assert "responses that it does not read" in servers["proxy"].log(), "readers that hold up all others are disconnected"

limit_memory("memory/memory.stat", f"cache 0\nhierarchical_memory_limit {MEMORY}\n")
servers.start("replica", "broker --data replica --advertise 127.0.0.1 --port-offset 20", brokerId=1, brokerRole="SLAVE", **KEYS)
replica = frames.Connection(REPLICA, PATIENCE_S)
until(lambda: replica.ask(30, dict(topic="other", queueId=0), good=frames.ANY_CODE)[1].get("offset", "0") != "0", PATIENCE_S, "it follows")
check(Pop, "replica", REPLICA)
assert all(servers[name].end() == 0 for name in ("proxy", "replica", "broker"))
