"""A machine of a cluster comes back with another brokerClusterName. Its brokers run, but wait for the controllers and have no open port: crocket doctor
says why, instead of "start them". So it is with an empty disk."""

import shutil

from harness.peers import await_in_sync, start_cluster, start_machine
from harness.servers import servers, will_say

start_cluster()  # by then each broker has its identity file
servers[3].end()
start_machine(3, brokerClusterName="Other")
said = will_say("broker-a at 127.0.0.3:.* runs, but cannot open its ports: .*correct brokerName and brokerClusterName", "doctor")
assert "Start" not in said, said
servers[3].end()
start_machine(3)
will_say("^Nothing found", "doctor")

servers[3].end()
shutil.rmtree("data3")
start_machine(3, brokerClusterName="Other")
will_say("at 127.0.0.3:.* cannot open its ports: .*belongs to cluster DefaultCluster, not Other: correct brokerClusterName.*brokerIdentity", "doctor")
servers[3].end()
start_machine(3)
await_in_sync()
