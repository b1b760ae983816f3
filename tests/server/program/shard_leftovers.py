"""removeShard finds what a plain lag does not show: the other topics of a running group, read messages, sharding keys, broadcasts, given-up transactions and the trash."""
# label: patient

import json

from harness.machines import address, until
from harness.protocols.remoting import HEARTBEAT, Remoting
from harness.servers import START_S, crocket, exits, printed, says
from server.program.support import shard_machines as machines
from server.program.support.shard_machines import FIRST

OPEN = dict(authenticationEnabled="false", authorizationEnabled="false", administrationFromAnywhere="true")
SETTINGS = dict(OPEN, transactionCheckInterval=500, transactionTimeOut=500, transactionCheckMax=1)
PREVIEW = "admin removeShard two --dry-run --discard-read"


def new_client():
    return Remoting(machines.list_of(FIRST, ";"))


def unread_on_shard(topic):
    return sum(row["left"] for row in printed(f"admin scale {topic}")["brokers"] if row["broker"].startswith("two-"))


machines.begin(6)
machines.start_all(FIRST, **SETTINGS)
machines.start_all((4, 5, 6), "two", **SETTINGS)
crocket("health --wait")
crocket(f"admin addShard -m {address(4)}:9876 -w 0")
for topic in "orders", "refunds", "gone":
    crocket(f"create topic {topic} --queues 1")
exits(2, "takes one shard", "admin removeShard two three")

# The group has read refunds, and now runs only with its consumer of orders.
client = new_client()
assert not list(client.consume("refunds", "shop"))
crocket("send refunds --broker two-broker-a -m unread")
client.join("orders", "shop")
assert unread_on_shard("refunds") == 1
assert len(list(client.consume("refunds", "shop"))) == 1 and unread_on_shard("refunds") == 0
exits(1, "has 1 read messages .* topic refunds, until 20.*--discard-read", "admin removeShard two --dry-run")
crocket(PREVIEW)

crocket("create topic carts --queues 1")
crocket("send carts --order alice -m lamp")
exits(1, "sharding keys .* overtake unread ones: carts. Nothing was moved", "admin removeShard two --discard-read")
assert "overtake unread ones: carts" in crocket(f"{PREVIEW} --accept-risks").stderr
crocket("admin deleteTopic -c DefaultCluster -t carts --yes")
crocket("admin emptyTrash -c DefaultCluster --yes")

crocket("delete topic gone")
assert "whole only until then: gone" in crocket(PREVIEW).stderr

screens = new_client()
subscription = dict(topic="orders", subString="*", expressionType="TAG", subVersion=1)
consumer = dict(groupName="screens", consumeType="CONSUME_PASSIVELY", messageModel="BROADCASTING", subscriptionDataSet=[subscription])
for broker in screens.brokers("orders"):
    screens.at(broker, HEARTBEAT, {}, json.dumps(dict(clientID="screen", producerDataSet=[], consumerDataSet=[consumer])).encode())
exits(1, "broadcasting consumer.*groups: screens$", "admin removeShard two")
screens.close()
until(lambda: crocket("admin consumerConnection -g screens", check=False).returncode, START_S, "the consumer has gone")
exits(1, "broadcasting consumer.*groups: screens$", PREVIEW)
crocket(f"{PREVIEW} --accept-risks")
says(r"^two +active", "admin shardList")

crocket("create topic payments --queues 1 --shards two")
client.send("payments", "undecided", half=True)


def is_given_up():
    for broker in client.brokers("payments"):
        client.at(broker, HEARTBEAT, {}, json.dumps(dict(clientID=client.id, producerDataSet=[dict(groupName="payments")], consumerDataSet=[])).encode())
    return "recheckTransactions" in crocket(f"{PREVIEW} --accept-risks", check=False).stderr


until(is_given_up, START_S, "a given-up transaction holds the shard", 1)
crocket(f"{PREVIEW} --accept-risks --discard-retained")
