"""Of five machines the master's hangs, and its successor's before that one's heartbeat is overdue. The other three take over."""
# label: patient

import os
import re
import time

from harness.machines import suspend, until
from harness.peers import in_sync, master_of, start_cluster
from harness.servers import crocket, lines, output, servers, will_say

start_cluster(5)
os.environ["NAMESRV_ADDR"] = "127.0.0.5:9875"
crocket("health --wait")
# The controllers keep their leader, so that it elects the second machine.
leads_early = re.search("LeaderAddress.*127.0.0.[12]", output("admin getControllerMetaData -a 127.0.0.5:9877"))
group, first = ("broker-c", 3) if leads_early else ("broker-a", 1)
crocket(f"admin updateTopic -b {master_of(group)} -t orders -r 1 -w 1")
will_say(group, "admin topicRoute -t orders")
crocket("send orders", input=lines(1, 20))

suspend(servers[first])
time.sleep(0.7)
suspend(servers[first + 1])
time.sleep(3)
servers[first].kill()
servers[first + 1].kill()
until(lambda: in_sync(f"-b {group}", asked=5) == 3, 90, "the other three take over")
until(lambda: crocket("send orders -m 21", check=False).returncode == 0, 90, "the group takes messages")
assert set(crocket("tail orders --from-beginning --end --raw").stdout.split()) == set(lines(1, 21).split())
