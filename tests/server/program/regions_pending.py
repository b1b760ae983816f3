"""What waits, and the groups, when a topic is in two regions."""
# An acting slave in a standby delivers no copy of a timed message.
# test regions_acting, patient: acting_slave
# Timed messages are delivered in one region only, and "mirror end" leaves no trace.
# test regions_ending, patient: there_and_back
# A forced switch keeps delayed and timed messages, and skips no pop in flight.
# test regions_forced, patient: forced lost_region_returns too_large
# Routes of other topics stay local; settings, pauses and retries of groups follow.
# test regions_groups: standby_groups just_before not_mirrored
# A group that is deleted in both regions stays deleted, and holds no messages.
# test regions_deleted_group: deleted_group
# Many timed messages are copied once, by two mirrors, and delivered once across a switch.
# test regions_many, patient: many
# Offsets in readable copies: rewinds, several switches, both ways.
# test regions_offsets: copy_offsets both_ways
# After a planned switch the old home can be turned off at once: all that has waited there is in the new one.
# test regions_planned: planned dead_letters_read dead_letters_resent retry_finished_elsewhere forwarded_half_returns twin_transactions
# Recalls are held during the pause of a switch.
# test regions_recalls: recalls_in_pause
# Retention in a standby keeps the copies of timed messages, and their recalls.
# test regions_retention, patient: expiring_standby
# A region returns after a forced switch with queues, brokers, groups and messages that the new home has never heard of.
# test regions_returned: unknown_to_new_home broker_added
# What searches and lists of groups show in two regions.
# test regions_tools: found_once lag_and_modes

import contextlib
import json
import random
import shutil
import signal
import subprocess
import sys
import time
import uuid
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness.machines import suspend, until
from harness.protocols import Refused, frames, now_ms, patiently
from harness.protocols.grpc import Grpc
from harness.protocols.remoting import ACK, COMMIT, HALF, HEARTBEAT, NOT_FOUND, POLLING_TIMEOUT, POP, PULL, RECALL, SEND, Broker, Remoting
from harness.servers import CROCKET, crocket, output, printed, servers

ALL_OFFSETS, TOPIC_CONFIG, ALL_GROUPS, ALL_MODES, FORBIDDEN, MAX_OFFSET, NO_TOPIC = 43, 351, 201, 402, 353, 30, 17
DUE_QUEUE, MIRROR_LAGS, CHANGE_INVISIBLE = 65535, 7700015, 200053
STORE_PENDING, PENDING_TIMED, PENDING_HALF, NO_PERMISSION = 7700091, 1, 8, 16
KEYS = dict(
    mappedFileSizeCommitLog=1 << 24,
    recallMessageEnable="true",
    enablePropertyFilter="true",
    timerPrecisionMs=200,
    transactionCheckInterval=1000,
    transactionTimeOut=1000,
    messageDelayLevel="1s 8s",
)


def start(name, command, keys):
    servers.start(name, f"{command} --data {name}", **keys)


class Region(Remoting):
    """A single server, and a client of its name server."""

    def __init__(self, name, ip):
        super().__init__(f"{ip}:9876")
        self.name, self.ip, self.names = name, ip, f"{ip}:9876"
        self.broker = Broker(name, f"{ip}:10911", 1, True)
        self.start()

    def start(self, **keys):
        start(self.name, f"server --listen {self.ip} --advertise {self.ip} --remoting-port -1", KEYS | dict(brokerName=self.name) | keys)

    def end(self, how=signal.SIGKILL):
        end(self.name, how)
        self.close()

    def admin(self, command):
        return crocket(f"admin {command} -n {self.names}").stdout

    def create(self, *topics):
        for topic in topics:
            self.admin(f"updateTopic -c DefaultCluster -t {topic} -r 1 -w 1 -a +message.type=DELAY")

    def send_all(self, topic, *bodies, **options):
        return [self.send(topic, body, **options) for body in bodies]

    def send_to(self, queue, topic, body, broker=None, born_ms=None, half=False, **properties):
        properties = dict(UNIQ_KEY=uuid.uuid4().hex.upper()) | properties | (dict(TRAN_MSG="true", PGROUP=topic) if half else {})
        fields = dict(a=topic, b=topic, c="TBW102", d=1, e=queue, f=HALF if half else 0, g=born_ms or now_ms(), h=0, j=0)
        self.at(broker or self.broker, SEND, dict(fields, i=frames.properties_text(properties)), body.encode())

    def switch(self, options=""):
        return crocket(f"mirror switch --to {self.names} {options}", seconds=90).stdout

    def offset(self, topic, group, queue=0):
        return frames.loads(self.at(self.broker, ALL_OFFSETS, {})[2])["offsetTable"].get(f"{topic}@{group}", {}).get(str(queue))

    def group(self, name):
        return frames.loads(self.at(self.broker, ALL_GROUPS, {})[2])["subscriptionGroupTable"].get(name)

    def attributes(self, topic):
        code, _, body = self.at(self.broker, TOPIC_CONFIG, dict(topic=topic), good=(0, 1, NO_TOPIC))
        return None if code else frames.loads(body).get("attributes", {})

    def modes(self):
        return frames.loads(self.at(self.broker, ALL_MODES, {})[2])["messageRequestModeMap"]

    def end_of(self, topic, queue):
        return int(self.at(self.broker, MAX_OFFSET, dict(topic=topic, queueId=queue))[1]["offset"])

    def route(self, topic):
        return [broker.name for broker in self.brokers(topic)]

    def greet(self, group, *topics):
        """Is a consumer of the group at this region's broker."""
        subscriptions = [dict(topic=topic, subString="*", expressionType="TAG", subVersion=1) for topic in topics]
        consumer = dict(groupName=group, consumeType="CONSUME_PASSIVELY", messageModel="CLUSTERING", subscriptionDataSet=subscriptions)
        self.at(self.broker, HEARTBEAT, {}, json.dumps(dict(clientID=self.id, consumerDataSet=[consumer])).encode())

    def pop(self, topic, group, invisible_s, keep=lambda body: False, reason=None):
        """Returns the bodies, each with the reason of its last failure, and acknowledges those that are not to be kept."""
        how = dict(consumerGroup=group, queueId=-1, maxMsgNums=32, invisibleTime=invisible_s * 1000, pollTime=0, bornTime=now_ms())
        _, h, body = self.at(self.broker, POP, dict(how, topic=topic, initMode=0), good=(0, NOT_FOUND, POLLING_TIMEOUT))
        got = list(frames.records(body))
        for record in got:
            handle = record["properties"].get("POP_CK")
            if handle is None:
                start = next(part.split()[2] for part in h["startOffsetInfo"].split(";") if part.startswith("0 "))
                handle = f"{start} {h['popTime']} {h['invisibleTime']} {h['reviveQid']} 0 {self.name} 0 {record['offset']}"
            stored_in = topic if handle.split()[4] == "0" else f"%RETRY%{group}+{topic}"
            which = dict(consumerGroup=group, topic=stored_in, queueId=0, extraInfo=handle, offset=record["offset"])
            if not keep(record["body"]):
                self.at(self.broker, ACK, which)
            elif reason:
                self.at(self.broker, CHANGE_INVISIBLE, dict(which, invisibleTime=invisible_s * 1000, failureReason=reason))
        return [record["body"] + record["properties"].get("__FAILURE_REASON", "") for record in got]


