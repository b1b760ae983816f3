"""An SDK that is connected only to a replica, or to another group behind a load balancer, is served like one at the masters."""
# test sdk_at_replica: false
# test sdk_behind_balancer: true

import json
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

from harness.machines import until
from harness.peers import await_in_sync, master_of, name_servers, start_cluster, start_machine
from harness.protocols import patiently
from harness.protocols.admin_service import repeated
from harness.protocols.frames import Connection
from harness.protocols.grpc import OK, PRODUCER, Grpc, duration
from harness.protocols.http2 import Channel, field
from harness.servers import crocket, output, servers, will_say

PUSH_CONSUMER, REGISTER_BROKER, CONSUMER_LIST = 2, 103, 38
IS_BALANCED, REPLICA = sys.argv[1] == "true", "127.0.0.3:8081"


def sdk(name, **headers):
    channel = Channel(REPLICA, name)
    channel.headers |= {f"x-mq-{key.replace('_', '-')}": value for key, value in headers.items()}
    channel.socket.settimeout(60)
    return channel


def hosts(language, version="5.1.0", broker=b"broker-b"):
    [route] = sdk("asks", language=language, client_version=version).call(
        "QueryRoute", {1: {2: "orders"}, 2: {1: 3, 2: {1: "mq", 2: 8081}}}
    )
    queue = next(queue for queue in repeated(route, 2) if field(queue, 4, 1) == broker)
    return ",".join(field(address, 1).decode().replace("127.0.0.", "") for address in repeated(field(queue, 4, 3), 2))


def receive(channel, group, topic="orders", broker="broker-a", renews=False, wait_ms=20000):
    queue = {1: {2: topic}, 2: -1, 4: {1: broker}}
    return channel.begin(
        "ReceiveMessage", {1: {2: group}, 2: queue, 3: {1: 1, 2: "*"}, 4: 8, 5: duration(60000), 6: int(renews), 7: duration(wait_ms)}
    )


def received(channel, stream):
    while stream in channel.open:
        channel.read()
    return {field(m, 4).decode(): field(m, 3, 12) for response in channel.responses(stream) if (m := field(response, 2))}


def routes_outlive_a_master():
    wanted = {
        ("JAVA",): "1,2,3",
        ("GO",): "1,2,3",
        ("PYTHON",): "2,3",
        ("CPP",): "2,3",
        ("HTTP", "1.0.8"): "ipv4:2,1,3",
        ("HTTP", "1.0.9"): "2",
        ("RUST",): "2",
    }
    for client, text in (wanted | {("PYTHON", "5", b"broker-c"): "2,3"}).items():
        until(lambda client=client, text=text: hosts(*client) == ("mq" if IS_BALANCED else text), 30, f"{client} gets {text}")


def a_group_with_an_older_replica_has_no_list():
    older = dict(
        clusterName="DefaultCluster",
        brokerName="broker-b",
        brokerId=9,
        brokerAddr="127.0.0.9:10921",
        haServerAddr="",
        compressed="false",
        bodyCrc32=0,
    )
    connections = [Connection(address, 30) for address in name_servers()]
    for connection in connections:
        connection.ask(REGISTER_BROKER, older)
    until(lambda: hosts("JAVA") == "2", 30, "Java gets only the master")
    for connection in connections:
        connection.socket.close()
    until(lambda: hosts("JAVA") == "1,2,3", 30, "Java gets the list again")


def a_drained_machine_leaves_the_lists_until_it_is_back():
    def id_for_node():
        [response] = sdk("node", language="HTTP", client_version="1.0.8").call("QueryAssignment", {1: {2: "orders"}, 2: {2: "waiting"}})
        return {field(assignment, 1, 2) for assignment in repeated(response, 2)}

    ids = id_for_node()
    crocket("admin switchMaster -b broker-b")
    for address in name_servers():
        will_say("127.0.0.2:10921", f"admin topicRoute -t orders -n {address}")
    assert "0 masters moved away; waiting 0 s" in output("admin switchMaster -m 127.0.0.2 -w 0")
    for client, text in {("JAVA",): "1,3", ("PYTHON",): "1,3", ("GO", "5", b"broker-a"): "1,3"}.items():
        until(lambda client=client, text=text: hosts(*client) == text, 30, f"{client} gets {text}")
    until(lambda: not ids & id_for_node(), 30, "Node.js gets queues that seem new")
    go = sdk("go", language="GO")
    stream = receive(go, "waiting", renews=True, wait_ms=100)
    while stream in go.open:
        go.read()
    assert field(go.responses(stream)[0], 1, 1) == OK, "Go repeats any other receive at the same address"
    waiting = Channel("127.0.0.2:8081", "waiting")
    waiting.socket.settimeout(60)
    stream = receive(waiting, "waiting", renews=True)
    waiting.call("Heartbeat", {1: {2: "waiting"}})
    servers[2].terminate()
    with suppress(ConnectionResetError):  # the GOAWAY frame
        received(waiting, stream)
    assert not received(waiting, stream), "a receive that waits gets a response"
    servers[2].end()
    start_machine(2, **KEYS).wait_until_ready()
    await_in_sync()
    until(lambda: hosts("JAVA") == "1,2,3", 30, "Java gets all machines again")


