"""A replica is away while a topic is restored, and until that part of the log has expired. As master it continues the topic's queue.
Then one has deleted the log from which its master restores a topic, and takes over at once. No group skips new messages.
"""

import os
import re
from pathlib import Path

from harness.brokers import ELECTED, await_in_sync, await_master, create_topic, start_broker, start_name_server
from harness.machines import until
from harness.servers import crocket, lines, says, servers, will_say

PORTS = {1: 11911, 2: 12911}


def start(number):
    return start_broker(f"data{number}", "b", PORTS[number], **ELECTED, deleteCommitLogFilesInterval=0, fileReservedTime=0)


def expire_at_first():
    crocket("send filler -q", input=lines(1, 70, 50000))
    command = f"admin deleteExpiredCommitLog -b 127.0.0.1:{PORTS[1]}"
    until(lambda: crocket(command) and len(os.listdir("data1/commitlog")) <= 2, 90, "the log expires")


start_name_server(enableControllerInNamesrv="true", controllerStorePath=Path("controller").absolute())
first = start(1)
await_master("b", PORTS[1])
second = start(2)
await_in_sync(2, "b")
for topic in "orders", "filler":
    create_topic(topic)
crocket("send orders -q", input=lines(1, 20))
crocket("consume orders -g shop --count 20 --timeout 60s")
crocket("delete topic orders --yes")
deletions = Path("data2/config/deletions")
until(lambda: deletions.exists() and b"orders" in deletions.read_bytes(), 90, "the replica knows the deletion")
second.end()
await_in_sync(1, "b")
crocket("restore topic orders")
expire_at_first()

second = start(2)
await_in_sync(2, "b")
will_say("this replica begins again", second.log)
first.end()
await_master("b", PORTS[2])
says("^b +0 +20 +20", "admin topicStatus -t orders")

start(1)
await_in_sync(2, "b")
create_topic("bills")
crocket("send bills -q", input=lines(1, 20))
crocket("consume bills -g shop --count 20 --timeout 60s")
expire_at_first()
crocket("delete topic bills --yes")
crocket("restore topic bills")
crocket("admin switchMaster -b b -i 1")
await_master("b", PORTS[1])
crocket("send bills -q", input=lines(101, 130))
consumer = servers.spawn("consumer", "consume bills -g shop")
until(lambda: set(re.findall(r" (1\d\d)$", consumer.log(), re.M)) == set(lines(101, 130).split()), 90, "the group gets all new messages")