def end(name, how=signal.SIGKILL):
    servers.pop(name).end(how)


def options(more):
    return f"--from 127.0.0.2:9876 --to 127.0.0.3:9876 --brokers east=west,east2=west2 --topics ord* {more}"


def mirror(more="--standby"):
    servers.spawn("mirror", "mirror " + options(more))
    until(lambda: is_calm(more), 30, "the mirror has copied all")


def status(more="--standby"):
    return json.loads(crocket(f"mirror {options(more)} --status --json").stdout)


def is_calm(more="--standby"):
    return all(row["messagesBehind"] == row["waitingInFormerHome"] == 0 and not row["trouble"] for row in status(more)["topics"])


def bodies(messages):
    return [message.body for message in messages]


def gets(read, wanted, what, then_s=0):
    """read() gives these bodies in the end, each once, and no others in the following seconds."""
    got = Counter()
    try:
        until(lambda: got.update(read()) or set(wanted) <= set(got), 40, what)
    finally:
        for _ in range(then_s * 2):
            time.sleep(0.5)
            got.update(read())
        assert got == Counter(wanted), f"{what}: missing {Counter(wanted) - got}, too many {got - Counter(wanted)}"


def reader(region, topic, group="readers"):
    return lambda: bodies(region.consume(topic, group))


def steady(region, name, seconds):
    """Sends timed messages of which some come due all the time."""
    return [region.send("orders", f"{name}-{i}", at_ms=now_ms() + 300 + 50 * i).body for i in range(seconds * 20)]


def planned(east, west):
    """The old home is turned off at once, and the new one restarts."""
    east.create("orders", "orders_failing")
    mirror()
    east.send_all("orders_failing", "a", "b", "c", "d")
    failed = {message.body: message for message in east.consume("orders_failing", "pulling")}
    east.send_back(failed["a"], "pulling", 1)
    east.send_back(failed["c"], "pulling", -1)
    later = east.send_all("orders", "recalled before", "recalled after", "timed", at_ms=now_ms() + 15000)
    end("mirror", signal.SIGTERM)  # the switch has to do without it
    east.recall(later[0])
    east.send("orders", "level", level=2)
    east.send_back(failed["b"], "pulling", 2)
    assert east.pop("orders_failing", "popping", 8, keep=lambda body: body == "b", reason="!") == list("abcd")
    east.send_all("orders", "committed", "rolled back", half=True)
    east.end_transaction(east.send("orders", "ended", half=True), commit=False)
    due = steady(east, "due", 4)
    time.sleep(1.5)
    west.switch()
    east.end()
    west.end(signal.SIGTERM)
    west.start()
    patiently(lambda: west.brokers("orders")[0])
    later[1].handle = (west.broker, *later[1].handle[1:])
    west.recall(later[1])
    assert west.pop("orders_failing", "popping", 8) == [], "a pop in flight comes again before its time"
    assert bodies(west.consume("orders_failing", "pulling")) == []
    gets(reader(west, "%DLQ%pulling"), ["c"], "dead letters")

    def produce_and_read():
        west.answer_checks("orders", lambda body: body != "rolled back")
        return reader(west, "orders")()

    gets(produce_and_read, [*due, "level", "timed", "committed"], "what has waited", then_s=1)
    gets(lambda: bodies(west.retries("orders_failing", "pulling")), ["a", "b"], "retries")
    gets(lambda: west.pop("orders_failing", "popping", 8), ["b!"], "pops in flight", then_s=1)


