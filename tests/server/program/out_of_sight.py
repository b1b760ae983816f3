"""No change puts messages where nobody looks without a word: queues that are written but not read, messages that wait for their time, a
copy of a broker with the same name.
"""

import os
import re

from harness.brokers import SMALL, spawn_broker
from harness.servers import crocket, lines, output, says, servers, will_say


def start(host):
    os.environ["NAMESRV_ADDR"] = f"{host}:9876"
    return servers.start("first", f"server --data first --listen {host} --console-port -1", **SMALL, brokerName="shop")


first = start("127.0.0.1")
crocket("admin updateTopic -c DefaultCluster -t orders -r 2 -w 2")
says("queues 2 to 3 wait until -r is 4", "admin updateTopic -c DefaultCluster -t orders -w 4")
crocket("send orders -q", input=lines(1, 40))
says("orders has 20 unread messages in queues 2 to 3", "doctor")
crocket("admin updateTopic -c DefaultCluster -t orders -r 4")
says("Nothing found", "doctor")

crocket("admin sendMessage -t orders -k order-17 -p body")
says("queue [0-3], offset", "where order-17")
says("no message has the key or id nobody", "where nobody")

crocket("store backup first copy")
will_say("shop with brokerId 0 runs at 127.0.0.1:10911 already", spawn_broker("copy", "shop", 20911, host="127.0.0.2").log)

id_with_former_address = re.search('"offsetId":"([^"]*)"', output("where order-17 --json"))[1]
first.end()
start("127.0.0.3")
says("queue [0-3], offset", f"where {id_with_former_address}")
