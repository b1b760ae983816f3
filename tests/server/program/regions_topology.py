"""What a switch keeps of a topic: the meaning of a time, the number of its queues, the queue of a key. And what a copy refuses."""

import re
import time

from harness.regions import await_copied, east, mirror, pairs, status, west
from harness.servers import output, page, says, servers, will_say


def numbers(source, member="body|text"):
    return sorted(map(int, re.findall(rf'"(?:{member})":"?(\d+)\b', output(source))))


def put_topic(name, queues=4, options=""):
    east.admin(f"updateTopic -b 127.0.0.2:10911 -t {name} -r {queues} -w {queues} {options}")


east.start()
west.start()
east.add_broker("east2", "127.0.0.4")
west.add_broker("west2", "127.0.0.5")
pairs["east2"] = "west2"
put_topic("orders")
put_topic("ord_fewer")
put_topic("ord_keys", options="-a +message.type=FIFO")
put_topic("ord_conf", options="-o true")
east.send(1, 39)
east.send(40, 40, options="--key same")
time.sleep(0.1)
between = time.time_ns() // 10**6
time.sleep(0.1)
east.send(41, 79)
east.send(80, 80, options="--key same")
east.gets(1, 80)
for first in 1, 11, 21, 31:
    east.send(first, first + 9, "ord_fewer")
east.send(1, 40, "ord_keys")
mirror("--topics ord*")
for name in "orders", "ord_fewer", "ord_keys":
    await_copied(name)
says("is a copy of one in another region", "send --address 127.0.0.3:10911 orders -m 0")
will_say("west:4", f"admin updateOrderConf -n {west} -t ord_conf -m get")
for region in east, west:
    assert "pinned-list" not in says("findings", f"doctor -n {region} --json")

# The copies were all stored after that time.
assert numbers(page(f"127.0.0.3:8080/api/messages?topic=orders&size=100&to={between}")) == list(range(1, 41))
assert numbers(f"admin queryMsgByKey -n {west} -t orders -k same --json -e {between}") == [40]
assert numbers(f"admin queryMsgByKey -n {west} -t orders -k same --json -b {between}") == [80]
west.switch("--topics orders")
servers["mirror"].end()
west.admin(f"resetOffsetByTime -g readers -t orders -s {between}")
says("^readers +0 +40 ", f"groups -n {west}")

# Queues that were given up do not come back with a switch, nor twice when the operator brings them back.
will_say("ord_fewer is a standby", mirror().log)
put_topic("ord_fewer", 2)
west.switch("--topics ord_fewer")
says('"readQueueNums":2', f"admin topicRoute -n {west} -t ord_fewer")
east.switch("--topics ord_fewer")
put_topic("ord_fewer")
west.switch("--topics ord_fewer")
says("^40 different, 40 in all", west.stored("ord_fewer"))

east.admin("scale ord_keys --brokers east,east2 -w 0")
east.send(41, 80, "ord_keys")
will_say("^moved:ord_keys", status)
will_say("^ord_keys +forward +0 +0.0 +0 +it is an ordered", status)
says("nothing was changed.*ordered topic", f"mirror switch --to {west} --topics ord_keys")
west.switch("--topics ord_keys --accept moved:ord_keys")
assert numbers(f"admin topicRoute -n {west} -t ord_keys", "writeQueueNums") == [0, 4], "keys have other queues"
west.send(81, 120, "ord_keys")
await_copied("ord_keys", "back")
east.switch("--topics ord_keys")
says("^120 different, 120 in all", east.stored("ord_keys"))

# A topic that has moved before gets a copy that cannot become its home.
servers["mirror"].end()
west.admin("deleteTopic -c DefaultCluster -t ord_keys")
pairs["east"] = "west+8"
mirror("--topics ord_keys")
will_say("^120 different, 120 in all", west.stored("ord_keys"))
says('"brokerName":"west"', f"admin topicRoute -n {west} -t ord_keys")
