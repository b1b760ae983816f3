"""Rates, hand-overs and HTTP receives among several brokers: whom they involve, and what a broker that hangs costs."""

import json
import re
import subprocess
import urllib.request

from harness.machines import suspend, until
from harness.protocols import frames
from harness.protocols.remoting import COMMIT, HEARTBEAT, NOT_FOUND, PULL, SEND, Remoting
from harness.servers import CROCKET, NAMES, crocket, servers

GET_CLAIMS, GET_HANDOVER, MEMBERS, ALL_GROUPS = 7700120, 7700130, 38, 201
PORTS = {name: 11000 + 10 * number for number, name in enumerate(("0", "a", "b", "c", "d", "slave", "other"))}
client = Remoting(NAMES)


def start(name, **keys):
    port = PORTS[name]
    ports = f"--broker-port {port} --grpc-port {port + 3} --http-port {port + 4} --console-port {port + 5} --remoting-port -1"
    small = dict(brokerName=name, haListenPort=port + 1, mappedFileSizeCommitLog=1 << 22, eventLoops=1)
    servers.start(name, f"broker --data {name} -n {NAMES} --advertise 127.0.0.1 {ports}", **(small | keys))
    until(lambda: f":{port}" in crocket("admin clusterList").stdout, 30, f"{name} has registered")


def at(name, *request, by=client, **more):
    return by.ask(f"127.0.0.1:{PORTS[name]}", *request, **more)


def create(topic, names):
    for name in names:
        crocket(f"admin updateTopic -b 127.0.0.1:{PORTS[name]} -t {topic} -r 1 -w 1")
    until(lambda: len(client.brokers(topic)) == len(names), 30, f"{topic} has its route")


def send(name, topic):
    at(name, SEND, dict(a="p", b=topic, c="TBW102", d=1, e=0, f=0, g=0, h=0, j=0, i=""), b"x")


def pull(name, group, topic, offset=0, by=client):
    """Commits the offset, and returns whether a message came."""
    how = dict(queueOffset=offset, maxMsgNums=1, sysFlag=5, commitOffset=offset, suspendTimeoutMillis=0, subscription="*", subVersion=0)
    return at(name, PULL, dict(how, consumerGroup=group, topic=topic, queueId=0), good=(0, NOT_FOUND), by=by)[0] == 0


def served(name, request):
    with urllib.request.urlopen(f"http://127.0.0.1:{PORTS[name] + 5}/metrics", timeout=30) as page:
        return sum(map(int, re.findall(rf'_count\{{.*request_code="{request}".*\}} (\d+)', page.read().decode())))


def shares_are(group, topics, share):
    """Reads at each of the brokers, so that all want everything."""
    found = []
    for name, topic in topics.items():
        for _ in range(3):
            pull(name, group, topic)
        found.append(json.loads(at(name, GET_CLAIMS, {}, b"{}")[2])["groups"].get(group, {}).get("has", 0))
    return all(abs(one - share) < 0.02 for one in found)


def divide_a_rate():
    """No broker knows all topics of the group, and it sends no heartbeats."""
    topics = dict(a="left", b="right", c="right")
    crocket("admin updateSubGroup -c DefaultCluster -g paced --attributes +consume.rate=10")
    for name, topic in topics.items():
        send(name, topic)
    until(lambda: shares_are("paced", topics, 1 / 3), 60, "each broker has a third")
    assert served("d", "get_rate_claims") == served("other", "get_rate_claims") == 0, "brokers without the group's topics are asked"


def lose_the_broker_that_divides():
    servers["a"].kill()
    until(lambda: shares_are("paced", dict(b="right", c="right"), 1 / 2), 60, "the next broker divides the rate")


