"""A topic whose messages fill the disk is refused, with its cause and its remedy. What drains it goes on, and sends resume by themselves."""
# test refused_unread: backlog
# test refused_dead_letters: dead_letters
# test refused_forgotten: forgotten
# test refused_delayed: delayed
# test refused_retention: retention
# test refused_failing_pulls: failing_pulls
# test refused_failing_pops: failing_pops

import contextlib
import itertools
import json
import os
import re
import sys
import time
import uuid

from harness.machines import run, until
from harness.protocols import Refused, frames, now_ms
from harness.protocols.grpc import Grpc
from harness.protocols.remoting import ACK, POP, SEND, Remoting
from harness.servers import NAMES, crocket, servers

DISK, SIZE = 48 << 20, 1 << 16
SERVICE_NOT_AVAILABLE = 14  # clients repeat such a send at another broker
KEYS = dict(mappedFileSizeCommitLog=1 << 20, mappedFileSizeConsumeQueue=20000, messageIndexEnable=False, timerWheelEnable=False)
numbers, sent, began = itertools.count(), set(), time.monotonic()


def offer(topic="clicks", **properties):
    """Returns the text of a refusal, or nothing."""
    body = str(next(numbers))
    text = frames.properties_text(dict(properties, UNIQ_KEY=uuid.uuid4().hex))
    try:
        client.at(broker, SEND, dict(a=topic, b=topic, c="TBW102", d=1, e=0, f=0, g=now_ms(), h=0, j=0, i=text), body.encode().ljust(SIZE))
    except Refused as refusal:
        return str(refusal)
    if topic == "clicks":
        sent.add(body)
    return ""


def drain(messages):
    """Returns the bodies that a consumer gets until there are no more."""
    bodies = set()
    while some := {message.body.rstrip() for message in messages()}:
        bodies |= some
    return bodies


def read(topic, group):
    return drain(lambda: client.consume(topic, group))


def findings():
    return [found["text"] for found in json.loads(crocket("doctor --json", check=False).stdout)["findings"] if found["name"] == "topic-refused"]


