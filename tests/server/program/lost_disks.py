"""All machines of a cluster lose their disks. Started again with empty ones, they have what tiered storage has: topics, messages, keys and
users. Timed messages that were delivered do not come again."""

import re
import time
from pathlib import Path

from harness.machines import run, until
from harness.peers import start_cluster
from harness.servers import crocket, lines, output, says, servers

TIER = dict(tieredStoreEnable="true", tieredStoreFilePath=Path("tier").resolve(), tieredStoreGroupCommitTimeout=200)
Path("tier").mkdir()
start_cluster(**TIER)
for topic in "orders", "table -a +cleanup.policy=COMPACTION", "timed":
    crocket(f"admin updateTopic -c DefaultCluster -t {topic}")
crocket("admin createUser -c DefaultCluster -u shop -p", "a long secret")
crocket("send orders -q", input=lines(1, 300))
crocket("send timed -q --delay 1500ms", input=lines(1, 6))
for key in range(12):
    crocket(f"send table -q --key {key} -m {key}")
crocket("consume timed -g waits --count 6 --timeout 60s")
time.sleep(2)  # until the timer has saved its progress
until(lambda: len(re.findall("tieredStoreBehindBytes *: 0\n", output("admin brokerStatus -c DefaultCluster"))) >= 3, 60, "all is uploaded")
time.sleep(1)
servers.stop()
ids = [file.read_text().strip() for pattern in ("data?/broker-a/logid", "tier/*/broker-a/owner") for file in Path().glob(pattern)]
assert ids == ids[:1] * 4 != [], "the replicas and the bucket have the same id"

run("rm", "-r", "data1", "data2", "data3")
start_cluster(**TIER)
assert len(set(crocket("tail orders --from-beginning --end --raw").stdout.split())) == 300
assert crocket("consume table -g reads --count 12 --timeout 60s").stdout.count("\n") == 12
says("shop", "admin listUser -c DefaultCluster")
assert crocket("tail timed --from-beginning --end --raw").stdout.count("\n") == 6
assert "part of a table" not in output("doctor")