def retire_through_a_slave():
    """After switchMaster, clients read from the former master until they get a new route."""
    crocket("admin updateSubGroup -c DefaultCluster -g calm --attributes +handover=calm,+handover.limit=60")
    until(lambda: b"handover" in at("slave", ALL_GROUPS, {})[2], 30, "the slave has the group")
    staying, leaving = Remoting(NAMES), Remoting(NAMES)
    for member in (staying, leaving):
        member.join("right", "calm")
        at("slave", HEARTBEAT, {}, json.dumps(dict(clientID=member.id, consumerDataSet=[dict(groupName="calm")])).encode(), by=member)
    for name in "bc":
        at(name, COMMIT, dict(consumerGroup="calm", topic="right", queueId=0, commitOffset=1))

    def is_steady(name):
        state = json.loads(at(name, GET_HANDOVER, dict(consumerGroup="calm"))[2])
        return state["phase"] == "steady" and sum(member["listed"] for member in state["members"]) == 2

    until(lambda: is_steady("b") and is_steady("c"), 60, "both members are listed")
    send("b", "right")
    until(lambda: pull("slave", "calm", "right", 1, by=leaving), 30, "a member gets a message from the slave")
    send("b", "right")  # nobody has it, and the master has to know that
    command = subprocess.Popen([CROCKET, "admin", "retireConsumer", "-g", "calm", "-i", leaving.id, "--timeout", "30"])
    until(lambda: json.loads(at("b", GET_HANDOVER, dict(consumerGroup="calm"))[2])["phase"] == "draining", 30, "the hand-over begins")
    assert not pull("slave", "calm", "right", 2, by=leaving), "the slave gives out messages during the hand-over"
    assert command.wait() == 0
    assert frames.loads(at("slave", MEMBERS, dict(consumerGroup="calm"))[2])["consumerIdList"] == [staying.id], "the slave has a list of its own"


def retire_before_a_heartbeat():
    """A replica that was away for a moment becomes master, and a client greets it only with its next heartbeat."""

    def count(name, what):
        return sum(member[what] for member in json.loads(at(name, GET_HANDOVER, dict(consumerGroup="late"))[2])["members"])

    crocket("admin updateSubGroup -c DefaultCluster -g late --attributes +handover=calm")
    staying, leaving = Remoting(NAMES), Remoting(NAMES)
    subscription = dict(topic="right", subString="*", expressionType="TAG", subVersion=1)
    consumer = dict(groupName="late", consumeType="CONSUME_PASSIVELY", messageModel="CLUSTERING", subscriptionDataSet=[subscription])
    heartbeat = json.dumps(dict(clientID=leaving.id, consumerDataSet=[consumer])).encode()
    at("b", HEARTBEAT, {}, heartbeat, by=leaving)
    until(lambda: count("b", "listed") == 1, 30, "one master lists the consumer")
    staying.join("right", "late")
    until(lambda: count("b", "listed") == 2 and count("c", "listed") == 1, 60, "both list the other one")
    until(lambda: len(client.brokers("%RETRY%late")) == 2, 30, "the retry topic has its route")
    for name in "bc":
        at(name, COMMIT, dict(consumerGroup="late", topic="right", queueId=0, commitOffset=3))
    asked = served("b", "get_handover")
    command = subprocess.Popen([CROCKET, "admin", "retireConsumer", "-g", "late", "-i", leaving.id])
    until(lambda: command.poll() is not None or served("b", "get_handover") > asked + 20, 30, "the command asks")
    assert not count("b", "retired"), "it is retired before all masters know it"
    at("c", HEARTBEAT, {}, heartbeat, by=leaving)
    assert command.wait() == 0 and count("b", "retired") and count("c", "retired")


def receive_beside_a_hanging_broker():
    def receive():
        url = f"http://127.0.0.1:{PORTS['b'] + 4}/topics/wide/messages/receive?consumer=web&invisible=600"
        with urllib.request.urlopen(url, b"", timeout=30) as response:
            return json.load(response)["messages"]

    create("wide", "bcd")
    assert not receive()
    pops = served("c", "pop_message")
    for _ in range(30):
        assert not receive()
    assert served("c", "pop_message") - pops < 30 and served("c", "notification"), "an empty receive pops from one broker after the other"
    suspend(servers["d"])
    send("c", "wide")
    until(receive, 30, "the messages of other brokers arrive")


servers.start("names", "namesrv --data names")
for broker in "abcd":
    start(broker)
start("slave", brokerName="b", brokerId=1, brokerRole="SLAVE")
start("other", brokerClusterName="Other")
create("left", "a")
create("right", "bc")
for broker in "bc":
    send(broker, "right")
retire_through_a_slave()
retire_before_a_heartbeat()
divide_a_rate()
lose_the_broker_that_divides()
receive_beside_a_hanging_broker()
