"""The memory of addShard does not grow with topics times groups, and the shard still gets what belongs to each topic.
A removal that still runs ends when addShard takes the shard back."""
# label: patient

import json
import os
import signal
import subprocess
from pathlib import Path

from harness.machines import address, until
from harness.protocols import frames
from harness.protocols.remoting import Remoting
from harness.servers import CROCKET, START_S, crocket, says
from server.program.support import shard_machines as machines
from server.program.support.shard_machines import FIRST, in_background, shards_of

OPEN = dict(authenticationEnabled="false", authorizationEnabled="false", administrationFromAnywhere="true")
ALL_GROUPS, CREATE_GROUPS, FORBID, ALL_MODES = 201, 225, 353, 402
ADD = f"admin addShard -m {address(4)}:9876 -w 0"
TOPICS, GROUPS = 30, 1500

machines.begin(6)
machines.start_all(FIRST, **OPEN)
machines.start_all((4, 5, 6), "two", **OPEN)
crocket("health --wait")

# As the two Jobs of the chart do in a rollback.
crocket(ADD)
removal = in_background("admin removeShard two -w 3")
until(lambda: "is in no route" in removal.log(), START_S, "the removal is under way")
removal.send_signal(signal.SIGSTOP)
crocket(ADD)
removal.send_signal(signal.SIGCONT)
assert removal.wait(START_S) == 1 and "has taken shard two back" in removal.log(), removal.log()
says("^two +active", "admin shardList")

Path("topics.yml").write_text("topics:\n" + "".join(f"  t{number}:\n    queues: 1\n" for number in range(TOPICS)))
crocket("apply -f topics.yml")
client = Remoting(machines.list_of(FIRST, ";"))
for broker in client.brokers("t0"):
    client.at(broker, CREATE_GROUPS, {}, json.dumps(dict(groupConfigList=[dict(groupName=f"g{number}") for number in range(GROUPS)])).encode())
for broker in client.brokers("t7"):
    client.at(broker, FORBID, dict(group="g7", topic="t7", readable="false"))
crocket("admin setConsumeMode -c DefaultCluster -t t8 -g g8 -m POP")

# AddressSanitizer would keep all that is freed.
variables = os.environ | {"ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":quarantine_size_mb=1"}
command = subprocess.Popen([CROCKET, *ADD.split()], env=variables)
_, status, used = os.wait4(command.pid, 0)
command.returncode = status
assert status == 0 and shards_of("t29") == {"first", "two"}
assert used.ru_maxrss < 250 << 10, f"{used.ru_maxrss >> 10} MB"

[new] = [broker for broker in client.brokers("t0") if broker.name == "two-broker-b"]
table = frames.loads(client.at(new, ALL_GROUPS, {})[2])
assert {f"g{number}" for number in range(GROUPS)} <= set(table["subscriptionGroupTable"]) and list(table["forbiddenTable"]["g7"]) == ["t7"]
assert b'"g8"' in client.at(new, ALL_MODES, {})[2]
part = frames.loads(client.at(new, ALL_GROUPS, {}, b'{"topic": "t7", "groups": ["g1", "g1", "none", 5]}')[2])
assert list(part["subscriptionGroupTable"]) == ["g1"] and list(part["forbiddenTable"]) == ["g7"]
