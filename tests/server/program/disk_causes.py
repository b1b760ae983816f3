"""Doctor says what fills a disk, and advises a purge only if that makes room: other files, retained messages, open transactions."""

import contextlib
import glob
import json
import os
import re
import time

from harness.machines import run, until
from harness.protocols import Refused
from harness.protocols.frames import Connection
from harness.protocols.remoting import SEND
from harness.servers import crocket, lines, output, says, servers

MB = 1 << 20
KEYS = dict(
    cleanFileForciblyEnable=False,
    deleteCommitLogFilesInterval=0,
    mappedFileSizeCommitLog=MB,
    mappedFileSizeTimerLog=MB,
    mappedFileSizeConsumeQueue=60000,
    maxHashSlotNum=1000,
    maxIndexNum=10000,
)


def start(name, other_mb=0):
    servers.stop()
    os.mkdir(name)
    run("mount", "-t", "tmpfs", "-o", "size=100m", "tmpfs", name)
    with open(f"{name}/other", "wb") as other:
        other.write(bytes(other_mb * MB))
    return servers.start(name, f"server --data {name}/data", **KEYS)


def findings():
    return {found["name"]: found["text"] for found in json.loads(crocket("doctor --json", check=False).stdout)["findings"]}


def await_finding(name, pattern):
    until(lambda: re.search(pattern, findings().get(name, "")), 40, f"{name} has {pattern}")


def send(topic, megabytes):
    crocket(f"send {topic} -q", input=lines(1, 20 * megabytes, 50000))


print("other files")
server = start("shared", 84)  # the server measures while it creates its own files, so the share can be slightly lower
says("^  DISK +other files take 8[34] % of the disk", server.log)
says("WARN.*other files take 8[34] % of the disk", server.log)
await_finding("disk-other-files", "other files take 8")
assert "purge" not in output("doctor")
os.remove("shared/other")
until(lambda: "disk-other-files" not in findings(), 60, "the finding ends")

print("retained messages")
server = start("long")
assert "other files" not in server.log()
crocket("create topic archive --retention 30d")
send("archive", 66)
send("orders", 3)
old = sorted(glob.glob("long/data/commitlog/0*"))[:-3]
for path in old:
    os.utime(path, (time.time() - 96 * 3600,) * 2)
until(lambda: crocket("admin deleteExpiredCommitLog -c DefaultCluster") and not os.path.exists(old[-1]), 60, "the log expires")
send("orders", 12)
server.end()  # the forecast forgets how fast the archive has come
servers.start("long", "server --data long/data", **KEYS)
await_finding("disk-will-fill", r"largest: archive \(6\d %\), orders \(1\d %\)")
await_finding("disk-large-topics", "archive")
says("crocket purge topic TOPIC", "doctor")
crocket("purge topic archive")
until(lambda: not {"disk-will-fill", "disk-large-topics"} & set(findings()), 40, "the purge ends the warning")

print("open transactions")
start("open")
crocket("create topic payments")
# Waiting messages are refused from 40 % on, as soon as the broker has counted them.
with contextlib.closing(Connection("127.0.0.1:10911")) as connection, contextlib.suppress(Refused):
    for _ in range(1400):
        header = dict(a="shop", b="payments", c="TBW102", d=1, e=0, f=4, g=int(time.time() * 1000), h=0, i="TRAN_MSG\1true\2PGROUP\1shop\2")
        connection.ask(SEND, header, bytes(50000))
await_finding("topic-refused", "payments is refused: its messages that wait")
assert "purge" not in output("doctor")
