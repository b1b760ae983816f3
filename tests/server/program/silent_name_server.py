"""While a machine hangs, a change waits for its name server only once, however many requests the change has for it."""
# label: patient

import os
import signal
import sys
import time
from functools import partial

from harness.isolation import MISSED
from harness.machines import suspend, until
from harness.peers import await_in_sync, name_servers, start_cluster
from harness.protocols.remoting import Remoting
from harness.servers import crocket, servers

TIMEOUT_S = 10  # of the commands, for each request
CHANGES = "delete topic orders --yes", "admin deleteSubGroup -c DefaultCluster -g mail -r true"
slow = []


def others_are_masters():
    clients = [Remoting(address) for address in name_servers()[1:]]
    masters = [address for client in clients for address in client.masters().values()]
    return len(masters) == 6 and not any(address.startswith("127.0.0.1:") for address in masters)


def has_the_deletion(name_server):
    topics = crocket(f"admin topicList -n {name_server}").stdout.split()
    return "stays" in topics and "orders" not in topics


os.environ["NAMESRV_ADDR"] = ";".join(name_servers())
start_cluster()
for command in "create topic orders --ordered", "create topic stays", "create group mail":
    crocket(command)

suspend(servers[1])
until(others_are_masters, 90, "the others have taken over")  # a master that hangs costs timeouts of its own
for command in CHANGES:
    began = time.monotonic()
    assert "from their peers when they are back" in crocket(command).stderr
    if (took := time.monotonic() - began) > 1.9 * TIMEOUT_S:
        slow.append(f"{command} takes {took:.1f} s")

servers[1].send_signal(signal.SIGCONT)
await_in_sync()
for address in name_servers():
    until(partial(has_the_deletion, address), 90, f"{address} has the change")
if slow:
    print("missed:", "; ".join(slow))
    sys.exit(MISSED)
