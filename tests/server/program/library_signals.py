"""libcrocket leaves signals to its application: after sending and receiving, it handles and ignores none."""

import os
import re
import shutil
import sys
from pathlib import Path

from harness.machines import run
from harness.servers import CROCKET, NAMES, crocket, servers

APPLICATION = r"""
import re, signal
for number in signal.SIGINT, signal.SIGPIPE, signal.SIGXFSZ:  # Python's own changes would hide those of the library
    signal.signal(number, signal.SIG_DFL)

def handled_and_ignored():
    masks = re.findall(r"Sig(?:Cgt|Ign):\s*(\w+)", open("/proc/self/status").read())
    return [[number for number in signal.valid_signals() if int(mask, 16) >> (number - 1) & 1] for mask in masks]

before = handled_and_ignored()
import crocket
with crocket.Producer() as producer, crocket.Consumer("shop", "orders") as consumer:
    producer.send(crocket.Message("orders", "hello"))
    assert next(iter(consumer)).body == b"hello"
    assert len(before) == 2 and handled_and_ignored() == before, (before, handled_and_ignored())
assert handled_and_ignored() == before
"""
BUILD, TOP = Path(CROCKET).parent, Path(__file__).parents[3]
os.environ["NAMESRV_ADDR"] = NAMES
sanitizer = " ".join(re.findall(r"/\S*san\.so\S*", run("ldd", str(BUILD / "libcrocket.so")).stdout))
shutil.copy(TOP / "include/crocket/crocket.h", shutil.copytree(TOP / "python/crocket", "python/crocket"))
ENV = os.environ | dict(PYTHONPATH="python", LD_LIBRARY_PATH=str(BUILD), LD_PRELOAD=sanitizer, ASAN_OPTIONS="detect_leaks=0")

servers.start("server", "server --data data", mappedFileSizeCommitLog=1048576)
crocket("create topic orders")
crocket("create group shop")
done = run(sys.executable, "-B", "-c", APPLICATION, check=False, env=ENV, seconds=120)
assert done.returncode == 0, done

# Neither form of the library has the handler of crashes, whatever an application calls.
for library in "libcrocket.so", "libcrocket.a":
    found = re.findall(r" (crash_log_\w+)$", run("nm", str(BUILD / library)).stdout, re.M)
    assert not found, (library, found)