def there_and_back(east, west):
    """Both regions stay on, and only one delivers. In the end the mirroring leaves no trace."""
    east.create("orders")
    mirror()
    wanted = [*steady(east, "first", 10), east.send("orders", "level", level=2).body]
    half, recalled = east.send("orders", "late commit", half=True), east.send("orders", "recalled", at_ms=now_ms() + 9000)
    before_switch = east.send("orders", "recalled by an SDK", at_ms=now_ms() + 9000)
    time.sleep(1)
    west.switch()
    east.recall(recalled)
    sdk = Grpc(east.names)
    for stored_in in east, west:  # SDKs stay with the broker to which they connected first
        message = before_switch if stored_in is east else west.send("orders", "recalled, too", at_ms=now_ms() + 6000)
        sdk.call(east.broker, "RecallMessage", {1: {2: "orders"}, 2: message.handle[1]["recallHandle"]})
    east.end_transaction(half, commit=True)
    wanted += [*steady(west, "second", 8), "late commit"]
    until(is_calm, 30, "nothing waits in the former home alone")
    east.switch()

    def produce_and_read():
        east.answer_checks("orders", lambda body: True)
        return reader(east, "orders")()

    gets(produce_and_read, wanted, "timed messages", then_s=3)
    until(lambda: west.offset("orders", "readers") == len(wanted), 20, "the standby has the offset")
    refused = crocket(f"mirror end {options('--standby --yes')}", check=False)
    assert refused.returncode == 1 and "a mirror still copies" in refused.stderr, refused
    end("mirror", signal.SIGTERM)
    west.switch()
    west.send("orders", "inherited", at_ms=now_ms() + 9000)
    east.switch()
    refused = crocket(f"mirror end {options('--standby')}", check=False, stdin=subprocess.DEVNULL)
    assert "add --yes" in refused.stderr, refused
    crocket(f"mirror end {options('--standby --yes')}")
    assert (east.attributes("orders"), west.attributes("orders"), west.group("readers")) == ({"message.type": "DELAY"}, None, None)
    assert west.route("orders") == west.route("%RETRY%readers") == [] and east.group("CID_RMQ_SYS_MIRROR_TO_DefaultCluster") is None
    gets(reader(east, "orders"), ["inherited"], "a timed message of the other region", then_s=1)
    for region in east, west:
        assert "Nothing found" in crocket(f"doctor -n {region.names}", check=False).stdout
    east.end()
    assert west.route("orders") == []


def forced(east, west):
    east.create("orders", "orders_popped")
    mirror()
    east.send_all("orders_popped", *"abcdef")
    east.pop("orders_popped", "in_flight", 600, keep=lambda body: body == "c")
    east.pop("orders_popped", "retrying", 1, keep=lambda body: body == "e")
    before = east.send("orders", "before", at_ms=now_ms() + 1000).body
    gets(reader(east, "orders"), [before], "a timed message")
    until(lambda: east.offset("%RETRY%retrying+orders_popped", "retrying") is not None, 20, "a retry")
    time.sleep(3)
    until(lambda: west.offset("orders", "readers") == 1 and west.offset("orders_popped", "retrying"), 20, "the offsets are handed over")
    until(lambda: west.offset("orders", "CID_RMQ_SYS_MIRROR_LATE", DUE_QUEUE) == 1, 20, "the standby drops what the home has delivered")
    due_ms = now_ms() + 6000
    recalled, _ = east.send_all("orders", "recalled", "while nobody is home", at_ms=due_ms)
    east.recall(recalled)
    east.send("orders", "level", level=2)
    east.send("orders", "half", half=True)
    until(is_calm, 20, "the standby has the copies")
    end("mirror")
    east.send("orders", "not copied", at_ms=now_ms() + 12000)
    assert [row["messagesBehind"] for row in status()["topics"]] == [1, 0]
    east.end()
    time.sleep(max(0, (due_ms - now_ms()) / 1000) + 0.5)
    west.end(signal.SIGTERM)
    west.start()
    west.switch("--force --yes")
    gets(reader(west, "orders"), ["while nobody is home", "level"], "what has waited", then_s=1)
    assert west.pop("orders_popped", "in_flight", 10) == list("cdef") and west.pop("orders_popped", "retrying", 10) == list("ef")
    east.start()
    mirror()
    got = set()

    def has_the_rest():
        west.answer_checks("orders", lambda body: True)
        got.update(reader(west, "orders")())
        return {"not copied", "half"} <= got

    until(has_the_rest, 40, "what only the lost region had")
    assert "recalled" not in got


def many(east, west):
    """Several pages of messages, which are stored anew for their stages. Two mirrors copy them, and are killed."""
    for region in east, west:
        region.end(signal.SIGTERM)
        region.start(timerRollWindowSlot=30)
    east.create("orders", "other")
    due_ms = now_ms() + 20000
    wanted = [east.send("orders", str(i), at_ms=due_ms + i % 3000).body for i in range(3000)]
    east.send("other", "not mirrored", at_ms=due_ms)
    servers.spawn("second", "mirror " + options("--standby"))
    mirror()
    wanted += [east.send("orders", f"later-{i}", at_ms=due_ms + i % 3000).body for i in range(3000)]
    end("second")
    end("mirror")
    mirror()
    time.sleep(max(0, (due_ms + 1000 - now_ms()) / 1000))
    west.switch()
    gets(lambda: [message.body for _ in range(40) for message in west.consume("orders", "readers")], wanted, "timed messages", then_s=4)


