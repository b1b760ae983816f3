"""The first group of a topic that nobody has read starts at its oldest message, on all brokers alike. Later groups start at the end, and
a start that was chosen wins. No queue is young here, as on a busy broker.
"""

import json
import os
import re
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness.brokers import create_topic, start_broker, start_name_server
from harness.machines import run, until
from harness.protocols import frames, now_ms
from harness.protocols.remoting import COMMITTED, HEARTBEAT, NO_OFFSET, NOT_FOUND, OFFSET_MOVED, POLLING_TIMEOUT, POP, PULL
from harness.servers import CROCKET, START_S, crocket, lines, servers, will_say

SEARCH, MAX_OFFSET, TOPIC_CONFIG = 29, 30, 351
PORTS = dict(a=10911, b=10921, c=10931)
COUNT = 3  # messages on each broker
APPLICATION = """
import crocket, json, sys, time
topic, settings = sys.argv[1], json.loads(sys.argv[2])
with crocket.Producer() as producer, crocket.Consumer("own", topic, **settings) as consumer:
    bodies, end = set(), time.monotonic() + 60
    while not (b"new" in bodies and len(bodies) > int(sys.argv[3])) and time.monotonic() < end:
        bodies.update(message.body for message in consumer.poll(100, timeout=0.5))
        producer.send(crocket.Message(topic, "new"))
print(*sorted(body.decode() for body in bodies))
"""


def start(name):
    start_broker(name, name, PORTS[name], f"--http-port {PORTS[name] + 4}", accessMessageInMemoryMaxRatio=0)


def connect(broker):
    return frames.Connection(f"127.0.0.1:{PORTS[broker]}", START_S)


def fill(topic, brokers="ab", create=True):
    for broker in brokers if create else ():
        create_topic(topic, f"-b 127.0.0.1:{PORTS[broker]}")
    for broker in brokers:
        crocket(f"send {topic} -q --address 127.0.0.1:{PORTS[broker]} --queue 0", input=lines(1, COUNT))
        will_say(f'"brokerName":"{broker}"', f"admin topicRoute -t {topic}")


def pops(group, topic, broker):
    """Returns whether the group gets all messages. Otherwise it gets the last one."""
    how = dict(queueId=0, maxMsgNums=32, invisibleTime=600000, pollTime=20000, bornTime=now_ms(), initMode=1)
    body = connect(broker).ask(POP, dict(how, consumerGroup=group, topic=topic), good=(0, NOT_FOUND, POLLING_TIMEOUT))[2]
    count = len(list(frames.records(body)))
    assert count in (1, COUNT), (group, topic, broker, count)
    return count == COUNT


def join(broker, group, topic, kind="PASSIVELY", model="CLUSTERING", where="LAST_OFFSET", assigns=False):
    connection = connect(broker)
    member = dict(groupName=group, consumeType=f"CONSUME_{kind}", messageModel=model, consumeFromWhere=f"CONSUME_FROM_{where}")
    member["subscriptionDataSet"] = [] if assigns else [dict(topic=topic, subString="*", expressionType="TAG")]
    connection.ask(HEARTBEAT, {}, json.dumps(dict(clientID=group, consumerDataSet=[member])).encode())
    return connection


def pull(connection, group, topic, offset):
    """Returns the offset at which the consumer reads."""
    how = dict(queueOffset=offset, maxMsgNums=32, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subVersion=0, subscription="*")
    fields = dict(how, consumerGroup=group, topic=topic, queueId=0, expressionType="TAG")
    code, fields, _ = connection.ask(PULL, fields, good=(0, NOT_FOUND, OFFSET_MOVED))
    return int(fields["nextBeginOffset"] if code == OFFSET_MOVED else offset)


def pulls_from(group, topic, broker, chooses=MAX_OFFSET, **member):
    """Finds the start as Java's consumers do."""
    connection, queue = join(broker, group, topic, **member), dict(consumerGroup=group, topic=topic, queueId=0)
    code, fields, _ = connection.ask(COMMITTED, queue, good=(0, NO_OFFSET))
    if code == NO_OFFSET:
        fields = connection.ask(chooses, dict(queue, timestamp=now_ms() + 1000))[1]
    return pull(connection, group, topic, fields["offset"])


def is_marked(broker, topic):
    servers[broker].end()
    table = frames.loads(Path(broker, "config/topics.json").read_bytes())["topicConfigTable"]
    return "local.unread" in table[topic].get("attributes", {})


def first_and_later_groups():
    fill("popped")
    assert b"unread" not in connect("a").ask(TOPIC_CONFIG, dict(topic="popped"))[2]
    crocket("tail popped --from-beginning --end")
    assert pull(join("a", "all", "popped", model="BROADCASTING"), "all", "popped", COUNT) == COUNT
    assert pops("first", "popped", "a")
    assert not pops("later", "popped", "b")
    assert pops("first", "popped", "b")
    fill("pulled", create=False)
    assert pulls_from("first", "pulled", "a") == 0
    assert [pulls_from("later", "pulled", broker) for broker in "ba"] == [COUNT, COUNT]
    assert pulls_from("first", "pulled", "b") == 0
    fill("lite")
    assert [pulls_from("lite", "lite", broker, kind="ACTIVELY") for broker in "ab"] == [0, 0]
    fill("received", "a")
    url = f"http://127.0.0.1:{PORTS['a'] + 4}/topics/received/messages/receive?consumer=web&max=16&wait=20"
    assert run("curl", "-fsS", "--noproxy", "*", "-X", "POST", url, seconds=START_S).stdout.count('"body"') == COUNT


