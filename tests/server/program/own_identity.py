"""A proxy, a forwarding slave, the console and the port for metrics treat a client as the master does: by its user and its address."""

import base64
import contextlib
import http.client
import json
import os
import socket
import struct
import time
from unittest import mock

from harness.machines import run, until
from harness.protocols import frames, is_readable
from harness.protocols.http2 import field
from harness.protocols.http_api import Connection, target
from harness.servers import NAMES, servers
from harness.users import USERS, as_admin, secret_of
from server.tenants.checks import add_user, allow, run_checks, send_fields
from server.tenants.clients import Console, Grpc, Remoting
from server.tenants.deployment import BROKER, CONSOLE, HTTP_PORTS, PORTS, start_brokers, start_proxy

NEAR, FAR, GUESSER, PROMETHEUS = (f"198.51.100.{n}" for n in (7, 8, 9, 10))
NO_PERMISSION, OK, UNAUTHORIZED = 16, 20000, 40100
MASTER, SLAVE, PROXY = (PORTS[name] for name in ("master", "slave", "proxy"))
METRICS = 5557


def at(address):
    """Connections that are opened in this context come from the address."""
    connect = socket.create_connection
    return mock.patch("socket.create_connection", lambda to, timeout, *_: connect(to, timeout, (address, 0)))


def status(responses):
    return field(responses[0], 1, 1)


def pop_fields(topic, group):
    now = int(time.time() * 1000)
    return dict(consumerGroup=group, topic=topic, queueId=-1, maxMsgNums=1, maxMsgNum=1, clientId="c", invisibleTime=10000, pollTime=0, bornTime=now, initMode=0, bname="broker-a")


def http_status(port, path, body=None, headers=None):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    connection.request("POST" if body else "GET", path, body and json.dumps(body), {"Content-Type": "application/json", **(headers or {})})
    response = connection.getresponse()
    return response.status, response.read()


def login(name, secret, port=CONSOLE):
    return http_status(port, "/api/login", {"name": name, "secret": secret})[0]


def start():
    run(*"ip route add local 198.51.100.0/24 dev lo".split())  # addresses for clients that no network card of this machine has
    start_brokers(metricsExporterType="PROM", metricsAllowedAddresses=PROMETHEUS)
    start_proxy()
    for topic in ("orders", "payments"):
        as_admin("updateTopic", "-c", "DefaultCluster", "-t", topic, "-r", "1", "-w", "1")
    as_admin("updateTopic", "-c", "DefaultCluster", "-t", "chats", "-a", "+message.type=LITE")
    as_admin("updateSubGroup", "-c", "DefaultCluster", "-g", "agents", "--attributes", "+lite.bind.topic=chats")
    for group in ("shop", "bank"):
        as_admin("updateSubGroup", "-c", "DefaultCluster", "-g", group)
    add_user("near", secret_of("near"), f"Topic:orders Pub,Sub,Get Allow -i {NEAR}", "Group:shop Sub,Get Allow")
    add_user("nobody", secret_of("nobody"))
    add_user("agent", secret_of("agent"), "Topic:chats Sub Allow", "Group:agents Sub Allow")
    add_user("owner", secret_of("owner"), "Topic:own* All Allow")
    until(lambda: Remoting(SLAVE[0], "owner").call(351, dict(topic="own"))[0]["code"] != NO_PERMISSION, 60, "the slave has the users")
    for topic in ("orders", "payments"):
        assert Remoting(MASTER[0], "admin").call(310, send_fields(topic), b"x")[0]["code"] == 0


def the_address_of_the_client_counts_everywhere():
    message = {1: {1: {2: "orders"}, 3: {3: "ID", 5: 1, 6: 1}, 4: "x"}}
    for address, allowed in ((NEAR, True), (FAR, False)):
        with at(address):
            for port in (MASTER[0], SLAVE[0], PROXY[0]):
                client = Remoting(port, "near")
                for code, fields in ((310, send_fields("orders") | {"n": "broker-a"}), (200050, pop_fields("orders", "shop"))):
                    head = client.call(code, fields, b"x")[0]
                    assert (head["code"] != NO_PERMISSION) == allowed, (address, port, head)
            assert status(Grpc(PROXY[1], "near").call("SendMessage", message)) == (OK if allowed else UNAUTHORIZED), address
            answer = Console(CONSOLE, "near").call("/api/message/send", True, {"topic": "orders", "body": "x"})
            assert answer[0] == (200 if allowed else 403), (address, answer)
        for port in HTTP_PORTS.values():
            client = Connection(f"127.0.0.1:{port}", 60, address, ("near", secret_of("near")))
            for path, body in (target("orders"), {"body": "x"}), (target("orders", "/receive", consumer="shop"), None):
                answer = client.call("POST", path, body, {"X-Forwarded-For": NEAR})
                assert answer.status in ((200, 201) if allowed else (403,)), (address, port, answer)