def keys_of_an_older_topic_keep_their_brokers():
    """These are the brokers to which the real SDKs send key-0 to key-7 without a load balancer."""
    wanted = dict(JAVA="ccaacaca", GO="ccaacaca", PYTHON="caaaaaba", HTTP="bbbabbcb", RUST="abaabaac")
    crocket("admin updateTopic -c DefaultCluster -t older -a +message.type=FIFO")
    for address in name_servers():
        for broker in "broker-a", "broker-b", "broker-c":
            will_say(broker, f"admin topicRoute -t older -n {address}")
    for language in wanted:
        for key in range(8):
            message = {1: {2: "older"}, 3: {3: f"{language}{key}", 6: 2, 17: f"key-{key}"}, 4: f"{language}{key}"}
            assert field(sdk("keys", language=language).call("SendMessage", {1: message})[0], 1, 1) == OK
    stored = {
        m["body"]: m["brokerName"][-1] for m in map(json.loads, crocket("tail older --from-beginning --end --json").stdout.splitlines())
    }
    assert {language: "".join(stored[f"{language}{key}"] for key in range(8)) for language in wanted} == wanted


def queues_are_the_weights_of_brokers():
    for broker, queues in ("broker-b", 1), ("broker-c", 99):
        crocket(f"admin updateTopic -b {master_of(broker)} -t uneven -r {queues} -w {queues}")
        for address in name_servers():
            will_say(broker, f"admin topicRoute -t uneven -n {address}")
    channel = sdk("plain")
    for number in range(60):
        assert field(channel.call("SendMessage", {1: {1: {2: "uneven"}, 3: {3: str(number), 6: 1}, 4: "m"}})[0], 1, 1) == OK
    assert crocket("tail uneven --from-beginning --end --json").stdout.count('"broker-c"') > 48


def a_message_on_any_broker_wakes_a_receive():
    channel = sdk("simple")
    assert not received(channel, receive(channel, "simple", wait_ms=100))
    for broker in "broker-b", "broker-c", "broker-a":
        stream = receive(channel, "simple")
        time.sleep(0.2)
        crocket(f"send --address {master_of(broker)} orders -m {broker}")
        handle = received(channel, stream)[broker]
        for one in handle.replace(broker.encode(), b"unknown"), handle:
            code = field(channel.call("AckMessage", {1: {2: "simple"}, 2: {2: "orders"}, 3: {1: "id", 2: one}})[0], 1, 1)
            assert (code == OK) == (one == handle), (one, code)
    will_say(r"^simple +\d+ +0 ", "groups")


def a_consumer_is_known_from_its_first_call():
    channel, broker = sdk("pushed"), "broker-b" if IS_BALANCED else "broker-a"
    assert list(received(channel, receive(channel, "push", broker=broker, renews=True))) == [broker]
    assert field(channel.call("Heartbeat", {1: {2: "push"}})[0], 1, 1) == OK
    members = f"admin consumerConnection -g push -b {master_of(broker)}"
    will_say("pushed", members)
    channel.call("NotifyClientTermination", {1: {2: "push"}})
    until(lambda: "pushed" not in output(members), 20, "the master forgets it")
    # Only a message that is renewed comes back before its minute is over.
    assert list(received(other := sdk("other"), receive(other, "push", broker=broker, renews=True))) == [broker]


def the_namespace_of_node_counts():
    for topic in "red%orders", "red%only":
        crocket(f"create topic {topic} --queues 1")
        crocket(f"send --address {master_of('broker-a')} {topic} -m red")
    crocket(f"send --address {master_of('broker-a')} orders -m outside")
    node = sdk("node", language="HTTP", namespace="red")
    assert field(node.call("QueryRoute", {1: {2: "only"}})[0], 1, 1) == OK
    assert list(received(node, receive(node, "fresh"))) == ["red"]
    crocket("create group red%simple")  # as another subscription would
    assert list(received(node, receive(node, "simple"))) == ["outside"], "it has read that topic before"
    crocket("reset group red%simple --topic red%orders --to start")
    until(lambda: list(received(node, receive(node, "simple", wait_ms=500))) == ["red"], 30, "the replica has the offsets")


def the_namespace_counts_for_topics_of_other_brokers():
    for topic in "far", "red%far", "red%new":
        crocket(f"admin updateTopic -b {master_of('broker-b')} -t {topic} -r 1 -w 1")
        crocket(f"send --address {master_of('broker-b')} {topic} -m {topic}")
        for address in name_servers():
            will_say("broker-b", f"admin topicRoute -t {topic} -n {address}")
    node = sdk("node", language="HTTP", namespace="red")
    for topic, body in ("far", "far"), ("new", "red%new"):
        assert list(received(node, receive(node, topic, topic, "broker-b", renews=True))) == [body]


