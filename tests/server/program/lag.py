"""consumerProgress, the Admin service, metrics, the console and top report the same lag, however a group consumes."""

import json
import urllib.request

from harness.machines import suspend, until
from harness.protocols import frames, now_ms
from harness.protocols.admin_service import OK, ask_admin, connect_consumer
from harness.protocols.grpc import duration
from harness.protocols.http2 import field
from harness.protocols.remoting import ACK, COMMIT, HEARTBEAT, POP, Remoting
from harness.servers import NAMES, crocket, exits, printed, servers

ADMIN, PROXY, STORED = 8088, 18081, 10
remoting = Remoting(NAMES)

# ---- the tools: each returns None if it does not know the lag ----


def get(path):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:8080{path}") as page:
        return page.read().decode()


def row(rows, key, name):
    return next((one for one in rows if one[key] == name), {})


def progress(options):
    done = crocket(f"admin consumerProgress --json {options}", check=False)
    return None if done.returncode else json.loads(done.stdout)["diffTotal"]


def accumulation(group, more=None, number=3):
    response = ask_admin(ADMIN, "DescribeGroupAccumulation", {2: {2: group}} | (more or {}))
    return (field(response, 2, number) or 0) if field(response, 1, 1) == OK else None


def metric(name, group):
    lines = [line for line in get("/metrics").splitlines() if line.startswith(name + "{") and f'group="{group}"' in line]
    return sum(float(line.split()[-1]) for line in lines)


# A group has the name of its topic, and a topic only that group.
TOOLS = {
    "consumerProgress": lambda name: progress(f"-g {name}"),
    "consumerProgress of all groups": lambda name: row(printed("admin consumerProgress")["groups"], "group", name).get("diffTotal"),
    "the Admin service": accumulation,
    "the console": lambda name: row(json.loads(get("/api/groups?size=100"))["items"], "name", name).get("lag"),
    "top": lambda name: row(printed("top --once")["groups"], "group", name).get("lag"),
    "groups": lambda name: row(printed("groups")["groups"], "group", name).get("lag"),
}
TOOLS_FOR_TOPIC = {
    "consumerProgress -t": lambda name: progress(f"-g {name} -t {name}"),
    "the Admin service for the topic": lambda name: accumulation(name, {3: {2: name}}),
    "top for the topic": lambda name: row(printed("top --once")["topics"], "topic", name).get("lag"),
    "statsAll": lambda name: row(printed(f"admin statsAll -t {name}")["stats"], "consumerGroup", name).get("accumulation"),
}
METRICS = {
    "the metrics": lambda name: metric("rocketmq_consumer_lag_messages", name),
    "the exporter's metrics": lambda name: metric("rocketmq_group_diff", name) + metric("rocketmq_group_retrydiff", name),
}


def agree(tools, name, wanted, situation):
    def wrong():
        return {tool: got for tool, ask in tools.items() if (got := ask(name)) != wanted}

    try:
        until(lambda: not wrong(), 10, situation)  # acknowledgements and routes take a moment
    except TimeoutError:
        raise SystemExit(f"{situation}: the lag is {wanted}, but {wrong()}") from None


def expect(name, situation, lag, in_flight=0, in_topic=None):
    agree(TOOLS | METRICS, name, lag, situation)
    agree(TOOLS_FOR_TOPIC, name, lag if in_topic is None else in_topic, situation)
    tools = {
        "consumerProgress": lambda name: printed(f"admin consumerProgress -g {name}")["inflightTotal"],
        "the Admin service": lambda name: accumulation(name, number=1),
        "the metrics": lambda name: metric("rocketmq_consumer_inflight_messages", name),
    }
    agree(tools, name, in_flight, f"{situation}, in flight")


# ---- situations ----


def create(name, topic="-r 1 -w 1", group="", stored=STORED):
    crocket(f"admin updateTopic -c DefaultCluster -t {name} {topic}")
    crocket(f"admin updateSubGroup -c DefaultCluster -g {name} {group}")
    until(lambda: remoting.brokers(name), 10, f"{name} has a route")
    for _ in range(stored):
        remoting.send(name, "x")
    return remoting.writer(name)


