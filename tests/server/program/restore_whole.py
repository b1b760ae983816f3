"""What producers, timers and operators do while a topic is deleted does not spoil its restore."""
# label: patient

import signal
import time

from harness.machines import until
from harness.protocols import Refused
from harness.protocols.http_api import Http
from harness.protocols.remoting import Remoting
from harness.servers import NAMES, crocket, printed, servers

A, SLAVE = "127.0.0.1:10911", "127.0.0.1:10931"
TIMERS = dict(recallMessageEnable="true", timerRollWindowSlot=3, transactionCheckInterval=300, transactionTimeOut=300)


def stored(topic):
    return sorted(crocket(f"tail {topic} --from-beginning --end --format %s\\n", check=False).stdout.split())


def create(topic):
    crocket(f"admin updateTopic -b {A} -t {topic} -r 1 -w 1")
    until(lambda: bool(client.brokers(topic)), 30, f"{topic} has a route")


def delete(topic):
    crocket(f"admin deleteTopic -c DefaultCluster -t {topic} --yes")


def discarded(topic):
    return len(printed(f"admin listDiscards -c DefaultCluster -t {topic}")["discards"])


def a_commit_waits_for_the_restore():
    create("paid")
    half = client.send("paid", "open", half=True)
    delete("paid")
    try:
        client.end_transaction(half, True)
    except Refused as refusal:
        assert "topic paid is deleted" in str(refusal), refusal
    until(lambda: discarded("paid") == 1, 30, "the half message is discarded")
    crocket("admin restoreTrash -t paid")
    until(lambda: client.answer_checks("paid", lambda _: True) or stored("paid") == ["open"], 30, "the producer is asked, and commits")


def a_recall_outlasts_the_deletion():
    create("timed")
    due_ms = int(time.time() * 1000) + 15000
    client.recall(client.send("timed", "recalled", at_ms=due_ms))
    client.send("timed", "wanted", at_ms=due_ms)
    delete("timed")
    until(lambda: discarded("timed") == 2, 30, "their first stage ends")
    crocket("admin restoreTrash -t timed")
    return time.time() * 1000 < due_ms - 1000  # else the recall has had its time


def a_resend_leaves_the_retries_in_the_trash():
    create("jobs")
    crocket(f"admin updateSubGroup -b {A} -g worker -r 1")
    http.take("jobs", "worker")
    client.send("jobs", "dead")
    until(lambda: not http.take("jobs", "worker", invisible=1) and stored("%DLQ%worker") == ["dead"], 60, "there is a dead letter")
    client.send("jobs", "retried", key="retried")
    until(lambda: bool(http.take("jobs", "worker", invisible=1)), 30, "another message is popped")
    until(lambda: "retried" in stored("%RETRY%worker+jobs"), 30, "its retry waits")
    delete("jobs")
    refused = crocket("admin resendDeadLetters -g worker --purge", check=False)
    assert refused.returncode == 1 and "restore or create it first" in refused.stderr, refused
    crocket("admin restoreTrash -t jobs")
    until(lambda: "retried" in stored("%RETRY%worker+jobs"), 30, "the retry is back")
    assert stored("%DLQ%worker") == ["dead"]
    until(lambda: bool(list(http.consume("jobs", "worker"))), 30, "the group gets it")
    until(lambda: "consumed" in crocket("where retried -t jobs").stdout, 15, "where knows that no retry is lost")


def only_masters_have_to_respond():
    servers.start("b", f"broker -n {NAMES} --data b --advertise 127.0.0.1 --broker-port 10921 --grpc-port 8091", brokerName="broker-b")
    slave = dict(brokerName="broker-a", brokerId=1, brokerRole="SLAVE", haMasterAddress="127.0.0.1:10999")  # never in sync
    servers.start("slave", f"broker -n {NAMES} --data slave --advertise 127.0.0.1 --broker-port 10931 --grpc-port 8092", **slave)
    until(lambda: len(client.masters()) == 2 and SLAVE in crocket("admin clusterList").stdout, 30, "all have registered")
    crocket("admin updateTopic -c DefaultCluster -t wide -r 1 -w 1")
    delete("wide")
    servers["b"].send_signal(signal.SIGSTOP)
    refused = crocket("admin restoreTrash -t wide", check=False, seconds=120)
    servers["b"].send_signal(signal.SIGCONT)
    assert refused.returncode == 1 and "nothing was restored" in refused.stderr and not refused.stdout, refused
    servers["slave"].send_signal(signal.SIGSTOP)
    assert crocket("admin restoreTrash -t wide", seconds=120).stdout.count("topic wide has") == 2


servers.start("a", "server --data a --advertise 127.0.0.1 --remoting-port -1 --http-port 8070", brokerName="broker-a", **TIMERS)
client, http = Remoting(NAMES), Http(lambda: ["127.0.0.1:8070"])
in_time = a_recall_outlasts_the_deletion()
a_commit_waits_for_the_restore()
a_resend_leaves_the_retries_in_the_trash()
until(lambda: "wanted" in stored("timed"), 60, "the timed message comes")
assert stored("timed") == ["wanted"] or not in_time
only_masters_have_to_respond()
