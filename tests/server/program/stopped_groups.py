"""A group that does not run gets the first messages on a further broker: when a send creates the topic there, and when updateTopic or
scale adds it while the topic's first broker is dead, hangs or is shut down. That holds if the group starts before that broker is
back, and if the further one or the name server restarts. The topic comes with its attributes. A group that begins while a broker is
away gets what that one stores later, by pop and by pull. scale keeps the messages for groups that only a missing broker may know.
"""

import json
import re
import signal

from harness.brokers import await_master, create_topic, start_broker, start_name_server
from harness.machines import run, suspend, until
from harness.protocols.frames import Connection
from harness.protocols.remoting import COMMITTED, HEARTBEAT, NO_OFFSET, NOT_FOUND, OFFSET_MOVED, PULL
from harness.servers import START_S, crocket, lines, says, servers, will_say

MAX_OFFSET, MIN_OFFSET, TOPIC_CONFIG = 30, 31, 351
PORTS = dict(a=10911, b=10921, c=10931)
A, B, C = (f"127.0.0.1:{port}" for port in PORTS.values())
PUSH_CONSUMERS = dict(push="CONSUME_FROM_LAST_OFFSET", first="CONSUME_FROM_FIRST_OFFSET")


def start(name):
    """A new group that pops begins at the last message, as it does in queues whose first one is no longer in memory."""
    start_broker(name, name, PORTS[name], f"--http-port {PORTS[name] + 4}", initPopOffsetByCheckMsgInMem="false")


def begin(topic):
    """Only broker a has the topic, and the offset of the group shop."""
    create_topic(topic, f"-b {A} -a +reserve.time=720")
    crocket(f"admin resetOffsetByTime -g shop -t {topic} -s now")


def send(topic):
    crocket(f"send {topic} -q --address {B} --queue 0", input=lines(1, 3))


def add_and_send(topic):
    create_topic(topic, f"-b {B}")
    send(topic)


def receive(broker, topic, query):
    url = f"http://127.0.0.1:{PORTS[broker] + 4}/topics/{topic}/messages/receive?{query}"
    return run("curl", "-fsS", "--noproxy", "*", "-X", "POST", url, seconds=START_S).stdout


def gets(group, topic, count):
    will_say('"brokerName":"b"', f"admin topicRoute -t {topic}")
    got = receive("b", topic, f"consumer={group}&max=16&wait=20")
    assert got.count('"body"') == count, got


def gets_all(topic):
    until(lambda: run("grep", "-rqa", f"{topic}@shop", "b/config", check=False).returncode == 0, 90, f"b has an offset of {topic}")
    gets("shop", topic, 3)


def await_attributes(topic):
    will_say("reserve.time.*720", lambda: Connection(B, 60).ask(TOPIC_CONFIG, dict(topic=topic))[2])


def first_pull(connection, group, topic):
    """Returns the offset at which a group begins to pull, found as Java's consumers do."""
    queue = dict(consumerGroup=group, topic=topic, queueId=0)
    if group in PUSH_CONSUMERS:
        member = dict(groupName=group, consumeType="CONSUME_PASSIVELY", messageModel="CLUSTERING", consumeFromWhere=PUSH_CONSUMERS[group])
        connection.ask(HEARTBEAT, {}, json.dumps(dict(clientID=group, consumerDataSet=[dict(member, subscriptionDataSet=[])])).encode())
    code, fields, _ = connection.ask(COMMITTED, queue, good=(0,) if group == "push" else (NO_OFFSET,))
    if code == NO_OFFSET:
        _, fields, _ = connection.ask(MIN_OFFSET if group == "first" else MAX_OFFSET, queue)
    offset = fields["offset"]
    how = dict(queueOffset=offset, maxMsgNums=32, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subVersion=0, subscription="*")
    code, fields, _ = connection.ask(PULL, dict(queue, **how, expressionType="TAG"), good=(0, NOT_FOUND, OFFSET_MOVED))
    return int(fields["nextBeginOffset"] if code == OFFSET_MOVED else offset)


start_name_server()
for name in "bca":
    start(name)
for group in "shop", "new":
    crocket(f"admin updateSubGroup -c DefaultCluster -g {group}")
for topic in "sent", "dead", "early", "scaled", "hanging", "stopped":
    begin(topic)
# The group alone is known only to broker a.
create_topic("shared", f"-b {A}")
crocket(f"admin updateSubGroup -b {A} -g alone")
crocket("admin resetOffsetByTime -g alone -t shared -s now")
add_and_send("shared")

send("sent")
gets_all("sent")
begin("added")
create_topic("added", f"-b {B}")
for topic in "sent", "added":
    await_attributes(topic)

# After the purge, consumers choose where they begin.
begin("away")
receive("a", "away", "consumer=shop")  # so that the others are later groups
add_and_send("away")
crocket("admin purgeTopic -t away")
send("away")
servers["b"].end()
for group in "pops", "push", "first", "chooses":
    receive("a", "away", f"consumer={group}")
start("b")
send("away")
gets("pops", "away", 3)
gets("new", "away", 1)
connection = Connection(B, 60)
offsets = [first_pull(connection, group, "away") for group in ("push", "first", "chooses", "unknown")]
connection.close()
assert offsets == [6, 3, 6, 9], offsets

servers["a"].crash()
will_say("broker a .* has been gone", "doctor")
for topic in "dead", "early", "unrelated":
    add_and_send(topic)
will_say("could not ask for the groups of topic dead: broker a does not run", servers["b"].log)
create_topic("scaled", f"-b {C}")
crocket("admin scale scaled --brokers b,c -w 0 --skip-missing")
send("scaled")
servers["c"].crash()
servers["b"].crash()
start("b")
gets("shop", "early", 3)
gets("new", "unrelated", 3)  # nobody knows which topics the dead brokers have
start("a")
gets_all("dead")
gets_all("scaled")
crocket("admin cleanGoneBrokers")
gets("new", "dead", 1)

suspend(servers["a"])
add_and_send("hanging")
servers["a"].send_signal(signal.SIGCONT)
gets_all("hanging")
await_attributes("hanging")

servers["a"].end()
servers["names"].end()
start_name_server()
await_master("b", PORTS["b"])
add_and_send("stopped")
gets("shop", "stopped", 3)
crocket("admin resetOffsetByTime -g shop -t stopped -s now --skip-missing")
start("c")
scale = "admin scale stopped --brokers c -w 0 --skip-missing"
advice = says("b started, or got topics such as stopped, while another broker was missing", scale)
crocket(re.search("needs them: crocket (.*)", advice)[1])
assert "was missing" not in says("still wait", scale), "the advice does not end the wait for unknown groups"

# The group of a broker that is shut down does not count as deleted.
says("group alone has 3 messages to consume", "admin scale shared --brokers c -w 0 --skip-missing")