def flood(pattern, each=lambda: None, least=0.5, **properties):
    """Sends until the topic is refused with this text, which takes at least that part of the disk. Returns the command in it."""

    def fill():
        for _ in range(DISK // SIZE):
            if refusal := offer(**properties):
                break
            each()
            time.sleep(0.01 if len(sent) * SIZE < DISK * least * 0.8 else 0.04)  # a file of the default size takes seconds, too
        assert f"code {SERVICE_NOT_AVAILABLE}, topic clicks is refused: " in refusal and re.search(pattern, refusal), refusal
        return refusal

    refusal = fill()
    assert len(sent) * SIZE > DISK * least, f"it is refused after {len(sent)} messages"
    # A refusal rests on samples. It can end when their files are copied and counted exactly, so the producer has to go on.
    until(lambda: fill() and re.search(pattern, " ".join(findings())), 60, "doctor says the same")
    assert not (failure := offer("orders")), failure
    return refusal.partition(": crocket ")[2]


def resumes():
    until(lambda: not offer(), 60, "sends resume")
    until(lambda: not findings(), 60, "the finding ends")


def gets(body, topic, group):
    until(lambda: body in read(topic, group), 60, f"{body} comes in {topic}")


def backlog():
    for body in "fails", "dies", "popped":
        client.send("clicks", body)
    fails, dies, _ = client.consume("clicks", "stats")
    assert read("clicks", "shop")
    committed, rolled_back = (client.send("clicks", body, half=True) for body in ("committed", "rolled back"))
    client.send("clicks", "delayed", level=2)
    remedy = "unread messages fill the disk, and group stats holds most.*: crocket delete group stats --topic clicks"
    flood(remedy, lambda: read("clicks", "shop"))

    print("consumers and producers finish what they have begun")
    client.send_back(fails, "stats", 1)
    client.send_back(dies, "stats", -1)
    gets("fails", "%RETRY%stats", "stats")
    gets("dies", "%DLQ%stats", "TOOLS_CONSUMER")
    for topic in "%RETRY%stats", "%DLQ%stats":  # as clients do whose request has failed, or who consume in order
        assert not (failure := offer(topic)), failure
    client.end_transaction(committed, True)
    client.end_transaction(rolled_back, False)
    gets("committed", "clicks", "shop")
    queue = dict(consumerGroup="pops", topic="clicks", queueId=0)
    _, pop, body = client.at(broker, POP, dict(queue, maxMsgNums=1, invisibleTime=60000, pollTime=0, initMode=0))
    [offset] = [record["offset"] for record in frames.records(body)]
    client.at(broker, ACK, dict(queue, offset=offset, extraInfo=f"{offset} {pop['popTime']} 60000 {pop['reviveQid']} 0 {broker.name} 0 {offset}"))
    crocket("delete group pops --with-offsets")

    print("a healthy topic goes on while the backlog's files are deleted")
    for _ in range(DISK // SIZE // 4):
        assert not (failure := offer("orders")), failure
        read("orders", "shop")
        time.sleep(0.08)
    assert not os.path.exists(f"data/commitlog/{0:020}")
    assert any(time.sleep(0.05) or "topic clicks is refused" in offer() for _ in range(DISK // SIZE // 20))  # copies are counted exactly

    assert 1 <= servers["server"].log().count("topic clicks is refused") <= 1 + (time.monotonic() - began) // 60

    print("the group gets all")
    assert read("clicks", "stats") == sent | {"committed", "delayed"}
    resumes()


def forgotten():
    client.send("clicks", "first")
    assert read("clicks", "stats")
    crocket(flood("crocket delete group stats --topic clicks"))
    resumes()


def dead_letters():
    def fail():
        drain(lambda: client.fail("clicks", "stats", dead=True))

    command = flood("the dead letters of group stats fill the disk.*: crocket purge topic %DLQ%stats", fail)
    assert read("%DLQ%stats", "TOOLS_CONSUMER") == sent
    crocket(command)
    resumes()


def others_go_on(fail, seconds):
    """A consumer fails on the whole backlog for some seconds."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        fail()
        assert not (failure := offer("orders")), failure
        read("orders", "shop")
        time.sleep(0.1)


def failing_pulls():
    client.send("clicks", "first")
    assert read("clicks", "stats")
    flood("group stats holds most")
    unanswered = []
    while some := list(client.consume("clicks", "peek")):  # the offset of stats stays, as until its client commits
        unanswered += some

    def fail():
        with contextlib.suppress(Refused):
            while unanswered:
                client.send_back(unanswered[-1], "stats", -1)
                unanswered.pop()

    others_go_on(fail, seconds=3)
    assert 0 < len(read("%DLQ%stats", "TOOLS_CONSUMER")) < len(sent) / 4
    assert "wait until the disk has room" in "".join(offer("%RETRY%stats", RETRY_TOPIC="clicks") for _ in range(50))
    assert read("clicks", "stats") == sent
    resumes()


def failing_pops():
    flood("unread messages fill the disk")
    consumer, got = Grpc(NAMES), set()

    def fail():
        return list(consumer.receive("clicks", "pops", 10, most=8))

    def has_got_some():
        got.update(message.body.rstrip() for message in consumer.consume("clicks", "pops"))
        return len(got) >= len(sent) // 12

    # Retries never stop altogether, so popping until nothing comes could last until they have filled so small a disk.
    unseen = set(sent)
    while unseen and (messages := fail()):
        unseen -= {message.body.rstrip() for message in messages}
    others_go_on(fail, seconds=14)
    until(has_got_some, 120, "a mended consumer drains the backlog")
    run("mount", "-o", f"remount,size={4 * DISK}", "data")  # the rations of so small a disk would take minutes
    until(lambda: got.update(drain(lambda: client.receive("clicks", "pops", 600))) or got == sent, 120, "the group gets all")


def delayed():
    flood("its messages that wait for a delay.*enlarge the disk", least=0.3, DELAY=3)
    run("mount", "-o", f"remount,size={2 * DISK}", "data")
    resumes()


def retention():
    crocket("set topic clicks --retention 30d")
    command = flood("the messages within its retention fill the disk.*: crocket set topic clicks --retention TIME", lambda: read("clicks", "stats"))
    assert read("clicks", "TOOLS_CONSUMER") == sent
    crocket(command.replace("TIME", "default"))
    resumes()


os.mkdir("data")
run("mount", "-t", "tmpfs", "-o", f"size={DISK}", "tmpfs", "data")
servers.start("server", "server --data data", messageDelayLevel="1s 20s 1h", **KEYS)
client = Remoting(NAMES)
for name in "clicks", "orders":
    crocket(f"create topic {name} --queues 1")
broker = client.writer("clicks")
globals()[sys.argv[1]]()