def a_group_that_begins_in_an_empty_queue():
    create_topic("uneven", f"-b 127.0.0.1:{PORTS['a']}")
    fill("uneven", "b")
    assert [pulls_from("first", "uneven", broker) for broker in "ab"] == [0, 0]


def chosen_starts_win():
    for topic in "reset", "timed", "searched", "sought", "assigned":
        fill(topic)
    crocket("reset group first --topic reset --to end")
    assert [pulls_from("first", "reset", broker) for broker in "ab"] == [COUNT, COUNT]
    assert [pulls_from("timed", "timed", broker, SEARCH, where="TIMESTAMP") for broker in "ab"] == [COUNT, COUNT]
    assert [pulls_from("searches", "searched", broker, SEARCH, kind="ACTIVELY") for broker in "ab"] == [COUNT, COUNT]
    assert [pull(join(broker, "seeks", "sought", kind="ACTIVELY"), "seeks", "sought", 2) for broker in "ab"] == [2, 2]
    # With assign(), a pull at the end may follow seekToEnd(). It must not be set back, so the consumer is told its start.
    assigned = join("a", "assigns", "assigned", kind="ACTIVELY", assigns=True)
    assert int(assigned.ask(COMMITTED, dict(consumerGroup="assigns", topic="assigned", queueId=0))[1]["offset"]) == 0
    assert pull(assigned, "assigns", "assigned", COUNT) == COUNT
    assert not pops("later", "timed", "a")


def own_clients():
    build, top = Path(CROCKET).parent, Path(__file__).parents[3]
    sanitizer = " ".join(re.findall(r"/\S*san\.so\S*", run("ldd", str(build / "libcrocket.so")).stdout))
    shutil.copy(top / "include/crocket/crocket.h", shutil.copytree(top / "python/crocket", "python/crocket"))
    env = os.environ | dict(PYTHONPATH="python", LD_LIBRARY_PATH=str(build), LD_PRELOAD=sanitizer, ASAN_OPTIONS="detect_leaks=0")
    end, popping = dict(consumeFromWhere="CONSUME_FROM_LAST_OFFSET"), dict(popConsumer=True)
    for number, settings in enumerate([{}, popping, end, end | popping]):
        fill(f"own{number}", "a")
        is_named = "consumeFromWhere" in settings
        words = f"own{number}", json.dumps(settings), str(0 if is_named else COUNT)
        got = run(sys.executable, "-B", "-c", APPLICATION, *words, env=env, seconds=120).stdout.split()
        assert "new" in got and ("1" in got) != is_named, (settings, got)


def groups_that_start_together():
    for number in range(5):
        topic = f"together{number}"
        fill(topic)
        starts = [(group, topic, broker) for group, broker in (("x", "a"), ("y", "b"), ("x", "b"), ("y", "a"))]
        with ThreadPoolExecutor(4) as threads:
            x_at_a, y_at_b, x_at_b, y_at_a = threads.map(lambda start: pulls_from(*start), starts)
        assert x_at_a == x_at_b and y_at_a == y_at_b and 0 in (x_at_a, y_at_a), (x_at_a, x_at_b, y_at_a, y_at_b)


def a_deleted_first_group_has_no_successor():
    fill("deleted")
    assert pops("gone", "deleted", "a")
    crocket("delete group gone --with-offsets --yes")
    assert not pops("next", "deleted", "b")
    crocket("create group gone")
    assert not pops("gone", "deleted", "a")


def new_and_restarted_brokers():
    for topic in "waiting", "away", "older":
        fill(topic)
    start("c")
    fill("waiting", "c")
    fill("popped", "c")
    assert not pops("third", "popped", "c")
    assert is_marked("b", "older")
    path = Path("b/config/topics.json")
    topics = frames.loads(path.read_bytes())
    topics["topicConfigTable"]["older"]["attributes"] = {}  # as an older release has created it
    path.write_text(json.dumps(topics))
    assert pops("first", "away", "a")
    start("b")
    queue = dict(consumerGroup="first", topic="away", queueId=0, setZeroIfNotFound=False)
    until(lambda: connect("b").ask(COMMITTED, queue, good=(0, NO_OFFSET))[0] == 0, START_S, "b knows the first group")
    assert not pops("later", "away", "b")
    assert pops("first", "away", "b")
    assert not pops("first", "older", "a")
    assert all(pops("first", "waiting", broker) for broker in "cba")
    assert not is_marked("a", "popped")


start_name_server()
for name in "ab":
    start(name)
first_and_later_groups()
a_group_that_begins_in_an_empty_queue()
chosen_starts_win()
own_clients()
groups_that_start_together()
a_deleted_first_group_has_no_successor()
new_and_restarted_brokers()
