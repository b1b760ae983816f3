"""A machine that cannot write gives up its master and leaves the in-sync sets, until it is well."""

import os
import re

from harness.disks import Disk
from harness.machines import until
from harness.peers import await_in_sync, master_of, start_cluster
from harness.servers import crocket, output, says, servers, will_say

BODY = "x" * 100_000


def hosts_in_sync():
    return re.findall(r"^InSync.*brokerAddress='127.0.0.(\d)", output("admin getSyncStateSet -a 127.0.0.3:9875 -c DefaultCluster"), re.M)


def has_left(machine):
    hosts = hosts_in_sync()
    return len(hosts) == 6 and str(machine) not in hosts


def has_moved(group, machine):
    return re.search(rf"{group} +0 +127.0.0.[^{machine}]:", output("admin clusterList")) is not None


def is_stored():
    done = crocket("send orders --broker broker-a --queue 0", input=BODY, check=False)
    stored.extend(re.findall(r"^(\w+) +SEND_OK", done.stdout, re.M))
    return done.returncode == 0


stored = []
disk = Disk("data1", "")
disk.make_in_memory("1g")
start_cluster(slowMasterStepsAside=False)  # beside other tests a machine may be slow; this rule does not depend on the key
crocket("create topic orders")
assert master_of("broker-a").startswith("127.0.0.1:") and is_stored()

disk.fill()
until(lambda: is_stored() and has_moved("broker-a", 1), 90, "the full master yields")
crocket("create topic invoices")
until(lambda: has_left(1), 90, "the full machine leaves all sets")
assert is_stored()
assert any("its disk is full" in server.log() for server in servers.values())
disk.free()
await_in_sync()

# The log can be written, but not the tables.
blocked = "data2/broker-b/config/consumerOffset.json"
for path in blocked, f"{blocked}.bak", f"{blocked}.tmp", f"{blocked}.changes":
    if os.path.exists(path):
        os.remove(path)
    os.makedirs(f"{path}/in-the-way")
crocket("send orders --broker broker-b -m lamp")
servers.spawn("consumer", "consume orders -g shop")
until(lambda: has_moved("broker-b", 2), 90, "the master that cannot save offsets yields")
crocket("create group billing")

text = will_say(stored[-1], "tail orders --from-beginning --end --json")
assert len(stored) >= 3 and all(one in text for one in stored)
says("lamp", lambda: text)
servers.check()
