"""A message that crashes a Python loop is a finding, and is skipped while no consumer runs. A stopped group is not blocked."""
# label: patient

import os
import re
import shutil
import sys
from pathlib import Path

from harness.machines import run, until
from harness.protocols.grpc import Grpc
from harness.servers import CROCKET, NAMES, crocket, output, printed, says, servers, will_say

LOOP = """
import os, sys, crocket
group = sys.argv[1]
with crocket.Consumer(group, "orders", orderly=group == "ordered") as consumer:
    for message in consumer:
        if group == "killed" and message.body == b"malformed":
            os._exit(1)
        print(int(message.body), flush=True)
        if group == "stopped" or message.body == b"3":
            break
"""
CRASHING = "ordered", "unordered", "killed"
BUILD = Path(CROCKET).parent
os.environ["NAMESRV_ADDR"] = NAMES
sanitizer = " ".join(re.findall(r"/\S*san\.so\S*", run("ldd", str(BUILD / "libcrocket.so")).stdout))
TOP = Path(__file__).parents[3]
shutil.copy(TOP / "include/crocket/crocket.h", shutil.copytree(TOP / "python/crocket", "python/crocket"))
ENV = os.environ | dict(PYTHONPATH="python", LD_LIBRARY_PATH=str(BUILD), LD_PRELOAD=sanitizer, ASAN_OPTIONS="detect_leaks=0")


def consume(group):
    return run(sys.executable, "-B", "-c", LOOP, group, check=False, env=ENV, seconds=120)


servers.start("server", "server --data data")
crocket("create topic orders --ordered --queues 1")
for group in "ordered", "unordered", "killed --window 1", "stopped", "popping --ordered":
    crocket(f"create group {group}")
grpc = Grpc(NAMES)
assert not list(grpc.receive("orders", "popping", 10))
first, poison, last = (crocket(f"send orders --order key -m {body}").stdout.split()[0] for body in ("1", "malformed", "3"))
assert consume("stopped").stdout == "1\n"
until(lambda: bool(list(grpc.receive("orders", "popping", 10))), 90, "a pop gets the messages")
for start in range(7):
    for group in CRASHING:
        done = consume(group)
        assert (done.returncode, done.stdout) == (1, "" if start else "1\n"), done

for group in CRASHING:
    text = will_say(rf"may crash the consumers of group {group}: .* of topic orders has stood still at offset 1 for \d", "doctor")
    assert f"crocket skip group {group} --id {poison}" in text and f"crocket where {poison}" in text, text
    says("no message with this id blocks", f"skip group {group} --id {last}")
    assert printed(f"skip group {group} --id {poison}")["result"] == "skipped"
    assert consume(group).stdout == "3\n"
    will_say(f"1 messages of consumer group {group} became dead letters", "doctor")

assert "crocket skip" not in output("doctor")
for group in "stopped", "popping":
    says("no message blocks", f"skip group {group}")
assert printed(f"skip group popping --id {first}")["result"] == "skipped"
assert [message.body for message in grpc.receive("orders", "popping", 10)] == ["malformed", "3"]