def commit(broker, name, offset, topic=None):
    remoting.at(broker, COMMIT, dict(consumerGroup=name, topic=topic or name, queueId=0, commitOffset=offset))


def join(broker, name):
    subscriptions = [dict(topic=topic, subString="*") for topic in (name, f"%RETRY%{name}")]
    consumer = dict(groupName=name, consumeType="CONSUME_PASSIVELY", messageModel="CLUSTERING", subscriptionDataSet=subscriptions)
    remoting.at(broker, HEARTBEAT, {}, json.dumps(dict(clientID=name, consumerDataSet=[consumer])).encode())


def pop(broker, name, count, invisible_ms=600000, order=False):
    """Returns a function that acknowledges the message at an offset."""
    how = dict(queueId=0, maxMsgNums=count, invisibleTime=invisible_ms, pollTime=0, bornTime=now_ms(), initMode=0, order=order)
    _, fields, body = remoting.at(broker, POP, dict(how, consumerGroup=name, topic=name))
    assert len(list(frames.records(body))) == count
    handle = f"0 {fields['popTime']} {invisible_ms} {999 if order else fields['reviveQid']} 0 {broker.name} 0"
    return lambda offset: remoting.at(broker, ACK, dict(consumerGroup=name, topic=name, queueId=0, offset=offset, extraInfo=f"{handle} {offset}"))


def pull():
    broker = create("pull")
    join(broker, "pull")
    consumed = list(remoting.consume("pull", "pull", 4))
    expect("pull", "pull", STORED - 4)
    commit(broker, "pull", 1)
    expect("pull", "pull, committed in part", STORED - 1, in_flight=3)
    commit(broker, "pull", 4)
    commit(broker, "pull", 0, "%RETRY%pull")
    remoting.send_back(consumed[0], "pull", 1)
    expect("pull", "retry topic", STORED - 4 + 1, in_topic=STORED - 4)
    create("former")
    commit(broker, "pull", 0, "former")
    expect("pull", "a topic that the consumers no longer subscribe to", STORED - 4 + 1, in_topic=STORED - 4)


def unusual_queues():
    broker = create("ahead", "-r 2 -w 2")
    commit(broker, "ahead", STORED + 5)
    remoting.at(broker, 310, dict(a="p", b="ahead", c="TBW102", d=1, e=1, f=0, g=now_ms(), h=0, j=0), b"x")
    expect("ahead", "an offset beyond the end of one queue, and none in the other", 1)
    crocket("admin updateTopic -c DefaultCluster -t ahead -r 2 -w 1")
    expect("ahead", "fewer write queues than read queues", 1)


def pop_in_flight():
    acknowledge = pop(create("pop"), "pop", 4)
    acknowledge(2)
    expect("pop", "pop", STORED - 1, in_flight=3)


def ordered_pop():
    acknowledge = pop(create("ordered"), "ordered", 4, order=True)
    acknowledge(0)
    acknowledge(2)
    expect("ordered", "ordered pop", STORED - 2, in_flight=2)


def pop_retries():
    broker = create("retries")
    consumer, _ = connect_consumer(8081, "consumer", "retries", "retries")
    pop(broker, "retries", STORED, invisible_ms=1000)
    until(lambda: "%RETRY%retries+retries" in crocket("admin topicList").stdout, 60, "retries")
    expect("retries", "pop retries, consumer connected", STORED)
    crocket("admin updateSubGroup -c DefaultCluster -g copy")
    crocket("admin cloneGroupOffset -s retries -d copy -t %RETRY%retries+retries")
    assert progress("-g copy") == STORED, "cloneGroupOffset has left out the retries"
    crocket("admin deleteSubGroup -c DefaultCluster -g copy -r true --yes")
    consumer.call("NotifyClientTermination", {1: {2: "retries"}})
    expect("retries", "pop retries, consumer gone", STORED)