def west_broker(west, name, ip, **keys):
    command = f"broker -n {west.names} --listen {ip} --advertise {ip} --remoting-port -1 --console-port -1"
    start(name, command, KEYS | dict(brokerName="west", brokerIP2=ip) | keys)
    until(lambda: f"{ip}:10911" in west.admin("clusterList"), 20, f"{name} is registered")


def acting_slave(east, west):
    """What comes due at an acting slave of the standby goes to no other master, and is not lost either."""
    west.end()
    shutil.rmtree("west")
    acts = dict(enableSlaveActingMaster="true", enableRemoteEscape="true")
    start("names", f"namesrv --listen {west.ip}", dict(supportActingMaster="true", notifyMinBrokerIdChanged="true"))
    west_broker(west, "slave", "127.0.0.4", brokerRole="SLAVE", brokerId=1, **acts)
    west_broker(west, "west", west.ip, **acts)
    west_broker(west, "other", "127.0.0.5", brokerName="west-other", **acts)
    east.create("orders")
    west.create("local")
    mirror()
    due_ms = now_ms() + 10000
    east.send("orders", "delivered", at_ms=due_ms)
    east.send("orders", "while nobody is home", at_ms=due_ms + 8000)
    patiently(lambda: west.send("local", "local", at_ms=due_ms + 400))
    until(lambda: crocket("admin brokerStatus -b 127.0.0.4:10911").stdout.split("timerCongestNum")[1].split()[1] == "3", 9, "the slave has them")
    end("west")
    west.close()
    until(lambda: "this slave delivers its delayed" in servers["slave"].log(), 30, "the slave acts")
    gets(reader(west, "local"), ["local"], "a timed message of another topic")
    assert bodies(east.consume("orders", "readers")) == ["delivered"]
    west_broker(west, "west", west.ip, **acts)
    until(lambda: west.end_of("orders", DUE_QUEUE) >= 1 and west.offset("orders", "readers"), 30, "the master has the due message")
    seen = ["delivered", *bodies(east.consume("orders", "readers"))]
    east.end()
    west.switch("--force --yes")
    gets(reader(west, "orders", "auditing"), ["delivered", "while nobody is home"], "all messages", then_s=2)
    assert len(seen) == len(set(seen))


def expiring_standby(east, west):
    """Copies, recalls and what comes due in an outage outlast their log files. A server deletes nothing in its first minute."""
    west.end(signal.SIGTERM)
    shutil.rmtree("west")
    hours = ";".join(f"{hour:02}" for hour in range(24))
    west.start(fileReservedTime=0, cleanResourceInterval=1000, mappedFileSizeCommitLog=1 << 20, deleteWhen=hours)
    east.end(signal.SIGTERM)
    east.start(messageDelayLevel="1s 90s")
    east.create("orders")
    west.create("filler")
    mirror()
    later = east.send_all("orders", "recalled before", "recalled after", "timed", at_ms=now_ms() + 90000)
    east.send("orders", "level", level=2)
    east.recall(later[0])
    until(is_calm, 20, "the standby has the copies")
    west.send_all("filler", *["x" * 100000] * 25)
    first = Path("west/commitlog/00000000000000000000")
    assert first.exists()
    until(lambda: not first.exists(), 85, "their log file is deleted")
    end("mirror")
    east.recall(later[1])
    mirror()
    east.end()
    until(lambda: west.end_of("orders", DUE_QUEUE) >= 2, 90, "the messages come due during the outage")
    last = max(Path("west/commitlog").glob("0*"))
    west.send_all("filler", *["x" * 100000] * 25)
    until(lambda: not last.exists(), 85, "that log file is deleted too")
    west.switch("--force --yes")
    gets(reader(west, "orders"), ["timed", "level"], "what has waited", then_s=2)


def recalls_in_pause(east, west):
    """More recalls wait than a broker has workers. None fails, and each has its effect."""
    east.create("orders")
    mirror()

    def send_and_recall():
        client = Remoting(east.names)
        for _ in range(10):  # a switch examines each message, and on a busy machine would never catch up with an endless stream
            message = client.send("orders", "recalled", at_ms=now_ms() + 10000)
            time.sleep(random.uniform(0.01, 0.05))
            message.handle = (east.broker, *message.handle[1:])  # also while it is the standby, whose workers the switch needs
            client.recall(message)

    for region in west, east, west:
        time.sleep(1)
        with ThreadPoolExecutor(12) as pool:
            producers = [pool.submit(send_and_recall) for _ in range(12)]
            region.switch()
            for producer in producers:
                producer.result()
    last = west.send("orders", "not recalled", at_ms=now_ms() + 11000)
    gets(reader(west, "orders"), [last.body], "timed messages", then_s=1)

    end("mirror")
    message = west.send("orders", "left closed", at_ms=now_ms() + 60000)
    west.admin("updateTopic -c DefaultCluster -t orders -r 1 -w 1 -a +mirror.role=closed")
    forwarded = dict(topic="orders", producerGroup="orders", recallHandle=message.handle[1]["recallHandle"])
    with ThreadPoolExecutor(12) as pool:
        for _ in range(12):
            pool.submit(Remoting(east.names).at, east.broker, RECALL, forwarded)
        time.sleep(0.3)
        began = time.monotonic()
        east.at(east.broker, STORE_PENDING, dict(kind=PENDING_TIMED))
        if time.monotonic() - began > 1.5:
            print("missed: a request of the switch waits behind the recalls that the standby forwards")
    began = time.monotonic()
    for _ in range(10):
        try:
            west.recall(message)
        except Refused:
            continue
        raise AssertionError("a closed topic takes a recall")
    assert time.monotonic() - began < 15, "each recall waits for a switch that was killed"


