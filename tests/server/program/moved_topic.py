"""SDKs that still have the old route get no error from a broker that their topic has left, also behind a proxy."""

import time

from harness.machines import until
from harness.protocols import Refused
from harness.protocols.grpc import Grpc
from harness.servers import NAMES, crocket, servers

KEYS = {"grpcClientConsumerMinLongPollingTimeoutMillis": 0}


def with_old_route(proxy=None):
    client = Grpc(NAMES, proxy)
    until(lambda: len(client.routes.brokers("orders")) == 2, 30, "both brokers have the topic")
    first = client.routes.brokers("orders")[:1]
    client.routes.brokers = lambda topic: first
    return client


def error_of(client):
    try:
        assert not list(client.receive("orders", "shop", 30))
    except Refused as refused:
        return str(refused)
    return None


servers.start("a", "server --data a --advertise 127.0.0.1 --remoting-port -1", brokerName="broker-a", **KEYS)
servers.start("b", f"broker -n {NAMES} --data b --advertise 127.0.0.1 --broker-port 10921 --grpc-port 8091", brokerName="broker-b", brokerClusterName="other", **KEYS)
servers.start("proxy", f"proxy -n {NAMES} --grpc-port 18081 --remoting-port -1", **KEYS)
for port in 10911, 10921:
    crocket(f"admin updateTopic -b 127.0.0.1:{port} -t orders")
clients = [with_old_route(), with_old_route("127.0.0.1:18081")]
assert [error_of(client) for client in clients] == [None, None]
time.sleep(0.2)  # a proxy believes a route that it has just fetched
crocket("admin deleteTopic -c DefaultCluster -t orders")
until(lambda: len(Grpc(NAMES).routes.brokers("orders")) == 1, 30, "the route has one broker")
for _ in range(5):
    errors = [error_of(client) for client in clients]
    assert errors == [None, None], errors
crocket("admin deleteTopic -c other -t orders")
for client in clients:
    until(lambda client=client: "40402" in (error_of(client) or ""), 30, "a deleted topic is an error")