def lite_topics():
    broker = create("lite", "-r 1 -w 1 -a +message.type=LITE", "--attributes +lite.bind.topic=lite", stored=0)
    join(broker, "lite")
    for name, count in ("a", 2), ("b", 3), ("unsubscribed", 4):
        for _ in range(count):
            remoting.send("lite", "x", lite=name)
    assert len([message for name in "ab" for message in remoting.consume_lite("lite", "lite", name)]) == 5
    remoting.send("lite", "x", lite="a")
    exits(1, "group lite reads the lite topics of lite", "reset group lite -t lite --to start")  # it left a lag that nobody consumes
    expect("lite", "lite topics", 6, in_flight=5)
    assert printed("admin getLiteGroupInfo -p lite -g lite")["totalLagCount"] == 6
    assert [accumulation("lite", {4: name}) for name in ("a", "b", "unused")] == [3, 3, 0]
    assert accumulation("lite", {4: "a"}, number=1) == 2


def behind_proxy():
    servers.start("proxy", f"proxy -n {NAMES} --grpc-port {PROXY} --remoting-port {PROXY - 1}")
    create("proxied")
    consumer, _ = connect_consumer(PROXY, "consumer", "proxied", "proxied")
    request = {1: {2: "proxied"}, 2: {1: {2: "proxied"}, 2: -1}, 3: {1: 1, 2: "*"}, 4: 4, 5: duration(600000), 7: duration(5000)}
    assert sum(bool(field(response, 2)) for response in consumer.call("ReceiveMessage", request)) == 4
    expect("proxied", "pop through a proxy", STORED, in_flight=4)


def second_broker():
    servers.start("b", f"broker -n {NAMES} --data b --broker-port 10921 --grpc-port 8091", brokerName="broker-b", **KEYS)
    until(lambda: len(remoting.masters()) == 2, 10, "the second broker is registered")


def added_broker():
    """The second broker gets offsets of the group with the topic, but neither its configuration nor its retry topic."""
    crocket("admin updateTopic -b 127.0.0.1:10911 -t added -r 1 -w 1")
    until(lambda: remoting.brokers("added"), 10, "added has a route")
    for group in "added", "deleted":
        crocket(f"admin updateSubGroup -b 127.0.0.1:10911 -g {group}")
        commit(remoting.writer("added"), group, 0, "added")
    join(remoting.writer("added"), "added")
    crocket("admin deleteSubGroup -c DefaultCluster -g deleted --yes")
    crocket("admin updateTopic -b 127.0.0.1:10921 -t added -r 1 -w 1")
    until(lambda: len(remoting.brokers("added")) == 2, 10, "both brokers have the topic")
    for broker in remoting.brokers("added"):
        remoting.at(broker, 310, dict(a="p", b="added", c="TBW102", d=1, e=0, f=0, g=now_ms(), h=0, j=0), b"x")
    agree(TOOLS | TOOLS_FOR_TOPIC, "added", 2, "a broker has only the offsets")
    assert TOOLS["top"]("deleted") is None


def lost_broker():
    create("both")
    until(lambda: len(remoting.brokers("both")) == 2, 10, "both brokers have the topic")
    for broker in remoting.brokers("both"):
        join(broker, "both")
        commit(broker, "both", 0)
    tools = TOOLS | TOOLS_FOR_TOPIC
    agree(tools, "both", STORED, "two brokers")
    lite = {"the Admin service for a lite topic": lambda _: accumulation("lite", {4: "a"})}
    agree(lite, "lite", 3, "a broker without the group")
    suspend(servers["b"])
    agree(lite | {name: TOOLS[name] for name in ("the Admin service", "top")}, "both", None, "a broker hangs")
    servers["b"].kill()
    until(lambda: len(remoting.masters()) == 1, 10, "the name server misses the broker")
    agree(tools | lite, "both", None, "a broker has died")


KEYS = dict(enableLmq="true", enableMultiDispatch="true", mappedFileSizeCommitLog=1 << 20)
servers.start("a", "server --data a", grpcAdminServerEnable="true", grpcAdminServerPort=ADMIN, metricsExporterNames="BOTH", messageDelayLevel="1s", **KEYS)
for situation in pull, unusual_queues, pop_in_flight, ordered_pop, pop_retries, lite_topics:
    situation()
behind_proxy()
second_broker()
added_broker()
lost_broker()