def too_large(east, west):
    """A timed message that is too large for a copy holds up no other."""
    east.create("orders", "orders_large")
    mirror()
    for size in range(32700, 32000, -10):
        with contextlib.suppress(Refused):
            east.put(SEND, "orders_large", b"large", dict(UNIQ_KEY="A" * 32, TIMER_DELIVER_MS=now_ms() + 3600000, x="y" * size))
            break
    for topic in "orders", "orders_large":
        east.send(topic, "behind it", at_ms=now_ms() + 8000)
    until(lambda: [(f["check"], f["topic"]) for f in status()["findings"]] == [("stuck", "orders_large")], 20, "a finding for its topic")
    east.end()
    west.switch("--force --yes")
    for topic in "orders", "orders_large":
        gets(reader(west, topic), ["behind it"], "a later timed message")


def lost_region_returns(east, west):
    """It delivers what came due meanwhile, which the new home has delivered already, or has taken a recall for."""
    east.create("orders")
    mirror()
    recalled, _ = east.send_all("orders", "recalled", "timed", at_ms=now_ms() + 10000)
    east.send("orders", "level", level=2)
    until(is_calm, 20, "the standby has the copies")
    end("mirror")
    east.send("orders", "plain")
    east.send("orders", "not copied", at_ms=now_ms() + 3000)
    east.end(signal.SIGTERM)
    west.switch("--force --yes")
    recalled.handle = (west.broker, *recalled.handle[1:])
    west.recall(recalled)
    gets(reader(west, "orders"), ["timed", "level"], "what has waited")
    east.start()
    until(lambda: east.end_of("orders", 0) == 5, 20, "the former home delivers, too")
    mirror()
    gets(reader(west, "orders"), ["plain", "not copied"], "what only the lost region had", then_s=2)


def waiting():
    return {row["topic"]: row["waitingInFormerHome"] for row in status()["topics"]}


def unknown_to_new_home(east, west):
    """While the mirror is down the home gets queues, a group and a topic, and one topic is created anew. Then it is lost."""
    topics = "orders", "orders_anew", "orders_ended", "orders_unreadable"
    east.create(*topics)
    for topic in topics:
        east.send_all(topic, "a", "b")
    mirror()
    end("mirror")
    for topic, readable in ("orders", 3), ("orders_ended", 2), ("orders_unreadable", 1):
        east.admin(f"updateTopic -c DefaultCluster -t {topic} -r {readable} -w {readable + 1}")
        east.send_to(1, topic, "added")
    east.send_to(2, "orders", "timed", TIMER_DELIVER_MS=now_ms() + 6000)
    east.send_to(2, "orders", "half", half=True)
    east.admin("updateSubGroup -c DefaultCluster -g began -r 5")
    for queue, offset in (0, 1), (1, 0), (2, 0):
        east.at(east.broker, COMMIT, dict(consumerGroup="began", topic="orders", queueId=queue, commitOffset=offset))
    east.admin("setConsumeMode -c DefaultCluster -t orders -g paused -m POP -q 2")
    east.at(east.broker, COMMIT, dict(consumerGroup="paused", topic="orders", queueId=0, commitOffset=1))
    east.at(east.broker, FORBIDDEN, dict(group="paused", topic="orders", readable="false"))
    east.admin("deleteTopic -c DefaultCluster -t orders_anew")
    east.create("orders_anew", "orders_new")
    east.send_all("orders_anew", *"xyz")
    east.send("orders_new", "new")
    east.end(signal.SIGTERM)
    west.switch("--force --yes")
    east.start()
    counted = waiting()
    assert counted["orders"] >= 3 and (counted["orders_ended"], counted["orders_anew"]) == (1, 3), counted
    assert counted["orders_unreadable"] != 0, counted
    # A switch that does without the mirror must not hide the queue before it has passed it on.
    for region in west, east:  # the first one only makes east a standby
        region.switch("--topics orders_ended")
    until(lambda: [(b.name, b.read_queues) for b in east.brokers("orders_ended")] == [("east", 1)], 20, "it has the queues of west")
    gets(reader(east, "orders_ended"), ["a", "b", "added"], "a queue that a switch gives up")
    mirror()

    def produce_and_read():
        west.answer_checks("orders", lambda body: True)
        return reader(west, "orders", "began")()

    assert (west.offset("orders", "began"), west.group("began")["retryMaxTimes"]) == (1, 5), "a group that only the former home knew"
    assert (west.offset("orders", "paused"), west.modes()["orders"]["paused"]["popShareQueueNum"]) == (1, 2), "its mode"
    assert not frames.loads(west.at(west.broker, FORBIDDEN, dict(group="paused", topic="orders"))[2])["readable"], "its pause"
    gets(produce_and_read, ["b", "added", "timed", "half"], "messages of added queues")
    gets(reader(west, "orders_unreadable"), ["a", "b", "added"], "a queue that consumers could not read")
    gets(reader(west, "orders_anew"), list("abxyz"), "messages at offsets that were used again")
    gets(reader(west, "orders_new"), ["new"], "a topic that stays in the region that has returned")
    end("mirror")
    west.admin("updateSubGroup -c DefaultCluster -g slow")
    west.at(west.broker, COMMIT, dict(consumerGroup="slow", topic="orders_unreadable", queueId=0, commitOffset=2))
    east.switch("--topics orders_unreadable")
    east.admin("updateTopic -c DefaultCluster -t orders_unreadable -r 2 -w 2")
    east.send_to(1, "orders_unreadable", "grown")
    for group, wanted in ("readers", ["grown"]), ("slow", ["added", "grown"]):
        gets(reader(east, "orders_unreadable", group), wanted, "a topic that grows again after a switch back")
    west.admin("updateTopic -c DefaultCluster -t orders -r 3 -w 3")
    mirror()
    assert [west.end_of("orders", queue) for queue in range(3)] == [5, 0, 0], "messages were passed on twice"


