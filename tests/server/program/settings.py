"""A topic comes to a broker with its settings. doctor finds each kind of setting that differs, and syncSettings repairs it."""

import json
import os
import re
import subprocess
from pathlib import Path

from harness.machines import until
from harness.protocols.remoting import Remoting
from harness.servers import CROCKET, NAMES, crocket, printed, servers

OTHER_NAMES = "127.0.0.1:9877"
PORTS = dict(a=10911, b=10921, c=10931, foreign=10941)
A, B, C, FOREIGN = (f"127.0.0.1:{port}" for port in PORTS.values())
ALL = "-c DefaultCluster"
GET_GROUPS, GET_TOPIC, FORBID, GET_MODES = 201, 351, 353, 402
os.environ["NAMESRV_ADDR"] = f"{NAMES};{OTHER_NAMES}"
remoting = Remoting(NAMES)


def admin(line, **more):
    return crocket(f"admin {line}", **more)


def start(name, **keys):
    port = PORTS[name]
    options = f"broker --data {name} --advertise 127.0.0.1 --broker-port {port} --grpc-port -1 -n {NAMES};{OTHER_NAMES}"
    servers.start(name, options, brokerName=name, haListenPort=port + 1, mappedFileSizeCommitLog=1 << 20, **keys)
    until(lambda: all(f":{port}" in admin(f"clusterList -n {n}").stdout for n in (NAMES, OTHER_NAMES)), 30, f"{name} registers")


def table(address, code, **fields):
    return json.loads(remoting.ask(address, code, fields, good=(0, 17))[2] or "null")


def mode(address, topic):
    return table(address, GET_MODES)["messageRequestModeMap"].get(topic, {}).get("shop", {}).get("mode")


def pinned(topic):
    return re.search(r"orderConf=\[(.*)\]", admin(f"updateOrderConf -m get -t {topic}").stdout)[1]


def pause(address, topic):
    remoting.ask(address, FORBID, dict(group="shop", topic=topic, readable="false"))


def differences():
    found = json.loads(crocket("doctor --json", check=False).stdout)["findings"]
    return [f"{f['kind']} {f['text']}" for f in found if "settings-" in f["name"]]


def routed(topic, count):
    until(lambda: admin(f"topicRoute -t {topic}", check=False).stdout.count("readQueueNums") == count, 30, f"{topic} is routed")


def a_new_broker_takes_the_settings_of_groups():
    admin(f"updateTopic {ALL} -t orders -r 2 -w 2 -a +reserve.time=720,+message.type=FIFO")
    admin(f"updateSubGroup {ALL} -g shop -s false -r 3")
    admin(f"setConsumeMode {ALL} -t orders -g shop -m POP")
    pause(A, "orders")
    for name, address in ("b", B), ("c", C):
        start(name)
        until(lambda name=name: "new-broker" not in threads_of(name), 60, f"{name} has asked the others")
        groups = table(address, GET_GROUPS)
        assert groups["subscriptionGroupTable"]["shop"]["consumeEnable"] is False and "orders" in groups["forbiddenTable"]["shop"]
        assert mode(address, "orders") == "POP"


def threads_of(name):
    try:
        return [file.read_text().strip() for file in Path(f"/proc/{servers[name].pid}/task").glob("*/comm")]
    except OSError:  # one has ended meanwhile
        return threads_of(name)


def an_attribute_creates_no_queue():
    assert "b does not have the topic" in admin(f"updateTopic {ALL} -t orders -a +reserve.time=800").stdout
    assert table(A, GET_TOPIC, topic="orders")["writeQueueNums"] == 2 and table(B, GET_TOPIC, topic="orders") is None
    admin(f"updateTopicPerm {ALL} -t orders -p 6")
    admin(f"updateTopic {ALL} -t orders")
    assert table(C, GET_TOPIC, topic="orders")["attributes"] == {"reserve.time": "800", "reserve.applied": "800", "message.type": "FIFO"}


def a_topic_brings_its_settings():
    for topic, way in ("one", f"updateTopic -b {B} -t one"), ("two", "scale two --brokers a,b -w 0"):
        admin(f"updateTopic -b {A} -t {topic} -a +expire.after=900")
        admin(f"setConsumeMode -b {A} -t {topic} -g shop -m POP")
        pause(A, topic)
        routed(topic, 1)
        admin(way)
        assert table(B, GET_TOPIC, topic=topic)["attributes"]["expire.after"] == "900" and mode(B, topic) == "POP", way
        assert topic in table(B, GET_GROUPS)["forbiddenTable"]["shop"], way


