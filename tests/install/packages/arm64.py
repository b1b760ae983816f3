"""usage: tests/harness/run CROCKET arm64.py EXECUTABLE SYSTEM

The server for ARM64 under qemu-user, with each page size of that processor's kernels. It takes turns with this machine's server at one store.
Emulation keeps this machine's kernel and its order of memory accesses, so it cannot show a missing barrier.
"""

import sys

from harness.counted import CountedTopic
from harness.machines import run
from harness.servers import crocket, says, servers, will_say

EXECUTABLE, SYSTEM = sys.argv[1:]
PAGE_SIZES = 4096, 16384, 65536
# Many files, which do not end with a page.
SIZES = dict(mappedFileSizeCommitLog=257 * 4096, mappedFileSizeConsumeQueue=20 * 500)


def segments():
    alignments = [int(line.split()[-1], 16) for line in run("readelf", "-lW", EXECUTABLE).stdout.splitlines() if line.split()[:1] == ["LOAD"]]
    assert min(alignments) >= max(PAGE_SIZES), alignments
    yield f"its segments are aligned to {min(alignments)} bytes"


def with_pages(size):
    qemu = "qemu-aarch64", "-L", SYSTEM, "-p", str(size)
    says(rf"AT_PAGESZ:\s+{size}$", lambda: run(*qemu, "-E", "LD_SHOW_AUXV=1", EXECUTABLE, "--version").stdout)
    command, ids = f"server --data store-{size}", {}

    def emulated():
        return servers.start("arm64", command, program=EXECUTABLE, inside=qemu, **SIZES)

    def leave_marks(word):
        ids[word] = crocket(f"send marks --key {word} -m keyed").stdout.split()[0]
        crocket(f"send marks --delay 5s -m timed-{word}")

    def find_marks(word):
        will_say(ids[word], f"where {word} -t marks")
        will_say(f"timed-{word}", "tail marks --from-beginning --end")

    server = servers.start("native", command, **SIZES)
    topic = CountedTopic("counted")
    crocket("create topic marks")
    leave_marks("native")
    topic.send_until(server.crash)
    server = emulated()
    find_marks("native")
    yield f"it recovers a store of x86-64: {topic.count()}"

    leave_marks("emulated")
    topic.send_until(server.crash)
    server = emulated()
    find_marks("emulated")
    run(*qemu, EXECUTABLE, *f"consume counted -g shop --count {len(topic.acknowledged)} --timeout 60s".split(), seconds=300)
    yield f"it recovers from a kill: {topic.count()}"

    assert server.end() == 0
    run(*qemu, EXECUTABLE, "store", "check", f"store-{size}", seconds=300)
    server = servers.start("native", command, **SIZES)
    find_marks("emulated")
    yield f"x86-64 opens the store again: {topic.count()}"
    assert server.end() == 0


passed = 0
for name, steps in {"executable": segments(), **{f"pages of {size >> 10} KiB": with_pages(size) for size in PAGE_SIZES}}.items():
    for step in steps:
        print(f"ok    {name}: {step}", flush=True)
        passed += 1
print(f"{passed} passed, 0 failed")