def broker_added(east, west):
    """While the mirror is down the topic gets another broker, first in one region and then in the other."""
    added = {}
    for region, ip in (east, "127.0.0.4"), (west, "127.0.0.5"):
        name = region.name + "2"
        west_broker(region, name, ip, brokerName=name)
        added[region] = Broker(name, f"{ip}:10911", 1, True)
    for topic in "orders", "orders_back":
        east.admin(f"updateTopic -b {east.broker.address} -t {topic} -r 1 -w 1")
    mirror()
    west.switch("--topics orders_back")
    end("mirror")
    for region, topic in (east, "orders"), (west, "orders_back"):
        region.admin(f"updateTopic -b {added[region].address} -t {topic} -r 1 -w 1")
        region.send_to(0, topic, "added", added[region])
    for lost, other, topic in (east, west, "orders"), (west, east, "orders_back"):
        lost.end(signal.SIGTERM)
        other.switch(f"--force --yes --topics {topic}")
        lost.start()
    until(lambda: all(name in region.admin("clusterList") for region, name in ((east, "east2"), (west, "west2"))), 60, "all register")
    rows = status()["topics"]
    assert not any(row["waitingInFormerHome"] == 0 for row in rows if row["topic"] == "orders"), rows
    mirror()
    for region, topic in (west, "orders"), (east, "orders_back"):
        gets(reader(region, topic), ["added"], "messages of the added broker")
        assert region.route(topic) == [region.name, region.name + "2"]


def twin_transactions(east, west):
    """A producer begins two transactions with the same id, time and body. Both move."""
    east.create("orders")
    mirror()
    born_ms = now_ms()
    for _ in range(2):
        east.send_to(0, "orders", "twin", born_ms=born_ms, half=True, UNIQ_KEY="A" * 32)
    west.switch()
    until(lambda: west.answer_checks("orders", lambda body: True) or west.end_of("orders", 0) >= 2, 30, "both are committed")
    gets(reader(west, "orders"), ["twin", "twin"], "both messages")


def dead_letters_read(east, west):
    """A group that reads dead letters goes on where it was, there and back."""
    east.create("orders")
    mirror()
    east.send_all("orders", *"abcd")
    for message in list(east.consume("orders", "billing")):
        east.send_back(message, "billing", -1)
    gets(lambda: bodies(east.consume("%DLQ%billing", "handler", most=2)), ["a", "b"], "dead letters")
    west.switch()
    gets(lambda: bodies(west.consume("%DLQ%billing", "handler", most=1)), ["c"], "the next dead letter")
    east.switch()
    gets(reader(east, "%DLQ%billing", "handler"), ["d"], "the last one")


def dead_letters_resent(east, west):
    """A dead letter is resent once, wherever its topic has its home."""

    def resend(region, options=""):
        return printed(f"resend group billing -n {region.names} {options}")["resent"]

    east.create("orders")
    mirror()
    east.send_all("orders", *"abcd")
    for message in list(east.consume("orders", "billing")):
        east.send_back(message, "billing", -1)
    ids = [json.loads(line)["msgId"] for line in crocket(f"tail %DLQ%billing -n {east.names} --from-beginning --count 4 --json").stdout.splitlines()]
    assert resend(east, f"--id {ids[1]}") == 1
    west.switch()
    assert [resend(west, f"--id {one}") for one in ids[1:3]] == [0, 1]
    east.switch()
    assert resend(east) == 2


def retry_finished_elsewhere(east, west):
    """Both regions make a retry of a pop in flight. It is acknowledged in the new home, and the topic returns."""
    east.create("orders")
    mirror()
    end("mirror")  # it would find that out within seconds
    east.send_all("orders", "a", "b")
    east.pop("orders", "popping", 4, keep=lambda body: body == "b")
    west.switch()
    gets(lambda: west.pop("orders", "popping", 60), ["b"], "the pop in flight")
    until(lambda: east.end_of("%RETRY%popping+orders", 0) == 1, 20, "the former home has its own retry")
    east.switch()
    gets(lambda: east.pop("orders", "popping", 60), [], "nothing", then_s=1)