def a_client_cannot_name_another_address():
    with at(FAR):
        for port in (MASTER[0], SLAVE[0], PROXY[0]):
            client = Remoting(port, "near")
            nonce = client.call(7700080, {})[0].get("extFields", {}).get("nonce")
            for relay in (f"{NEAR}:1", f"{NEAR}:1 {nonce} {'A' * 27}= inner"):
                frame = client.frame(310, send_fields("orders") | {"n": "broker-a"}, b"x")
                head = frame[8:-2] + f',"relay":"{relay}"}}'.encode()
                client.socket.sendall(struct.pack(">II", 5 + len(head), len(head)) + head + b"x")
                client.response([NO_PERMISSION], client.number)


def a_slave_asks_a_lite_consumer_for_no_more_than_the_master():
    head = Remoting(SLAVE[0], "agent").call(200070, pop_fields("chats", "agents"))[0]
    assert head["code"] != NO_PERMISSION, head


def a_proxy_does_nothing_for_a_user_without_permissions():
    admin, nobody = Remoting(MASTER[0], "admin"), Grpc(PROXY[1], "nobody")
    popped = admin.call(200050, pop_fields("payments", "bank"))
    place = next(frames.records(popped[1]))["place"]
    handle = f"0 {popped[0]['extFields']['popTime']} 10000 0 0 broker-a 0 0 {place}"
    assert status(nobody.call("ForwardMessageToDeadLetterQueue", {1: {2: "bank"}, 2: {2: "payments"}, 3: handle})) == UNAUTHORIZED
    assert status(nobody.call("QueryRoute", {1: {2: "payments"}})) == UNAUTHORIZED
    assert status(nobody.call("QueryAssignment", {1: {2: "payments"}, 2: {2: "bank"}})) == UNAUTHORIZED
    assert nobody.settings({2: {1: 3, 6: {1: {2: "made-by-nobody"}, 2: {1: {2: "payments"}}}}})[1] == []
    assert b"made-by-nobody" not in admin.call(201, {})[1]
    assert b"%DLQ%bank" not in admin.call(21, {})[1]


def a_proxy_sees_a_new_permission_at_once():
    add_user("late", secret_of("late"))
    client = Grpc(PROXY[1], "late")
    assert status(client.call("QueryRoute", {1: {2: "payments"}})) == UNAUTHORIZED
    allow("late", "Topic:payments Pub Allow")
    assert status(client.call("QueryRoute", {1: {2: "payments"}})) == OK


def a_proxy_connects_to_no_address_in_a_transaction_id():
    with socket.create_server(("127.0.0.1", 0)) as listener, at(NEAR):
        transaction = f"7F000001{listener.getsockname()[1]:08X}{0:016X}.0"
        Grpc(PROXY[1], "near").call("EndTransaction", {1: {2: "orders"}, 2: "ID", 3: transaction, 4: 1})
        assert not is_readable(listener)


def a_tool_sends_no_signature_to_the_address_in_a_message_id():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        as_admin("queryMsgById", "-t", "orders", "-i", f"7F000001{listener.getsockname()[1]:08X}{0:016X}", check=False)
        assert not is_readable(listener)


def only_an_administrator_sets_the_attributes_of_mirrors():
    def update(user, attributes):
        fields = dict(topic="own", defaultTopic="TBW102", readQueueNums=1, writeQueueNums=1, perm=6, topicFilterType="SINGLE_TAG", order=False)
        return Remoting(MASTER[0], user).call(17, fields | {"attributes": attributes})[0]["code"]

    with socket.create_server(("127.0.0.1", 0)) as listener:
        standby = f"+mirror.role=standby,+mirror.peer=127.0.0.1:{listener.getsockname()[1]}/c/b/1"
        assert update("owner", "") == 0
        assert update("owner", standby) == NO_PERMISSION
        assert update("admin", standby) == 0
        assert update("owner", standby) == 0  # no change
        assert update("owner", "-mirror.peer") == NO_PERMISSION
        asker = frames.Connection(NAMES)
        until(lambda: asker.socket.sendall(asker.frame(105, dict(topic="own"))) or is_readable(listener), 60, "the name server asks")
        request = listener.accept()[0].recv(10000)
        assert b'"own"' in request and b"AccessKey" not in request, request


def metrics_show_a_user_only_what_it_may_see():
    def page(user=None, secret=None):
        basic = base64.b64encode(f"{user}:{secret or secret_of(user)}".encode()).decode()
        return http_status(METRICS, "/metrics", headers={"Authorization": f"Basic {basic}"} if user else {})

    with at(PROMETHEUS):
        assert b'topic="payments"' in page()[1]
    with at(NEAR):
        assert page()[0] == 401 and page("near", "wrong")[0] == 401
        assert b'topic="payments"' in page("admin")[1]
        series = [line for line in page("near")[1].splitlines() if not line.startswith(b"#")]
        assert series and all(b'topic="orders"' in line or b'group="shop"' in line for line in series), series
        assert b"payments" not in Console(CONSOLE, "near").call("/metrics", False, {})[1]
        add_user("gone", secret_of("gone"), "* Get Allow")
        console = Console(CONSOLE, "gone")
        until(lambda: console.call("/metrics", False, {})[0] == 200, 60, "the slave has the user")
        as_admin("deleteUser", "-c", "DefaultCluster", "-u", "gone")
        until(lambda: console.call("/metrics", False, {})[0] == 401, 60, "the session of a deleted user gets no metrics")


