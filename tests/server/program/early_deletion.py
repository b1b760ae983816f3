"""In a flood that is read, a small topic keeps its read messages. A consumer with offsets of its own that misses those of a larger topic counts as a loss."""

import glob
import json
import os

from harness.machines import run, until
from harness.protocols.remoting import NOT_FOUND, OFFSET_MOVED, PULL, RETRY_AT_ONCE, Remoting
from harness.servers import NAMES, crocket, lines, printed, servers

KEYS = dict(mappedFileSizeCommitLog=1 << 20, mappedFileSizeConsumeQueue=20000, messageIndexEnable=False, timerWheelEnable=False)


def send(topic, kilobytes):
    crocket(f"send {topic} -q", input=lines(1, kilobytes // 16, 16000))


def send_and_read(topic, kilobytes):
    send(topic, kilobytes)
    read = []
    until(lambda: read.extend(client.consume(topic, "shop")) or len(read) == kilobytes // 16, 60, f"{topic} is read", every=0)


def next_offset_of_cache(topic):
    """Pulls as a broadcasting consumer does that has read one message."""
    how = dict(consumerGroup="caches", topic=topic, queueId=0, queueOffset=1, maxMsgNums=1, sysFlag=4, subscription="*")
    how |= dict(commitOffset=0, suspendTimeoutMillis=0, subVersion=0)
    return int(client.at(client.writer(topic), PULL, how, good=(0, NOT_FOUND, RETRY_AT_ONCE, OFFSET_MOVED))[1]["nextBeginOffset"])


def discards(topic):
    records = [row["record"] for row in printed(f"admin listDiscards -c DefaultCluster -t {topic}")["discards"]]
    return [(record["reason"], record["group"], record["count"]) for record in records]


os.mkdir("data")
run("mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", "data")
servers.start("server", "server --data data", **KEYS)
client = Remoting(NAMES)
for name in "prices", "orders", "clicks":
    crocket(f"create topic {name} --queues 1")
send_and_read("prices", 800)
send_and_read("orders", 8000)
until(lambda: send_and_read("clicks", 1000) or min(glob.glob("data/commitlog/0*")) > f"data/commitlog/{3 << 20:020}", 120, "files go early", every=0.1)

assert next_offset_of_cache("prices") == 2
until(lambda: next_offset_of_cache("orders") > 2, 30, "the consumer is moved")
servers["server"].end()
servers.start("server", "server --data data", **KEYS)
client = Remoting(NAMES)
assert next_offset_of_cache("prices") == 2 and discards("prices") == []
[(reason, group, count)] = discards("orders")
assert (reason, group) == ("forced", "caches") and count > 100
assert "discarded-forced" in [found["name"] for found in json.loads(crocket("doctor --json", check=False).stdout)["findings"]]