def forwarded_half_returns(east, west):
    """The first home forwards a half message, gets it back with the topic, and asks the producer itself."""
    east.create("orders")
    mirror()
    west.switch()
    producer = Remoting(east.names)
    producer.writer = lambda topic: east.broker
    producer.send("orders", "forwarded", half=True)
    east.switch()

    def produce_and_read():
        east.answer_checks("orders", lambda body: True)
        return reader(east, "orders")()

    gets(produce_and_read, ["forwarded"], "the committed message", then_s=1)


def found_once(east, west):
    """A timed message of the other region passes through the due queue, which no search shows."""
    east.create("orders")
    mirror()
    east.send("orders", "timed", key="wanted", at_ms=now_ms() + 5000)
    west.switch()

    def places():
        return [(m["queue"], m.get("waitsFor")) for m in printed(f"where wanted -n {west.names}")["messages"]]

    assert places() in ([(0, "time")], [(0, None)])
    gets(reader(west, "orders"), ["timed"], "a timed message")
    assert (places(), bodies(west.find("orders", "wanted"))) == ([(0, None)], ["timed"])


def lag_and_modes(east, west):
    """A standby shows the lag that a group has in the home, or none if that is lost. Pull or pop follows."""
    east.create("orders")
    east.send_all("orders", *"abcde")
    list(east.consume("orders", "billing", most=2))
    east.greet("billing", "orders")
    mirror()
    for mode, share in ("POP", 2), ("PULL", 0):
        east.admin(f"setConsumeMode -c DefaultCluster -t orders -g billing -m {mode} -q {share}")
        until(lambda: west.modes() == east.modes() != {}, 30, f"the mode {mode} follows")
    until(lambda: west.offset("orders", "billing") == 2, 20, "the offset is handed over")
    billing = dict(group="billing", clientCount=1, lag=3, topics=["orders"], rate=None, paused=False, overdueBytes=0)
    assert printed(f"groups -n {west.names}")["groups"] == [billing]
    east.end()
    billing = dict(group="billing", clientCount=0, lag=None, topics=["orders"], rate=None, paused=False, overdueBytes=None)
    assert printed(f"groups -n {west.names}")["groups"] == [billing]


def standby_groups(east, west):
    """Only mirrored topics are looked for in the other region. Settings follow, and retries go to where they are read."""
    east.create("orders", "jobs", "only_east")
    west.create("jobs")
    for region in east, west:
        region.send("jobs", region.name)
        assert bodies(region.consume("jobs", "workers")) == [region.name]
    east.send_all("orders", "a", "b")
    west.greet("billing")  # creates it with default settings
    for group in "billing", "workers":
        east.admin(f"updateSubGroup -c DefaultCluster -g {group} -r 3")
    failed = list(east.consume("orders", "billing")) + list(east.consume("jobs", "billing"))
    mirror()
    until(lambda: west.group("billing")["retryMaxTimes"] == 3, 20, "a group with default settings gets those of the home")
    east.greet("billing", "orders", "%RETRY%billing")
    west.greet("billing", "orders", "%RETRY%billing")
    until(lambda: west.route("orders") == ["east"] and west.route("%RETRY%billing") and east.route("%RETRY%billing"), 20, "routes")
    assert (west.route("only_east"), west.route("%RETRY%billing"), east.route("%RETRY%billing")) == ([], ["west"], ["east"])
    for message in failed:
        east.send_back(message, "billing", 1)
    gets(lambda: bodies(west.retries("orders", "billing")), ["a", "b"], "retries of consumers that ask the standby's name server")
    east.admin("updateSubGroup -c DefaultCluster -g billing -r 5 -s false")
    east.at(east.broker, FORBIDDEN, dict(group="billing", topic="orders", readable="false"))
    list(east.consume("orders", "workers"))
    until(lambda: not west.group("billing")["consumeEnable"] and west.offset("orders", "workers") == 2, 30, "a pause follows")
    until(lambda: not json.loads(west.at(west.broker, FORBIDDEN, dict(group="billing", topic="orders"))[2])["readable"], 20, "a pause")
    until(lambda: east.offset("%RETRY%billing", "billing") == 2, 30, "retries count as consumed in the home, but not that of jobs")
    assert (west.group("billing")["retryMaxTimes"], west.group("workers")["retryMaxTimes"]) == (5, 16)
    assert [finding["check"] for finding in status()["findings"]] == ["groups"]


def deleted_group(east, west):
    def holders():
        return {found["text"].split()[3] for found in json.loads(crocket(f"doctor --json -n {west.names}", check=False).stdout)["findings"] if found["name"] == "messages-overdue"}

    east.create("orders")
    east.send_all("orders", "a")
    for group in "gone", "stays":
        list(east.consume("orders", group))
    east.send_all("orders", "b")
    mirror()
    until(lambda: west.offset("orders", "gone") == 1, 60, "the group is in both regions")
    crocket(f"delete group gone -n {east.names}")
    west.admin("updateBrokerConfig -c DefaultCluster -k fileReservedTime -v 0")
    until(lambda: holders() == {"gone", "stays"}, 60, "the doctor finds the group in the standby")
    crocket(f"delete group gone -n {west.names}")
    end("mirror", signal.SIGTERM)  # a new one looks at all groups at once
    list(east.consume("orders", "stays"))
    mirror()
    until(lambda: west.offset("orders", "stays") == 2, 60, "the mirror has copied the groups")
    assert west.group("gone") is None
    until(lambda: not holders(), 60, "no group holds messages")


