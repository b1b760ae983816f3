"""After switchMaster a group gets its whole rate, although its consumers still read from the former masters.

A former master claims its share under a new id. The broker that divides must not count it under the old one too.
"""

import json
import time

from harness.machines import until
from harness.peers import start_cluster
from harness.protocols.remoting import NOT_FOUND, PULL, Remoting
from harness.servers import crocket

GET_CLAIMS = 7700120
start_cluster()
client = Remoting("127.0.0.1:9871")


def each_has_a_third(brokers):
    how = dict(queueOffset=0, maxMsgNums=1, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subscription="*", subVersion=0)
    shares = []
    for broker in brokers:
        for _ in range(3):
            client.ask(broker.address, PULL, dict(how, consumerGroup="paced", topic="orders", queueId=0), good=(0, NOT_FOUND))
        if broker.name != "broker-a":  # a query would make it fetch the route
            claims = json.loads(client.ask(broker.address, GET_CLAIMS, {}, b"{}")[2])["groups"]
            shares.append(claims.get("paced", {}).get("has", 0))
    return all(abs(share - 1 / 3) < 0.02 for share in shares)


crocket("admin updateTopic -c DefaultCluster -t orders -r 1 -w 1")
crocket("admin updateSubGroup -c DefaultCluster -g paced --attributes +consume.rate=10")
until(lambda: len(client.brokers("orders")) == 3, 30, "the topic has its route")
former = client.brokers("orders")
crocket("send orders -q", input="x\n" * 30)
until(lambda: each_has_a_third(former), 60, "the masters divide the rate")
for name in "broker-b", "broker-c":
    crocket(f"admin switchMaster -b {name}")

# The old ids count for 1.5 s in any case, and routes are fetched anew after 20 s. Rounds, unlike seconds, grow with the load.
right = []
while len(right) < 14 and right[-4:] != [True] * 4:
    right.append(each_has_a_third(former))
    time.sleep(0.5)
assert right[-4:] == [True] * 4, right
