"""`crocket where` tells the message that holds up an ordered queue from those behind it."""

from harness.machines import until
from harness.protocols.remoting import COMMIT, PULL, Remoting
from harness.servers import NAMES, crocket, printed, says, servers

QUEUE = dict(consumerGroup="ledger", topic="orders", queueId=0)


def state(key):
    """The consumer stays a member, and keeps its lock."""
    client.join("orders", "ledger")
    assert client.lock("orders", "ledger", client.id)
    (group,) = printed(f"where {key} -t orders")["messages"][0]["groups"]
    return group["state"], group.get("blockedBy"), group.get("blocks")


servers.start("a", "server --data a --advertise 127.0.0.1 --remoting-port -1")
client = Remoting(NAMES)
crocket("create topic orders --ordered --queues 1")
crocket("create group ledger")
until(lambda: client.brokers("orders"), 30, "the topic has a route")
broker = client.writer("orders")
_, poison, _, _ = (client.send("orders", "x", key=key).handle[2] for key in ("done", "poison", "fetched", "unread"))
client.at(broker, COMMIT, dict(QUEUE, commitOffset=1))
state("poison")
how = dict(queueOffset=1, maxMsgNums=2, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subVersion=0)
client.at(broker, PULL, dict(QUEUE, **how, subscription="*", expressionType="TAG"))

until(lambda: state("poison") == ("inWork", poison, True), 60, "the queue counts as held up")
says(r"^ledger +has held up its queue for \d.* does not report its attempts", "where poison -t orders")
assert state("fetched") == ("inWork", poison, False)
says(f"^ledger +in flight: it is behind the message {poison}, ", "where fetched -t orders")
assert state("unread") == ("unread", poison, False)
assert state("done") == ("consumed", None, None)
