"""Moving, draining and going back keep what retention promises, unless --discard-retained gives it up."""
# label: patient

import json
import re
import subprocess
from pathlib import Path

from harness.machines import until
from harness.protocols import Refused
from harness.protocols.remoting import COMMIT, Remoting
from harness.servers import CROCKET, NAMES, crocket, printed, servers

A, B, DELETE_TOPIC, OPTION = "127.0.0.1:10911", "127.0.0.1:10921", 215, "--discard-retained"


def said(command, code=0):
    done = crocket(command, check=False, seconds=120)
    assert done.returncode == code, done
    return done.stdout + done.stderr


def stored(topic):
    return len(crocket(f"tail {topic} --from-beginning --end --format %s\\n").stdout.split())


def create(topic, address, options=""):
    crocket(f"admin updateTopic -b {address} -t {topic} -r 1 -w 1 {options}")
    until(lambda: len(client.masters()) == 2 and bool(client.brokers(topic)), 30, f"{topic} has a route")


def given_up(topic):
    records = [row["record"] for row in printed(f"admin listDiscards -c DefaultCluster -t {topic}")["discards"]]
    return sum(record["count"] for record in records if record["reason"] == "deleted")


def moves_keep_the_promise():
    move = "admin scale audit --brokers broker-b -w 0"
    assert f"or add {OPTION}" in said(f"{move} --dry-run")
    assert re.search("broker-a has 3 .* own retention, such as of topic audit, until", said(f"{move} --finish --dry-run --discard-read", 1))
    assert "broker-a gives up 3 " in said(f"{move} --finish --dry-run {OPTION}")
    assert "done, except for the retained messages" in said(move)
    assert OPTION in said(f"{move} --finish", 1)
    step = json.loads(client.ask(A, 351, dict(topic="audit"))[-1])["attributes"]["move.step"]
    try:
        client.ask(A, DELETE_TOPIC, dict(topic="audit", moveStep=step))  # as an older tool does
    except Refused as refusal:
        assert OPTION in str(refusal), refusal
    assert stored("audit") == 3 and given_up("audit") == 0


def ordered_and_static_topics_keep_it_too():
    create("fifo", A, "-a +reserve.time=30d,+message.type=FIFO")
    client.send("fifo", "one", order="k")
    assert re.search("has 1 .* topic fifo", said("admin scale fifo --brokers broker-b -w 0 --finish", 1))
    route = json.loads(crocket("admin topicRoute -t fifo").stdout)["queueDatas"]
    assert [row["brokerName"] for row in route if row["writeQueueNums"]] == ["broker-b"] and stored("fifo") == 1
    assert "Consumers read" not in said("admin updateTopic -c DefaultCluster -t fifo -a +reserve.time=31d")
    crocket("admin updateStaticTopic -b broker-a -t fixed -qn 1")
    crocket(f"admin updateTopic -b {A} -t fixed -a +reserve.time=30d")
    crocket("send fixed", input="one\n")
    crocket("admin remappingStaticTopic -t fixed -b broker-b")
    assert "broker-a keeps 6 dead letters or messages within" in said("admin drain broker-a --dry-run")  # 3 of audit, and 1 of each other topic
    for topic in "fifo", "fixed":
        crocket(f"admin deleteTopic -c DefaultCluster -t {topic} --yes")


def drain_ends_with_a_deleted_topic_and_keeps_dead_letters():
    assert "such as of topic %DLQ%reader" in said("admin drain broker-a --dry-run")
    command = [CROCKET, *"admin drain broker-a -t unread -w 0 --finish".split()]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as drain:
        next(line for line in drain.stdout if "delete the topic" in line)
        crocket("admin deleteTopic -c DefaultCluster -t unread --yes")
        assert drain.wait(60) == 0, drain.stdout.read()
    said(f"admin scale audit --brokers broker-b -w 0 --finish {OPTION}")
    assert stored("audit") == 0 and given_up("audit") == 3
    assert "must not stop" in said("admin drain broker-a -w 0 --finish --discard-read", 1)
    assert given_up("%DLQ%reader") == 0
    assert "its server can stop" in said(f"admin drain broker-a -w 0 --finish {OPTION}")
    assert given_up("%DLQ%reader") == 1
    assert "unable to service: broker-a is closed" in said(f"send late --address {A} -m lost", 1)


def log_has_expired():
    crocket(f"admin deleteExpiredCommitLog -b {B}")
    return not Path("b/commitlog/00000000000000000000").exists()


def stops(options=""):
    found = json.loads(crocket(f"migrate --back --json {options}", check=False).stdout)["differences"]
    return " ".join(row["text"] for row in found if row["kind"] == "STOPS")


def going_back_keeps_the_promise():
    for body in "ab":
        client.send("audit", body)
    create("filler", B)
    crocket("send filler -q", input=("x" * 50000 + "\n") * 50)
    crocket(f"admin updateBrokerConfig -b {B} -k fileReservedTime -v 0")
    until(log_has_expired, 60, "the first log file expires")
    crocket(f"admin updateSubGroup -b {B} -g billing --attributes +consume.rate=5")
    crocket(f"admin updateSubGroup -b {B} -g blue --attributes +lane.of=billing,+lane.percent=5")
    assert all(word in stops() for word in ("audit", "%DLQ%reader", "blue", "may be unread")), stops()
    assert "ignores consume.rate" in said("migrate --back", 1)
    assert "audit" not in stops(OPTION) and "unread" not in stops(OPTION) and "blue" in stops(OPTION)
    crocket("admin deleteSubGroup -c DefaultCluster -g blue --yes")
    said(f"migrate --back {OPTION}")
    assert given_up("audit") == 3
    assert f"{OPTION} --servers 3" in said(f"migrate --back {OPTION} --servers 3")
    assert given_up("audit") == 5 and stored("audit") == 2


servers.start("a", "server --data a --advertise 127.0.0.1 --remoting-port -1", brokerName="broker-a")
small = dict(mappedFileSizeCommitLog=1 << 20, maxMessageSize=200000, deleteCommitLogFilesInterval=0)
servers.start("b", f"broker -n {NAMES} --data b --advertise 127.0.0.1 --broker-port 10921 --grpc-port 8091", brokerName="broker-b", **small)
client = Remoting(NAMES)
create("audit", A, "-a +reserve.time=8760")
create("unread", A)
for body in "abc":
    client.send("audit", body)
client.send("unread", "waits")
client.send_back(list(client.consume("audit", "reader"))[0], "reader", -1)
client.at(client.writer("audit"), COMMIT, dict(consumerGroup="reader", topic="audit", queueId=0, commitOffset=3))
moves_keep_the_promise()
ordered_and_static_topics_keep_it_too()
drain_ends_with_a_deleted_topic_and_keeps_dead_letters()
going_back_keeps_the_promise()

servers["b"].end()
assert "retained messages whose log file is gone" in said("store unshare b", 1)
said(f"store unshare b {OPTION}")
Path("b/retained").rename("retained")
assert "topic audit retains messages" in said("store unshare b", 1)
