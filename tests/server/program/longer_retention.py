"""Raising fileReservedTime to a topic's own retention, or beyond it, deletes none of its messages, also on a full disk."""

import glob
import os
import shutil
import time

from harness.machines import run, until
from harness.protocols.remoting import Remoting
from harness.servers import NAMES, crocket, lines, says, servers

BROKER, MESSAGES = "127.0.0.1:10911", 1000
KEYS = dict(mappedFileSizeCommitLog=1 << 20, mappedFileSizeConsumeQueue=20000, messageIndexEnable=False, timerWheelEnable=False, cleanResourceInterval=100)


def start(hours):
    servers.start("server", "server --data data", fileReservedTime=hours, **KEYS)


def clean():
    crocket(f"admin deleteExpiredCommitLog -b {BROKER}")


def is_whole():
    return crocket("tail ledger --from-beginning --end --format %s\\n").stdout == lines(1, MESSAGES, 3000)


def keeps_all():
    """The cleaner works in the background. A file of another topic that goes after the change shows that it has run."""
    crocket("send marker -q", input=lines(1, 400, 3000))
    first = min(glob.glob("data/commitlog/0*"))
    os.utime(first, (0, 0))
    until(lambda: clean() or not os.path.exists(first), 30, "the cleaner runs", every=0.2)
    assert is_whole()


os.mkdir("data")
run("mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", "data")
start(0)
crocket("create topic ledger --queues 1 --retention 7d")
crocket("create topic marker --queues 1")
crocket("send ledger -q", input=lines(1, MESSAGES, 3000))
client, read = Remoting(NAMES), []
until(lambda: read.extend(client.consume("ledger", "books")) or len(read) == MESSAGES, 60, "the group reads all", every=0)
until(lambda: clean() or len(glob.glob("data/commitlog/0*")) <= 2, 60, "the log expires")
assert glob.glob("data/retained/log/*")

for hours in 168, 240:
    crocket(f"admin updateBrokerConfig -b {BROKER} -k fileReservedTime -v {hours}")
    time.sleep(1.1)  # the offsets of groups are read once a second
    keeps_all()
servers["server"].end()
start(240)
keeps_all()
with open("data/other-program.log", "wb") as other:
    os.posix_fallocate(other.fileno(), 0, shutil.disk_usage("data").free - (8 << 20))
says("no more messages may be deleted", lambda: clean() or servers["server"].log(), 60)
assert is_whole()
os.remove("data/other-program.log")
crocket("set topic ledger --retention 30d")
keeps_all()
