"""While a broker is down, the lists of dead letters and delayed messages say that they are incomplete, and no command exits with 0."""

import json

from harness.brokers import SMALL
from harness.servers import NAMES, crocket, exits, lines, page, printed, says, servers, will_say

servers.start("a", "server --data a --advertise 127.0.0.1 --remoting-port -1", **SMALL)
servers.start("b", f"broker -n {NAMES} --data b --advertise 127.0.0.1 --broker-port 10921 --grpc-port -1", brokerName="broker-b", **SMALL)
will_say("broker-b", "admin clusterList")
for topic in "orders", "%DLQ%mail":
    crocket(f"admin updateTopic -c DefaultCluster -t {topic} -r 1 -w 1")
    will_say("broker-b", f"admin topicRoute -t {topic}")
crocket("send %DLQ%mail -q", input=lines(1, 4))
crocket("send orders -q --key order-9 --delay 1h", input=lines(1, 4))
assert (printed("dead mail")["count"], printed("delayed orders")["total"]) == (4, 4)

servers["b"].end()
for command, member in ("dead mail", "count"), ("delayed orders", "total"):
    exits(1, "this list is incomplete: broker-b", command, seconds=30)
    found = json.loads(crocket(f"{command} --json", check=False).stdout)
    assert (found[member], found["complete"]) == (2, False), found
for call in "dead-letters?group=mail", "delayed?topic=orders":
    says('"incomplete":"broker-b', page(f"http://127.0.0.1:8080/api/{call}"))
exits(1, "broker-b", "drop group mail --all")
exits(1, "incomplete: broker-b", "delayed orders --key order-9 --cancel")