def a_send_brings_the_consume_modes():
    admin(f"updateTopic -b {A} -t sent")
    admin(f"setConsumeMode -b {A} -t sent -g shop -m POP")
    routed("sent", 1)
    crocket(f"send sent -m hello --address {B} --queue 0")
    until(lambda: mode(B, "sent") == "POP", 30, "b takes the mode")


def a_new_broker_takes_the_permission_of_a_writable_one():
    for address, permission in (A, 4), (B, 6):
        admin(f"updateTopic -b {address} -t moving -p {permission}")
    admin(f"updateTopic {ALL} -t moving")
    assert table(C, GET_TOPIC, topic="moving")["perm"] == 6
    admin(f"deleteTopic {ALL} -t moving")


def lite_topics_do_not_begin_to_expire_unasked():
    admin(f"updateTopic {ALL} -t chat -a +lite.topic.expiration=0")
    admin(f"updateTopic -b {A} -t chat -a +lite.topic.expiration=20")
    assert admin("syncSettings --from a --only chat", check=False).returncode == 1
    assert table(B, GET_TOPIC, topic="chat")["attributes"] == {"lite.topic.expiration": "0"}
    admin(f"deleteTopic {ALL} -t chat")


def pinned_queues_change_only_with_queues():
    admin(f"updateTopic {ALL} -t keyed -r 4 -w 4 -o true")
    admin("updateOrderConf -m put -t keyed -v c:4;a:4;b:3")
    for target in f"-b {B}", ALL:
        admin(f"updateTopic {target} -t keyed -a +reserve.time=100")
        assert pinned("keyed") == "c:4;a:4;b:3"
    admin(f"updateTopic -b {A} -t keyed -w 2 -o true")
    assert pinned("keyed") == "c:4;a:2;b:3"
    admin("updateOrderConf -m put -t keyed -v former:2")
    admin(f"updateTopic {ALL} -t keyed")
    assert pinned("keyed") == "a:2;b:4;c:4"


def settings_go_and_return_with_their_topic():
    admin(f"setConsumeMode {ALL} -t keyed -g shop -m POP")
    admin(f"deleteTopic {ALL} -t keyed")
    assert mode(A, "keyed") is None
    admin("restoreTrash -t keyed")
    assert mode(A, "keyed") == "POP" and pinned("keyed") == "a:2;b:4;c:4"


# By the id in state_kinds.def: a change on one server, what doctor says, and the server that has the change.
KINDS = dict(
    TOPICS=(lambda: admin(f"updateTopic -b {B} -t orders -a +reserve.time=900"), "PROBLEM .*topic orders.*reserve.time=900 on b", "b"),
    GROUPS=(lambda: admin(f"updateSubGroup -b {C} -g mail -o true"), "consumeMessageOrderly of group mail", "c"),
    REQUEST_MODES=(lambda: admin(f"setConsumeMode -b {A} -t orders -g mail -m POP"), "PROBLEM .*orders@mail.*mode=POP on a", A),
    PAUSES=(lambda: pause(B, "keyed"), "note .*keyed@shop.*readable=false on b", "b"),
    USERS=(lambda: admin(f"createUser -b {A} -u ann -p hush-hush"), "note .*user ann", "a"),
    POLICIES=(lambda: admin(f"createAcl -b {C} -s User:ann -r Topic:orders -a Sub,Pub -d Allow"), "Topic:orders=Allow Pub,Sub on c", "c"),
    PINNED_QUEUES=(lambda: admin(f"updateOrderConf -n {OTHER_NAMES} -m put -t keyed -v a:1"), "PROBLEM .*orderConf=a:1 on", OTHER_NAMES),
    BROKER_KEYS=(lambda: admin(f"updateBrokerConfig -b {B} -k fileReservedTime -v 100"), f"fileReservedTime.*=100 on {B}", "b"),
    NAMESRV_KEYS=(lambda: admin(f"updateNamesrvConfig -n {NAMES} -k orderMessageEnable -v true"), "orderMessageEnable", NAMES),
)


