"""The applications of harness/applications.py read stream topics, which the Python package fills with compressed batches.

usage: proof.py FOLDER GRPC_PORT HTTP_PORT ROW...
"""

import os
import signal
import subprocess
import sys
from collections import Counter

from crocket import Message, Producer
from harness.applications import CHOOSY, CLIENTS, GRPC, HTTP, NAMES, Application
from harness.cluster import until

folder, grpc_port, http_port, *rows = sys.argv[1:]
PORTS = {NAMES: int(os.environ["NAMESRV_ADDR"].split(":")[1]), GRPC: int(grpc_port), HTTP: int(http_port)}
MESSAGES, KEYS, FAILS = 900, 5, 450


def tag_of(number):
    return ("red", "green", "blue")[number // 300]


def crocket(*words):
    subprocess.run([os.environ["CROCKET"], *words], check=True, stdout=subprocess.DEVNULL)


def fill(topic, has_keys):
    """Returns how many messages share their record with others."""
    with Producer(sendMsgTimeout=30000) as producer:
        futures = [producer.submit(Message(topic, str(n), tag=tag_of(n), sharding_key=f"k{n % KEYS}" if has_keys else None)) for n in range(MESSAGES)]
        sent = [future.result() for future in futures]
    assert sorted(message.offset for message in sent) == list(range(MESSAGES)), topic
    assert len({message.id for message in sent}) == MESSAGES, topic
    return sum(count for count in Counter(message.offset_id for message in sent).values() if count > 1)


def prepare(row):
    for kind in "plain", "ordered":
        crocket("create", "topic", f"{row}-{kind}", "--stream", "--queues", "1")
    for group, topic in ("plain", "plain"), ("simple", "plain"), ("ordered", "ordered"):
        crocket("create", "group", f"{row}-{group}", *(["--ordered"] if group == "ordered" else []))
        crocket("reset", "group", f"{row}-{group}", "--topic", f"{row}-{topic}", "--to", "start")
    return fill(f"{row}-plain", False) + fill(f"{row}-ordered", True)


def check(row):
    environment = os.environ | dict(ROCKETMQ_ACCESS_KEY="shop", ROCKETMQ_SECRET_KEY="shop-secret", TAG="green", FAILS=str(FAILS))
    application = Application(row, row, ["127.0.0.1"], f"{folder}/application-{row}", environment, 0, PORTS[CLIENTS[row].port])
    wanted = {group: list(range(MESSAGES)) for group in application.groups}
    if row in CHOOSY:
        wanted[application.plain] = sorted([FAILS, *(n for n in range(MESSAGES) if tag_of(n) == "green")])
    try:
        application.await_ready()
        until(lambda: all(len(application.got[group]) >= len(numbers) for group, numbers in wanted.items()), 180, f"{row} gets its messages")
    finally:
        os.killpg(application.process.pid, signal.SIGKILL)
        application.process.wait()
    got = {group: [number for number, _ in application.got[group]] for group in wanted}
    for group, numbers in wanted.items():
        assert sorted(got[group]) == numbers, (group, Counter(got[group]) - Counter(numbers), Counter(numbers) - Counter(got[group]))
    for key in range(KEYS):
        assert [n for n in got[application.ordered] if n % KEYS == key] == list(range(key, MESSAGES, KEYS)), f"{row}: key {key} is out of order"


for name in rows:
    batched = prepare(name)
    assert batched > 0, "no message is in a batch"
    check(name)
    print(f"{name}: {batched} of {2 * MESSAGES} messages were in batches", flush=True)
