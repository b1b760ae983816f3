"""Members with different filters: nothing is skipped over Remoting, HTTP and gRPC, and after a minute the tools name them."""

import time

from harness.machines import until
from harness.protocols.grpc import Grpc, duration, field
from harness.protocols.http_api import Json
from harness.protocols.remoting import COMMIT, NOT_FOUND, PULL, RETRY_AT_ONCE, Remoting
from harness.servers import NAMES, crocket, output, servers

QUEUE = dict(consumerGroup="billing", topic="orders", queueId=0)


def pull(member, wait_ms):
    """As a push consumer, whose request names no filter. Returns the code and the next offset."""
    how = dict(queueOffset=0, maxMsgNums=32, sysFlag=2, commitOffset=0, suspendTimeoutMillis=wait_ms, subVersion=1, expressionType="TAG")
    code, fields, _ = member.at(broker, PULL, dict(QUEUE, **how), good=(0, NOT_FOUND, RETRY_AT_ONCE))
    return code, int(fields["nextBeginOffset"])


def by_http(tags):
    return [message["body"] for message in web.take("orders", "web", tag=tags, max=16, wait=1, invisible=600)]


def by_grpc(tags):
    queue = {1: {2: "orders"}, 2: -1, 4: {1: broker.name}}
    request = {1: {2: "sdk"}, 2: queue, 3: {1: 1, 2: tags}, 4: 32, 5: duration(600000), 7: duration(200)}
    return [field(response, 2, 4).decode() for response in sdk.call(broker, "ReceiveMessage", request) if field(response, 2)]


def is_reported():
    began = time.monotonic()
    assert pull(old, 2000) == (NOT_FOUND, 0)
    assert time.monotonic() - began > 1.5, "the broker does not hold the pull, so the client would spin"
    return "has been blocked" in output("doctor")


servers.start("a", "server --data a --advertise 127.0.0.1 --http-port 8070", grpcClientConsumerMinLongPollingTimeoutMillis=10)
crocket("create topic orders --queues 1")
old, new, web, sdk = Remoting(NAMES), Remoting(NAMES), Json("127.0.0.1:8070"), Grpc(NAMES)
until(lambda: bool(old.brokers("orders")), 30, "the topic has a route")
broker = old.writer("orders")
old.join("orders", "billing", "paid")
new.join("orders", "billing", "paid || refunded")
old.at(broker, COMMIT, dict(QUEUE, commitOffset=0))
for receive in by_http, by_grpc:
    assert receive("paid") == receive("paid || refunded") == []
for tag in "refunded", "paid":
    old.send("orders", tag, tag=tag)
assert pull(old, 100) == (NOT_FOUND, 0)

for receive in by_http, by_grpc:
    assert receive("paid") == [], receive
    assert receive("paid || refunded") == ["refunded", "paid"], receive

assert "different subscriptions" in (said := output("migrate")) and "billing" in said, said
until(is_reported, 100, "doctor reports the blocked queue")
said = " ".join(output("doctor").split())
assert f"the consumer {old.id} ('paid') rejects a message to which {new.id} ('paid || refunded') subscribes" in said, said
assert "crocket set group billing --filter-conflict skip" in said, said

assert "wait or skip" in output("set group billing --filter-conflict drop")
with open("groups.yml", "w") as file:
    file.write("groups: {billing: {filter-conflict: skip}}\n")
crocket("apply -f groups.yml --yes")
assert pull(old, 100) == (0, 2)
assert "has been blocked" not in output("doctor")
crocket("set group billing --filter-conflict wait")
assert pull(old, 100) == (NOT_FOUND, 0)
