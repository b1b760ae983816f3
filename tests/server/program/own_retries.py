"""The groups shop, which pops orders, and shop_orders, which pulls, get only their own retries. That also holds for those that wait
under the name that both had before 0.7.0. Dead letters of pops go back to their group only. The way back to RocketMQ leaves no retry behind.
"""

from harness.brokers import create_topic, start_broker, start_name_server, stored
from harness.machines import until
from harness.protocols import frames, now_ms
from harness.protocols.remoting import ACK, NOT_FOUND, POLLING_TIMEOUT, POP, PULL, RETRY_AT_ONCE, SEND_BACK
from harness.servers import START_S, crocket, exits, servers

SHARED, OWN = "%RETRY%shop_orders", "%RETRY%shop+orders"
BACK = "migrate --back --servers 2 --discard-retained"  # there is a dead letter


def ask(*request, **more):
    return frames.Connection("127.0.0.1:10911", START_S).ask(*request, **more)


def pop(invisible_ms=600000):
    how = dict(queueId=-1, maxMsgNums=32, invisibleTime=invisible_ms, pollTime=0, bornTime=now_ms(), initMode=0)
    return list(frames.records(ask(POP, dict(how, consumerGroup="shop", topic="orders"), good=(0, NOT_FOUND, POLLING_TIMEOUT))[2]))


def pull(topic):
    how = dict(queueOffset=0, maxMsgNums=32, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subVersion=0, subscription="*")
    fields = dict(how, consumerGroup="shop_orders", topic=topic, queueId=0, expressionType="TAG")
    return list(frames.records(ask(PULL, fields, good=(0, NOT_FOUND, RETRY_AT_ONCE))[2]))


def bodies(records):
    return sorted(record["body"] for record in records)


def send_back(group, record, level):
    ask(SEND_BACK, dict(offset=record["place"], group=group, delayLevel=level, maxReconsumeTimes=16))


def ack(retry):
    ask(ACK, dict(consumerGroup="shop", topic="orders", queueId=0, extraInfo=retry["properties"]["POP_CK"], offset=retry["offset"]))


def await_stored(topic, count):
    until(lambda: len(stored(topic)) == count, START_S, f"{topic} has {count} retries")


start_name_server()
start_broker("a", "a", enableRetryTopicV2="false")
for topic, body in ("orders", "old order"), ("mails", "mail"):
    create_topic(topic)
    crocket(f"send {topic} -m", body)
assert bodies(pop(1000)) == ["old order"]
for record in *pull("mails"), *pull("orders"):
    send_back("shop_orders", record, 1)
await_stored(SHARED, 3)

servers["a"].end()
start_broker("a", "a")
assert bodies(pull(SHARED)) == ["mail", "old order"]
assert bodies(pop(1000)) == ["old order"]
await_stored(OWN, 1)
assert len(stored(SHARED)) == 3

# Java's clients before 5.2 name the popped topic when they acknowledge such a retry.
[retry] = pop(3000)
ack(retry)
crocket("send orders -m", "new order")
assert bodies(pop(3000)) == ["new order"]
until(lambda: "new order" in stored(OWN), START_S, "the new order is retried")
assert bodies(retries := pop()) == ["new order"]
assert bodies(pull(SHARED)) == ["mail", "old order"]

send_back("shop", retries[0], -1)
ack(retries[0])
await_stored("%DLQ%shop", 1)
crocket(f"admin deleteTopic -c DefaultCluster -t {OWN}")
crocket("resend group shop")
assert stored(OWN) == ["new order"]
exits(1, "has 1 unfinished retries, and stores new ones", BACK)
exits(0, "--retry-topic-v2 --servers 2", f"{BACK} --retry-topic-v2")
[retry] = pop()
assert retry["body"] == "new order" and len(stored(SHARED)) == 3

crocket("admin updateBrokerConfig -c DefaultCluster -k enableRetryTopicV2 -v false")
exits(1, "has 1 unfinished retries in topics", BACK)  # it is in flight
ack(retry)
exits(0, "Replace", BACK, START_S)