def a_login_needs_the_secret():
    add_user("asks", "really?")
    with at(FAR):
        assert login("asks", "really") == 401
        assert login("x has no permission to access check signature failed", "x") == 401
        assert login("asks", "really?") == 200


def a_good_login_does_not_reset_the_count_of_wrong_ones():
    with at(GUESSER):
        assert [login("admin", "wrong") for _ in range(4)] == [401] * 4
        assert login("nobody", secret_of("nobody")) == 200
        assert [login("admin", "wrong") for _ in range(2)] == [401, 429]


def a_proxy_uses_the_policies_of_all_brokers():
    keys = USERS | {"brokerName": "broker-b", "mappedFileSizeCommitLog": BROKER["mappedFileSizeCommitLog"]}
    servers.spawn("other", f"broker -n {NAMES} --data other --listen 127.0.0.1 --broker-port 10931 --grpc-port -1", **keys)
    servers["other"].wait_until_ready()
    for topic, port in (("only-a", MASTER[0]), ("only-b", 10931)):
        broker = ("-b", f"127.0.0.1:{port}")
        as_admin("updateTopic", *broker, "-t", topic)
        as_admin("createUser", *broker, "-u", "spread", "-p", secret_of("spread"))
        as_admin("createAcl", *broker, "-s", "User:spread", "-r", f"Topic:{topic}", "-a", "Pub", "-d", "Allow")
    client = Grpc(PROXY[1], "spread")
    for topic in ("only-a", "only-b"):
        until(lambda topic=topic: status(client.call("QueryRoute", {1: {2: topic}})) == OK, 60, f"the proxy allows {topic}")
    assert status(client.call("QueryRoute", {1: {2: "payments"}})) == UNAUTHORIZED


def white_lists_count_for_clients_only():
    servers.stop()
    os.makedirs("home/conf")
    with open("home/conf/plain_acl.yml", "w") as file:
        file.write(f"globalWhiteRemoteAddresses:\n- 127.0.0.1\n- {NEAR}\naccounts:\n- accessKey: admin\n  secretKey: {secret_of('admin')}\n  admin: true\n"
                   f"- accessKey: nobody\n  secretKey: {secret_of('nobody')}\n")
    keys = {"aclEnable": "true", "rocketmqHome": os.path.abspath("home")} | {key: BROKER[key] for key in ("brokerName", "mappedFileSizeCommitLog")}
    servers.spawn("old", f"server --data old --advertise 127.0.0.1 --console-port {CONSOLE}", **keys)
    servers["old"].wait_until_ready()
    servers.spawn("keyless", f"proxy -n {NAMES} --listen 127.0.0.1 --remoting-port {PROXY[0]} --grpc-port {PROXY[1]}")
    servers["keyless"].wait_until_ready()
    as_admin("updateTopic", "-c", "DefaultCluster", "-t", "orders")
    for address, code in ((NEAR, 0), (FAR, NO_PERMISSION)):
        with at(address):
            for port in (10911, PROXY[0]):
                client = frames.Connection(f"127.0.0.1:{port}", 60)
                with contextlib.suppress(frames.Refused):
                    client.ask(105, dict(topic="orders"))
                client.ask(310, send_fields("orders") | {"n": "broker-a"}, b"x", [code])
            assert login("no-such-user", "x") == 401 and login("admin", "wrong") == 401
            assert login("admin", secret_of("admin")) == 200
    with at(FAR):
        assert Console(CONSOLE, "nobody").call("/api/message/send", True, {"topic": "orders", "body": "x"})[0] == 403


run_checks(
    [
        start,
        the_address_of_the_client_counts_everywhere,
        a_client_cannot_name_another_address,
        a_slave_asks_a_lite_consumer_for_no_more_than_the_master,
        a_proxy_does_nothing_for_a_user_without_permissions,
        a_proxy_sees_a_new_permission_at_once,
        a_proxy_connects_to_no_address_in_a_transaction_id,
        a_tool_sends_no_signature_to_the_address_in_a_message_id,
        only_an_administrator_sets_the_attributes_of_mirrors,
        metrics_show_a_user_only_what_it_may_see,
        a_login_needs_the_secret,
        a_good_login_does_not_reset_the_count_of_wrong_ones,
        a_proxy_uses_the_policies_of_all_brokers,
        white_lists_count_for_clients_only,
    ],
)
