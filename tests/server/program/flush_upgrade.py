"""A cluster of 0.6.0, which does not wait for the disk, upgrades machine by machine. No send fails, and no message is lost.

Stream topics are refused until the last machine is upgraded.
"""
# label: patient

import threading
from concurrent.futures import ThreadPoolExecutor

from harness.brokers import stored
from harness.peers import await_in_sync, start_cluster, start_machine
from harness.servers import crocket, release, says, servers, will_say

OLDER = release("CROCKET_OLDER")
enough = threading.Event()


def keep_sending():
    sent = []
    while not enough.wait(0.1):
        sent.append(f"order-{len(sent)}")
        crocket(f"send orders -m {sent[-1]}")
    return sent


start_cluster(program=OLDER, slowMasterStepsAside=False)
crocket("create topic orders")
with ThreadPoolExecutor() as pool:
    sending = pool.submit(keep_sending)
    try:
        for number in 1, 2, 3:
            assert "needs Crocket 0.7.0 on all servers" in crocket("create topic clicks --stream", check=False).stderr
            assert servers[number].end() == 0
            start_machine(number, slowMasterStepsAside=False).wait_until_ready()
            await_in_sync()
            says("^  flush +SYNC_FLUSH", servers[number].log)
    finally:
        enough.set()
assert sending.result() and set(sending.result()) <= set(stored("orders"))
crocket("create topic clicks --stream")
will_say("^Nothing found", "doctor")
