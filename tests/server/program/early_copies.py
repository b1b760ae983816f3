"""The backlog of a low-volume topic gets early copies. Pulls and pops read them, a damaged one costs nothing, and the tools leave them out."""

import os
from pathlib import Path

from harness.machines import run, until
from harness.protocols.remoting import Remoting
from harness.servers import NAMES, crocket, servers

FILE = 1 << 20
KEYS = dict(mappedFileSizeCommitLog=FILE, mappedFileSizeConsumeQueue=20000, messageIndexEnable=False, timerWheelEnable=False, earlyCopyDelaySeconds=0)
FOLDER = Path("data/earlycopies")
SENT = [f"message {number}" for number in range(70)]  # with the clicks between them they fill three log files


def parts():
    return sorted(int(path.name) // FILE for path in FOLDER.glob("*"))


def read_all(fetch):
    read = []
    until(lambda: read.extend(message.body for message in fetch()) or len(read) >= len(SENT), 60, "the backlog is read", every=0)
    return read


def start(**keys):
    servers.start("server", "server --data data", **{**KEYS, **keys})
    return Remoting(NAMES)


os.mkdir("data")
run("mount", "-t", "tmpfs", "-o", "size=200m", "tmpfs", "data")
client = start()
for name in "orders", "refunds", "clicks":
    crocket(f"create topic {name} --queues 1")
for body in SENT:
    client.send("orders", body)
    client.send("refunds", body)
    client.send("clicks", "x" * 50000)
until(lambda: parts() == [0, 1, 2], 60, "each complete log file has copies")
assert sum(path.stat().st_size for path in FOLDER.iterdir()) < 50000, "the clicks are not copied"

crocket("store check data")
crocket("store backup data backup")
assert Path("backup/commitlog").exists() and not Path("backup/earlycopies").exists()

servers["server"].crash()
assert parts() == [0, 1, 2]
start(earlyCopyDelaySeconds=-1)
assert not FOLDER.exists()
servers["server"].end()

# The first read after a start takes the way of one from the disk, even if the log is in memory.
client = start()
until(lambda: parts() == [0, 1, 2] and all(path.read_bytes().endswith(b"CrocketP") for path in FOLDER.iterdir()), 60, "they are made again")
damaged = FOLDER / f"{FILE:020}"
damaged.write_bytes(damaged.read_bytes().replace(b"UNIQ_KEY", b"UNIQ_KEZ"))
assert read_all(lambda: client.consume("orders", "shop", most=8)) == SENT
until(lambda: f"{damaged}: they are damaged" in servers["server"].log(), 60, "the server logs the damage")
until(lambda: parts() == [0, 2], 60, "only the damaged part goes")

assert read_all(lambda: client.receive("refunds", "bank", 600)) == SENT
assert parts() == [0, 2], "the pops are not acknowledged"
crocket("delete group bank --yes")
assert read_all(lambda: client.consume("refunds", "shop")) == SENT
until(lambda: parts() == [], 60, "the copies go when they are read")
servers["server"].end()
assert not FOLDER.exists()
