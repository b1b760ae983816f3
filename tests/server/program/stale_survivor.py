"""The machine that is left had dropped out before the others were lost. The recovery says so, and a request for it is void once they are back.
Two empty machines that begin while it hangs go on with its messages."""
# label: patient

import shutil
import signal
from pathlib import Path

from harness.machines import suspend, until
from harness.peers import await_replicas, disk_command, in_sync, start_cluster, start_disk
from harness.servers import START_S, crocket, lines, says, servers, will_say

ALL = (1, 2, 3)
RECOVER = f"{disk_command(3, 3, ALL)} --recover-cluster"


def cluster_id():
    return Path("data3/controller/n2/clusterId").read_text()


start_cluster()
crocket("create topic orders")
crocket("send orders", input=lines(1, 30))
former_id = cluster_id()

# Its controller runs, but its brokers do not.
servers[3].end()
start_disk(3, 3, ALL, brokerClusterName="Other").wait_until_ready()
until(lambda: in_sync() == 6, START_S, "its replicas leave the in-sync sets")
until(lambda: len({Path(f"data{i}/controller/n{i - 1}/log").read_bytes()[-40:] for i in ALL}) == 1, START_S, "its controller knows that")
for number in 3, 1, 2:
    servers[number].crash()
assert says("At its next start", f"{RECOVER} --accept-loss").count("NOT IN SYNC") == 3

for number in ALL:
    start_disk(number, number, ALL).wait_until_ready()
await_replicas(ALL)
assert cluster_id() == former_id and not Path("data3/controller/recover").exists()

for number in ALL:
    servers[number].crash()
suspend(start_disk(3, 3, ALL).wait_until_ready())
for number in 1, 2:
    shutil.rmtree(f"data{number}")
    start_disk(number, number, ALL)
until(lambda: len(list(Path().glob("data[12]/controller/n?/vote"))) == 2, START_S, "they begin as a new cluster")
servers[3].send_signal(signal.SIGCONT)
await_replicas(ALL)
assert cluster_id() == former_id
will_say("^30$", "tail orders --from-beginning --end --raw")
