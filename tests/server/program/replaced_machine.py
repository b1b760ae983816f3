"""An empty disk replaces a machine, at its address and then at a new one, where it starts while the others are away. No command follows."""

import shutil

from harness.peers import await_replicas, start_cluster, start_disk
from harness.servers import crocket, lines, servers, will_say

start_cluster(slowMasterStepsAside=False)
crocket("create topic orders")
crocket("send orders", input=lines(1, 30))

servers[1].crash()
will_say("would not survive the failure of another machine.* 127.0.0.1", "doctor")
shutil.rmtree("data1")
start_disk(1, 1, (1, 2, 3))
await_replicas((1, 2, 3))
will_say("^Nothing found", "doctor")

servers[1].crash()
servers[2].end()
servers[3].end()
for number in 4, 3, 2:
    start_disk(number, number, (2, 3, 4)).wait_until_ready()
await_replicas((2, 3, 4))
will_say("^Nothing found", "doctor")
crocket("create topic more")  # fails if a name server still misses a broker

servers[3].crash()
will_say("^30$", "tail orders --from-beginning --end --raw")
will_say("SEND_OK|sent", "send orders -m 31")
