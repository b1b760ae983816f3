"""Commands that had to leave out a replica group, because controllers could give it no master, fail and name it."""
# label: patient

import re

from harness.brokers import ELECTED, await_count, await_in_sync, await_master, create_topic, start_broker, start_controller, start_name_server
from harness.servers import START_S, exits, says, servers

start_name_server()
start_controller()
keys = dict(ELECTED, allAckInSyncStateSet="true")
master = start_broker("master", "broker-a", 11011, **keys)
start_broker("other", "broker-b", 11031, **keys)
await_in_sync(1, "broker-a")
await_master("broker-b", 11031)
replica = start_broker("replica", "broker-a", 11021, **keys)
await_in_sync(2, "broker-a")
await_count(3, " broker-[ab] ", "admin clusterList")
for topic in "deleted", "moved":
    create_topic(topic)
await_count(2, '"brokerAddrs"', "admin topicRoute -t moved")

# Only a replica that is not in sync is left.
replica.end()
await_in_sync(1, "broker-a")
master.crash()
await_count(0, "^DefaultCluster +broker-a ", "admin clusterList")
start_broker("replica", "broker-a", 11021, **keys)
await_count(1, "^DefaultCluster +broker-a ", "admin clusterList")

deleting = servers.spawn("deleting", "admin deleteTopic -c DefaultCluster -t deleted")
moving = exits(1, "failed: .*broker-a has no master", "admin scale moved --brokers broker-b -w 0 --finish")
assert not re.search("^done", moving, re.M), moving
assert deleting.wait(START_S) == 1
says("failed: .*broker-a has no master", deleting.log)
