"""The Admin service has the keys of RocketMQ, and gives the same answers on each machine."""

import hmac
import json
import socket
import struct
import threading
import time
from pathlib import Path

from harness.machines import suspend, until
from harness.protocols.admin_service import OK, ask_admin, connect_consumer, repeated
from harness.protocols.http2 import DATA, encode, field
from harness.servers import NAMES, crocket, servers

BROKER, FIRST, SECOND = 8088, 18100, 18200  # Admin ports; the gRPC port of a proxy is the next one
BROKER_KEYS = dict(grpcAdminServerEnable="true", mappedFileSizeCommitLog=1 << 20)
NOT_FOUND = 40400
GROUP, TOPIC = {2: "billing"}, {2: "orders"}


def start_proxy(port, **keys):
    Path("proxy.json").write_text(json.dumps(dict(namesrvAddr=NAMES, grpcServerPort=port + 1, remotingListenPort=port + 2) | keys))
    servers.start(str(port), "proxy -pc proxy.json")


def is_open(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def serves(port):
    return field(ask_admin(port, "GetTopicRoute", {2: TOPIC}) or b"", 1, 1) == OK


def keys():
    start_proxy(FIRST, grpcAdminServerEnable=True, grpcAdminServerPort=FIRST)
    start_proxy(SECOND, grpcAdminServerEnable=True, grpcAdminServerPort=SECOND)
    assert all(serves(port) for port in (BROKER, FIRST, SECOND))
    start_proxy(18300, grpcAdminServerPort=18300)
    assert not is_open(18300)
    start_proxy(18500, grpcAdminServerEnable=True, grpcAdminServerPort=18500, grpcAdminServerAuthEnable=True)
    assert not serves(18500)


def without_permissions():
    """A server that checks users, but not their permissions, is not enough for grpcAdminServerAuthEnable."""
    secret, now = "a-long-secret-of-the-test", time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    signature = hmac.new(secret.encode(), now.encode(), "sha1").hexdigest().upper()
    login = {"x-mq-date-time": now, "authorization": f"MQv2-HMAC-SHA1 Credential=admin, SignedHeaders=x-mq-date-time, Signature={signature}"}
    users = dict(authenticationEnabled="true", initAuthenticationUser=json.dumps(dict(username="admin", password=secret)))
    for offset, required, served in (
        (1000, {}, True),
        (2000, dict(grpcAdminServerAuthEnable="true"), False),
        (3000, dict(grpcAdminServerAuthEnable="true", authorizationEnabled="true"), True),
    ):
        servers.start(str(offset), f"server --data {offset} --port-offset {offset}", **BROKER_KEYS, **users, **required)
        assert (ask_admin(BROKER + offset, "GetProxyRuntimeStats", {}, login) is not None) == served, required


def send(request):
    """Returns the id of the message, and its system properties as they are stored."""
    message_id = field(ask_admin(FIRST, "AdminSendMessage", {2: TOPIC, 5: b"x"} | request), 2)
    until(lambda: field(ask_admin(FIRST, "QueryMessage", {2: TOPIC, 6: message_id}), 2), 10, "the message is found")
    return message_id, field(ask_admin(FIRST, "QueryMessage", {2: TOPIC, 6: message_id}), 2, 3)


def tags_and_keys():
    system = {7: {1: "books", 2: ["order-17", "customer-4"]}}
    _, stored = send(system)
    assert field(stored, 1) == b"books" and repeated(stored, 2) == [b"order-17", b"customer-4"]
    _, stored = send({3: "films", 4: "order-18"} | system)
    assert field(stored, 1) == b"films" and repeated(stored, 2) == [b"order-18"]


def answer_commands(channel, stream, ends):
    """Is an SDK that has stacks, and consumes each message."""
    while not ends.wait(0.02):
        for command in channel.responses(stream):
            if nonce := field(command, 6, 1):
                answer = {3: {1: nonce, 2: "main: waiting"}}
            else:
                answer = {1: {1: OK}, 4: {1: field(command, 7, 1)}}
            data = encode(answer)
            channel.write(DATA, 0, stream, struct.pack(">BI", 0, len(data)) + data)


def same_answer(method, request):
    answers = {ask_admin(port, method, request) for port in (BROKER, FIRST, SECOND)}
    assert len(answers) == 1, f"{method}: {answers}"
    return answers.pop()


def listed(port):
    response = ask_admin(port, "ListConsumerConnection", {2: GROUP})
    return [(field(client, 1), field(client, 4)) for client in repeated(response, 2)] if field(response, 1, 1) == OK else None


def clients_of_all_proxies():
    """The proxy of the last client has no Admin port."""
    ports = {"b": FIRST, "a": SECOND, "c": 18300}
    sdks = {name: connect_consumer(port + 1, name, "billing", "orders", {1: 1, 2: "5.2.0", 4: f"host-{name}"}) for name, port in ports.items()}
    wanted = [(b"a", b"host-a"), (b"b", b"host-b"), (b"c", b"host-c")]
    until(lambda: all(listed(port) == wanted for port in (BROKER, FIRST, SECOND)), 10, "all machines list all clients")
    assert len(repeated(same_answer("ListSubscription", {3: GROUP}), 2)) == 1
    assert len(repeated(same_answer("DescribeSubscription", {3: GROUP}), 2)) == 3
    assert field(same_answer("GetConsumerRunningInfo", {2: GROUP, 3: "b"}), 2, 2, 1) == b"orders"
    assert field(same_answer("GetConsumerRunningInfo", {2: GROUP, 3: "nobody"}), 1, 1) == NOT_FOUND

    ends = threading.Event()
    sdk = threading.Thread(target=answer_commands, args=(*sdks["b"], ends), daemon=True)
    sdk.start()
    assert field(same_answer("PrintThreadStackTrace", {2: "b", 3: GROUP}), 2) == b"main: waiting"
    assert field(same_answer("VerifyMessage", {2: "b", 3: GROUP, 4: TOPIC, 5: send({})[0]}), 1, 1) == OK
    ends.set()
    sdk.join()

    suspend(servers["18300"])
    assert listed(FIRST) is None, "the clients of a proxy that hangs are left out"
    servers["18300"].kill()
    until(lambda: listed(FIRST) == wanted[:2], 10, "the clients of a dead proxy are gone")


servers.start("broker", "server --data data", **BROKER_KEYS)
crocket("admin updateTopic -c DefaultCluster -t orders")
crocket("admin updateSubGroup -c DefaultCluster -g billing")
keys()
without_permissions()
tags_and_keys()
clients_of_all_proxies()
