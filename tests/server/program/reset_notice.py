"""A reset tells an ordered consumer that cannot pull. It leaves a suspended one alone, which the request would resume."""

import os

from harness.machines import until
from harness.protocols.remoting import COMMIT, PULL, Remoting
from harness.servers import crocket, servers

RESET_CLIENT_OFFSET = 220
NAMES = os.environ["NAMESRV_ADDR"] = "127.0.0.1:9876"


def is_told(group, finished):
    """The consumer fetches both messages, finishes so many of them, and pulls no more."""
    crocket(f"create group {group}")
    client = Remoting(NAMES)
    [broker] = client.brokers("orders")
    queue = dict(consumerGroup=group, topic="orders", queueId=0)
    client.join("orders", group)
    assert client.lock("orders", group, client.id)
    pull = dict(queueOffset=0, maxMsgNums=32, sysFlag=5, commitOffset=0, suspendTimeoutMillis=0, subVersion=0, subscription="*")
    client.at(broker, PULL, queue | pull)
    client.at(broker, COMMIT, dict(queue, commitOffset=finished))
    crocket(f"reset group {group} -t orders --to start")
    client.lock("orders", group, client.id)  # its response comes behind a notice
    return RESET_CLIENT_OFFSET in [code for code, _, _ in client.connections[broker.address].take_requests()]


servers.start("server", "server --data data")
crocket("create topic orders --queues 1")
until(lambda: bool(Remoting(NAMES).brokers("orders")), 30, "orders has a route")
crocket("send orders -m a -m b")
assert is_told("blocked", 1)
assert not is_told("suspended", 2)