def each_kind_is_found_and_repaired():
    rows = (Path(__file__).parents[3] / "src/model/state_kinds.def").read_text().split("\nSTATE(")[1:]
    assert set(KINDS) == {row.split(",")[0] for row in rows if "BETWEEN(" in row}
    assert differences() == []
    for change, _, _ in KINDS.values():
        if change is not KINDS["POLICIES"][0]:
            change()
    admin("syncSettings --from a --to c --only ann")
    KINDS["POLICIES"][0]()
    assert printed("admin syncSettings --from a --delete --dry-run")["changes"]
    found = differences()
    assert len(found) == len(KINDS) and "hush" not in str(found), found
    for kind, (_, text, source) in KINDS.items():
        assert any(re.search(text, line) for line in found), (kind, found)
        assert "hush" not in admin(f"syncSettings --from {source}", check=False).stdout


def nothing_is_removed_or_shortened_unasked():
    assert differences() == [], differences()
    admin(f"updateTopic -b {A} -t orders -a +reserve.time=1")
    admin(f"updateBrokerConfig -b {A} -k fileReservedTime -v 2")
    admin(f"updateBrokerConfig -b {A} -k transactionCheckMax -v 1")
    admin(f"deleteUser -b {A} -u ann")
    before = differences()
    refused = admin("syncSettings --from a", check=False)
    assert refused.returncode == 1 and "10 of 10 changes" in refused.stderr and differences() == before, refused
    admin("syncSettings --from a --delete")
    assert differences() == [] and "no setting differs" in admin("syncSettings --from c").stdout


def named_attributes_count_more_than_inherited_ones():
    compacts, expires = "cleanup.policy=COMPACTION", "expire.after=60"
    for topic, first, second in ("table", compacts, expires), ("brief", expires, compacts):
        admin(f"updateTopic -b {A} -t {topic} -a +{first},+reserve.time=100")
        routed(topic, 1)
        assert first in admin(f"updateTopic -b {B} -t {topic} -a +{second}").stderr
        got = {f"{key}={value}" for key, value in table(B, GET_TOPIC, topic=topic)["attributes"].items()}
        assert {second, "reserve.time=100"} <= got and first not in got, got


def a_dead_broker_of_another_cluster_fails_only_what_concerns_it():
    admin(f"updateTopic -b {A} -t own -r 1 -w 1")
    routed("own", 1)
    crocket("send own -m letter")
    crocket("consume own -g failing --fail --max-attempts 1 --count 1")
    routed("%DLQ%failing", 1)
    member = [CROCKET, "consume", "own", "-g", "failing"]  # resendDeadLetters needs one
    servers["member"] = subprocess.Popen(member, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    until(lambda: admin("consumerConnection -g failing", check=False).returncode == 0, 30, "the consumer is connected")
    start("foreign", brokerClusterName="Other")
    servers["foreign"].kill()
    until(lambda: all(FOREIGN not in admin(f"clusterList -n {n}").stdout for n in (NAMES, OTHER_NAMES)), 30, "it is dead")
    admin("resendDeadLetters -g failing")
    admin("acknowledgeDiscards -t own")
    admin("rebuildQueues -t own")
    for line in "restoreTrash -t own", "restoreTrash -t own --as copy":
        admin(f"deleteTopic {ALL} -t own")
        admin(line)
    admin("emptyTrash -t own")
    assert "foreign" in admin("cleanExpiredCQ", check=False).stderr
    servers["c"].kill()
    until(lambda: all(C not in admin(f"clusterList -n {n}").stdout for n in (NAMES, OTHER_NAMES)), 30, "c is dead")
    missed = admin("acknowledgeDiscards -t copy", check=False)
    assert missed.returncode == 1 and "c does not run" in missed.stderr and "foreign" not in missed.stderr, missed


servers.start("names", "namesrv --data names")
servers.start("other-names", "namesrv --data other-names --namesrv-port 9877")
start("a")
a_new_broker_takes_the_settings_of_groups()
an_attribute_creates_no_queue()
a_topic_brings_its_settings()
a_send_brings_the_consume_modes()
a_new_broker_takes_the_permission_of_a_writable_one()
lite_topics_do_not_begin_to_expire_unasked()
pinned_queues_change_only_with_queues()
settings_go_and_return_with_their_topic()
each_kind_is_found_and_repaired()
nothing_is_removed_or_shortened_unasked()
named_attributes_count_more_than_inherited_ones()
a_dead_broker_of_another_cluster_fails_only_what_concerns_it()