def operators_reach_a_consumer():
    channel = sdk("asked")
    stream = channel.begin("Telemetry", {2: {1: PUSH_CONSUMER, 6: {1: {2: "asked"}, 2: {1: {2: "orders"}}}}}, ends=False)

    def command(*path):
        channel.call("Heartbeat", {1: {2: "asked"}})
        return [value for response in channel.responses(stream) if (value := field(response, *path))]

    crocket("create group asked")
    crocket("set group asked --retries 2")
    until(lambda: 3 in command(2, 3, 1), 30, "it gets the new number of attempts")
    will_say("asked", f"admin consumerConnection -g asked -b {master_of('broker-a')}")
    with ThreadPoolExecutor() as pool:
        status = pool.submit(output, f"admin consumerStatus -g asked -i asked -s -b {master_of('broker-a')}")
        while not status.done():
            for nonce in command(6, 1):
                channel.begin("Telemetry", {3: {1: nonce, 2: "its stack"}}, ends=False)
        assert "its stack" in status.result(), status.result()


def an_sdk_is_listed_once_with_its_own_address():
    master, channels = master_of("broker-a"), [Channel(f"127.0.0.{number}:8081", "twice", source="127.0.0.77") for number in (2, 3)]
    for channel in channels:
        channel.begin("Telemetry", {2: {1: PUSH_CONSUMER, 6: {1: {2: "twice"}, 2: {1: {2: "orders"}}}}}, ends=False)
    members = f"admin consumerConnection -g twice -b {master}"
    will_say(r"^twice +127\.0\.0\.77:\d+ +\w+ +V5_0_0$", lambda: "\n".join(map(str.rstrip, output(members).splitlines())))
    connection = Connection(master, 30)
    until(lambda: connection.ask(CONSUMER_LIST, dict(consumerGroup="twice"))[2].count(b"twice") == 2, 30, "both replicas report it")
    assert output(members).count("127.0.0.77:") == 1


def a_half_message_registers_its_sender(address, topic):
    crocket(f"create topic red%{topic} --type transaction")
    channel, checks = Channel(address, topic), []
    channel.socket.settimeout(60)
    half = {1: {1: {1: "red", 2: topic}, 3: {3: topic, 6: 4}, 4: "open"}}

    def is_checked(stream):
        checks[:] = [field(check, 1, 1, 2) for command in channel.responses(stream) if (check := field(command, 5))]
        return checks

    for is_first in True, False:  # later settings do not end it
        stream = channel.begin("Telemetry", {2: {1: PRODUCER, 5: {1: {1: "red", 2: "orders"}}}}, ends=False)
        if is_first:
            until(lambda stream=stream: channel.responses(stream), 30, "it gets its settings")
            until(lambda: field(channel.call("SendMessage", half)[0], 1, 1) == OK, 30, "the half message is stored")
        until(lambda stream=stream: is_checked(stream), 60, f"a check comes through {address}")
        assert checks[0].decode() == topic


def a_commit_overrides_a_check_across_a_failover():
    """As Go's SDK, this one does not say that a decision comes from a check."""
    producer, checker, checks = Grpc(name_servers()[2], REPLICA), sdk("checker"), {}
    stream = checker.begin("Telemetry", {2: {1: PRODUCER, 5: {1: {2: "payments"}}}}, ends=False)
    halves = [producer.send("payments", str(number), half=True) for number in range(8)]

    def all_are_checked():
        checks.update({field(check, 1, 3, 3): field(check, 2) for command in checker.responses(stream) if (check := field(command, 5))})
        return len(checks) == len(halves)

    until(all_are_checked, 60, "the checks reach the producer")
    for ids in checks.items():
        producer.decide(halves[0].handle[0], "payments", *ids, False)
    servers[1].crash()
    for half in halves * 2:
        patiently(lambda half=half: producer.end_transaction(half, True))
    will_say("^01234567$", lambda: "".join(sorted(crocket("tail payments --from-beginning --end --raw", check=False).stdout.split())))


KEYS = dict(
    grpcBehindBalancer=sys.argv[1],
    slowMasterStepsAside="false",
    transactionTimeOut=100,
    transactionCheckInterval=1000,
    transactionCheckMax=1000,
    grpcClientConsumerMinLongPollingTimeoutMillis=0,
)
start_cluster(**KEYS)
crocket("create topic orders --queues 1")
crocket("create topic payments --type transaction")
routes_outlive_a_master()
if IS_BALANCED:
    keys_of_an_older_topic_keep_their_brokers()
    queues_are_the_weights_of_brokers()
    the_namespace_counts_for_topics_of_other_brokers()
else:
    a_group_with_an_older_replica_has_no_list()
    a_drained_machine_leaves_the_lists_until_it_is_back()
a_message_on_any_broker_wakes_a_receive()
a_consumer_is_known_from_its_first_call()
the_namespace_of_node_counts()
operators_reach_a_consumer()
an_sdk_is_listed_once_with_its_own_address()
a_half_message_registers_its_sender(REPLICA, "refunds")
if IS_BALANCED:
    servers.start("proxy", f"proxy -n {name_servers()[2]} --grpc-port 18081 --remoting-port -1")
a_half_message_registers_its_sender("127.0.0.1:18081" if IS_BALANCED else "127.0.0.1:8081", "fees")
a_commit_overrides_a_check_across_a_failover()
