"""The forecast names the topic that will be refused and the group that holds it, and ignores a flood that is read."""

import json
import os
import re
import time

from harness.machines import run, until
from harness.protocols.remoting import Remoting
from harness.servers import crocket, lines, page, printed, says, servers

MB = 1 << 20
KEYS = dict(deleteCommitLogFilesInterval=0, mappedFileSizeCommitLog=MB, mappedFileSizeTimerLog=MB, mappedFileSizeConsumeQueue=60000, maxHashSlotNum=1000, maxIndexNum=10000)


def warnings():
    found = json.loads(crocket("doctor --json", check=False).stdout)["findings"]
    return " ".join(one["text"] for one in found if one["name"] in ("topic-will-be-refused", "disk-will-fill"))


def send(topic, megabytes):
    crocket(f"send {topic} -q", input=lines(1, 20 * megabytes, 50000))


def read(topic, group):
    while list(client.consume(topic, group)):
        pass


def flood(topic, readers):
    """Takes as long as two surveys."""
    for _ in range(12):
        send(topic, 4)
        for group in readers:
            read(topic, group)
        time.sleep(1)


def warns_while_sending(topic, pattern):
    until(lambda: crocket(f"send {topic} -m more") and re.search(pattern, warnings()), 60, f"the forecast says {pattern}")


os.mkdir("disk")
run("mount", "-t", "tmpfs", "-o", "size=100m", "tmpfs", "disk")
servers.start("server", "server --data disk/data", **KEYS)
client = Remoting("127.0.0.1:9876")
for topic in "views", "clicks":
    crocket(f"create topic {topic} --queues 2")
for group in "shop", "reports":
    crocket(f"create group {group}")
read("clicks", "reports")
read("clicks", "shop")

print("read messages harm nobody")
flood("views", ["shop"])
assert not warnings(), warnings()
crocket("purge topic views")
crocket("admin deleteExpiredCommitLog -c DefaultCluster")

print("a group that does not read")
run("mount", "-o", "remount,size=110m", "disk")
flood("clicks", ["shop"])
warns_while_sending("clicks", r"will refuse topic clicks within \d+ min; group reports holds most of it: 4\d\.\d MiB")
says(r'^crocket_trouble.*crocket delete group.*topic clicks within.*"topic-will-be-refused"', page("127.0.0.1:8080/metrics"), 10)
crocket("delete group reports --topic clicks")
until(lambda: not warnings(), 15, "the deletion ends the warning")

print("unread messages still count when the log has expired")
send("clicks", 10)
crocket("admin updateBrokerConfig -c DefaultCluster -k fileReservedTime -v 0")
until(lambda: crocket("admin deleteExpiredCommitLog -c DefaultCluster") and len(os.listdir("disk/data/commitlog")) < 5, 90, "the log expires")
until(lambda: 9 * MB < printed("group shop")["overdueBytes"] < 11 * MB, 30, "the retained messages are overdue")
