"""The threads of an idle cluster sleep, but for heartbeats and the replicas' questions for changed tables."""

import re
import time
from collections import Counter
from pathlib import Path

from harness.machines import run
from harness.peers import start_cluster
from harness.servers import crocket, servers


def sleeps():
    """Returns how often the threads of each name have gone to sleep."""
    files = [str(file) for server in servers.values() for file in Path(f"/proc/{server.pid}/task").glob("*/status")]
    counts, statuses = Counter(), run("cat", *files, check=False).stdout  # a thread may end meanwhile
    for name, count in re.findall(r"^Name:\s+(\S+).*?^voluntary_ctxt_switches:\s+(\d+)", statuses, re.M | re.S):
        counts[name] += int(count)
    return counts


def is_idle():
    before, began = sleeps(), time.monotonic()
    time.sleep(4)
    counts, seconds = sleeps() - before, time.monotonic() - began
    rates = Counter({name: count / seconds for name, count in counts.items()})
    print(f"all {rates.total():.0f}/s", *(f"{name} {rate:.0f}/s" for name, rate in rates.items() if rate >= 5), sep=", ")
    return 0 < rates["ha-replica"] <= 30 and rates["timer"] <= 30 and rates.total() <= 1000


start_cluster(mappedFileSizeCommitLog=4 << 20, eventLoops=2)
crocket("health --wait")
assert any(is_idle() for _ in range(5))  # the first tries may still see replicas join
