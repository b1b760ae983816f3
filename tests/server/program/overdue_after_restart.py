"""A cluster is stopped while delayed and timed messages come due. After its start the log is not visible until the replicas have confirmed it; the messages wait for that."""

import time

from harness.peers import start_cluster
from harness.servers import crocket, lines, says, servers

start_cluster(messageDelayLevel="8s")
crocket("admin updateTopic -c DefaultCluster -t orders")
crocket("send orders -q --delay-level 1", input=lines(1, 30))
crocket("send orders -q --delay 8s", input=lines(31, 60))
servers.stop()
time.sleep(9)
start_cluster(messageDelayLevel="8s")
says("^60$", lambda: len(set(crocket("tail orders --from-beginning --end --raw", check=False).stdout.split())), 30)
assert "finding" not in crocket("admin listDiscards --findings").stdout
