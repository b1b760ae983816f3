"""The forecast also names the topic that its delayed messages, retries or dead letters will get refused."""

import json
import os
import re
import time

from harness.machines import run, until
from harness.protocols import now_ms
from harness.protocols.remoting import Remoting
from harness.servers import NAMES, crocket, servers

DISK, SIZE = 48 << 20, 1 << 16
WHEEL = 44 << 20  # 85 % of it is the file of the timer wheel
KEYS = dict(mappedFileSizeCommitLog=1 << 19, mappedFileSizeConsumeQueue=20000, mappedFileSizeTimerLog=1 << 16, messageIndexEnable=False)


def warning():
    return " ".join(one["text"] for one in json.loads(crocket("doctor --json", check=False).stdout)["findings"] if one["name"] == "topic-will-be-refused")


def flood(pattern, part, send):
    """Fills that part of the disk at once, and then goes on slowly. The warning has to come before the refusal."""
    for _ in range(int(DISK * part) // SIZE):
        send()

    def is_foreseen():
        send()
        time.sleep(0.7)
        return re.search(rf"will refuse topic clicks within \d+ min; {pattern} take \d+", warning())

    until(is_foreseen, 90, f"the forecast names {pattern}")


def delayed():
    def send():
        client.send("clicks", "x" * (SIZE // 2), level=2)
        client.send("clicks", "x" * (SIZE // 2), at_ms=now_ms() + 3600000)

    flood("its delayed messages", 0.27, send)


def failing(level):
    """One message fails again and again, so that no read messages have to make room."""
    client.send("clicks", "x" * SIZE)
    [message] = client.consume("clicks", "stats")
    return lambda: client.send_back(message, "stats", level)


def retries():
    flood("the retries of group stats", 0.27, failing(2))


def dead_letters():
    flood("the dead letters of group stats", 0.5, failing(-1))


for case in "delayed", "retries", "dead_letters":
    os.mkdir(case)
    run("mount", "-t", "tmpfs", "-o", f"size={DISK + (WHEEL if case == 'delayed' else 0)}", "tmpfs", case)
    servers.start(case, f"server --data {case}", messageDelayLevel="1s 1h", **KEYS)
    client = Remoting(NAMES)
    crocket("create topic clicks --queues 1")
    globals()[case]()
    servers.stop()
