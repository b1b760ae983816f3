"""usage: tests/harness/run RELEASE tests/harness/data/releases/make.py

Writes VERSION-server.tar.xz and VERSION-peers.tar.xz with the executable of a release, as README.md tells.
"""

import os
import shutil
import signal
import time
from pathlib import Path

from harness.cluster import ROOT, set_clock, version_of
from harness.machines import run
from harness.servers import CROCKET, servers
from server.program.support import archives

WRITTEN_S = 1577880000  # in 2020, so that all that waits is long overdue on whatever day an archive is opened
AHEAD_S = WRITTEN_S - int(time.time())


def servers_now_ms() -> int:
    return int((time.time() + AHEAD_S) * 1000)


def make(kind: str, end: signal.Signals) -> None:
    client = archives.start(kind)
    archives.fill(client, servers_now_ms)
    client.close()
    for server in servers.values():
        server.send_signal(end)
    while servers:
        assert servers.popitem()[1].wait() in (0, -signal.SIGKILL)
    folders = sorted(path.name for path in Path().glob("data?"))
    archive = archives.FOLDER / f"{version_of(CROCKET)}-{kind}.tar.xz"
    options = f"--sparse --hole-detection=raw --owner=0 --group=0 --numeric-owner --sort=name --mtime=@{servers_now_ms() // 1000}"
    run("tar", "-cJf", str(archive), *options.split(), *folders, seconds=300)
    print(archive, archive.stat().st_size, "bytes")
    for folder in folders:
        shutil.rmtree(folder)


run("cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", "clock.so", f"{ROOT}/tests/server/cluster/stepped_clock.c", "-ldl", seconds=300)
set_clock("clock", AHEAD_S)
os.environ.update(LD_PRELOAD=os.path.abspath("clock.so"), CLUSTER_CLOCK=os.path.abspath("clock"))
make("server", signal.SIGTERM)
make("peers", signal.SIGKILL)