def just_before(east, west):
    """A topic that the mirror has not seen yet is an obstacle, and a group that was created anew skips nothing."""
    east.create("orders", "jobs")
    east.send_all("orders", "a", "b")
    for group in "anew", "stays":
        assert reader(east, "orders", group)() == ["a", "b"]
    mirror()
    until(lambda: west.offset("orders", "anew") == west.offset("orders", "stays") == 2, 20, "the offsets follow")
    until(lambda: all(frames.loads(r.at(r.broker, MIRROR_LAGS, {})[2])["mirrors"] for r in (east, west)), 30, "the mirror has audited")
    suspend(servers["mirror"])
    east.admin("deleteSubGroup -c DefaultCluster -g anew -r true")
    east.admin("updateSubGroup -c DefaultCluster -g anew")
    east.create("orders_new")
    done = subprocess.run([CROCKET, "mirror", "switch", "--to", west.names], capture_output=True, text=True, timeout=90)
    servers["mirror"].send_signal(signal.SIGCONT)
    assert done.returncode == 1, done
    for line in "topic orders_new stays where it is", "only in the former primary region: jobs\n", "is the primary region of 1 topic":
        assert line in done.stdout, done
    assert (west.offset("orders", "anew"), west.offset("orders", "stays")) == (0, 2)


def not_mirrored(east, west):
    """Pending messages are spared the checks of a send, so only mirrored topics take them."""
    east.create("jobs")
    east.send("jobs", "a")
    how = dict(consumerGroup="TOOLS_CONSUMER", topic="jobs", queueId=0, queueOffset=0, maxMsgNums=1, sysFlag=4, subscription="*")
    record = east.at(east.broker, PULL, dict(how, commitOffset=0, suspendTimeoutMillis=0, subVersion=0))[2]
    for kind in PENDING_TIMED, PENDING_HALF:
        assert east.at(east.broker, STORE_PENDING, dict(kind=kind), record, good=(0, NO_PERMISSION))[0] == NO_PERMISSION, kind


def copy_offsets(east, west):
    """A readable copy: offsets follow backwards, too, unless the group reads there."""
    east.create("orders")
    east.send_all("orders", *"abcdef")
    mirror("")
    for group in "rewound", "connected", "reading":
        list(east.consume("orders", group, most=4))
    until(lambda: all(west.offset("orders", group) == 4 for group in ("rewound", "connected", "reading")), 20, "offsets")
    for group in "connected", "reading":  # as consumers do if another of their topics is at home there
        west.greet(group, "orders")
    assert bodies(west.consume("orders", "reading", most=1)) == ["e"]
    east.admin("resetOffsetByTime -g rewound -t orders -s 1h")
    for group in "connected", "reading":
        list(east.consume("orders", group))
    until(lambda: (west.offset("orders", "rewound"), west.offset("orders", "connected")) == (0, 6), 20, "offsets follow")
    assert west.offset("orders", "reading") == 5
    west.switch()
    east.switch()
    assert bodies(east.consume("orders", "late", most=2)) == ["a", "b"]
    west.switch()
    assert bodies(west.consume("orders", "late")) == list("cdef"), "a group that is two switches behind"


def both_ways(east, west):
    """A group comes and goes between two looks of the mirror."""
    for region in east, west:
        region.create("orders")
        region.send("orders", region.name)
    mirror("--both-ways 1")
    list(east.consume("orders", "seen"))
    until(lambda: west.offset("orders", "seen") == 1, 20, "the mirror hands offsets over")
    suspend(servers["mirror"])
    assert sorted(bodies(east.consume("orders", "moving"))) == ["east", "west"]
    local = dict(topic="orders", subString="MIRRORED_FROM IS NULL", expressionType="SQL92", subVersion=1)
    consumer = dict(groupName="local", consumeType="CONSUME_PASSIVELY", messageModel="CLUSTERING", subscriptionDataSet=[local])
    east.at(east.broker, HEARTBEAT, {}, json.dumps(dict(clientID="local", consumerDataSet=[consumer])).encode())
    for queue in 0, 1:
        east.at(east.broker, COMMIT, dict(consumerGroup="local", topic="orders", queueId=queue, commitOffset=1))
    east.close()
    servers["mirror"].send_signal(signal.SIGCONT)
    until(lambda: west.offset("orders", "moving") == 1 and west.group("local"), 20, "the offset among the other region's messages")
    assert west.offset("orders", "local") is None, "messages that a filter has skipped count as consumed"
    end("mirror", signal.SIGTERM)
    crocket(f"mirror end {options('--both-ways 1')}")
    assert east.attributes("orders") == west.attributes("orders") == {"message.type": "DELAY"}


for case in sys.argv[1:]:
    try:
        globals()[case](Region("east", "127.0.0.2"), Region("west", "127.0.0.3"))
    except Exception:
        print(output(f"mirror {options('--status')}"))
        raise
    servers.stop()
    for data in "east", "west", "names", "slave", "other", "east2", "west2":
        shutil.rmtree(data, ignore_errors=True)
