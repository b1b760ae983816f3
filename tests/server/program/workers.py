"""Python's Worker, plain pop consumers and orderly="key" on three brokers. support/worker_cases.py has the cases."""

import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

from harness.machines import run, until
from harness.peers import start_cluster
from harness.servers import CROCKET, START_S, crocket, output, servers

BUILD, TOP = Path(CROCKET).parent, Path(__file__).parents[3]
BESIDE = "shares", "waits", "crashes", "neighbours", "raises", "stops", "stops_aio", "delays", "polls", "threads", "keys"
INVISIBLE_S = 15  # of the case "failover"

start_cluster(slowMasterStepsAside=False)
sanitizer = " ".join(re.findall(r"/\S*san\.so\S*", run("ldd", str(BUILD / "libcrocket.so")).stdout))
shutil.copy(TOP / "include/crocket/crocket.h", shutil.copytree(TOP / "python/crocket", "python/crocket"))
ENV = os.environ | dict(PYTHONPATH="python", LD_LIBRARY_PATH=str(BUILD), LD_PRELOAD=sanitizer, ASAN_OPTIONS="detect_leaks=0")


def begin(case):
    crocket(f"create topic {case} --queues 1")
    crocket(f"create group {case} --retries 1 --retry-delays {'1h' if case == 'delays' else '1s'}")
    return subprocess.Popen([sys.executable, "-B", Path(__file__).parent / "support/worker_cases.py", case], env=ENV)


failover = begin("failover")
for name, program in [(name, begin(name)) for name in BESIDE]:
    assert program.wait(200) == 0, f"the case {name} has failed"

until(Path("running").exists, START_S, "the slow tasks run")
servers[2].crash()
crashed = time.monotonic()
until(lambda: len(re.findall(r"broker-\w +0 +127\.0\.0\.[13]:", output("admin clusterList"))) == 3, START_S, "each broker has a master")
took_s = time.monotonic() - crashed
time.sleep(max(INVISIBLE_S + 2 - took_s, 0))  # by then, a task that was not renewed at the new master has come again
Path("failed_over").touch()
if failover.wait(200) and took_s > INVISIBLE_S / 3:
    print(f"missed: the failover has taken {took_s:.0f} s, which leaves no time for a renewal")
    sys.exit(75)
assert failover.returncode == 0, "the case failover has failed"
