"""After a failover an unread topic still awaits its first group, and a topic that has one gets no other."""

from harness.brokers import create_topic, start_broker, start_controller, start_name_server, await_in_sync, await_master, ELECTED
from harness.machines import until
from harness.protocols import frames, now_ms
from harness.protocols.remoting import NOT_FOUND, POLLING_TIMEOUT, POP
from harness.servers import START_S, crocket, lines, servers

MASTER, REPLICA, STARTS = 10911, 10921, 7700110


def pop(port, group, topic, queue):
    how = dict(queueId=queue, maxMsgNums=32, invisibleTime=600000, pollTime=20000, bornTime=now_ms(), initMode=1)
    connection = frames.Connection(f"127.0.0.1:{port}", START_S)
    body = connection.ask(POP, dict(how, consumerGroup=group, topic=topic), good=(0, NOT_FOUND, POLLING_TIMEOUT))[2]
    return len(list(frames.records(body)))


def is_unread_on_replica(topic):
    body = frames.Connection(f"127.0.0.1:{REPLICA}", START_S).ask(STARTS, {}, b'{"topics":["%s"]}' % topic.encode())[2]
    return frames.loads(body)["topics"][0]["unread"]


start_name_server()
start_controller()
for name, port in ("master", MASTER), ("replica", REPLICA):
    start_broker(name, "a", port, **ELECTED, accessMessageInMemoryMaxRatio=0, minInSyncReplicas=1)
await_in_sync(2, "a")
for topic in "read", "unread":
    create_topic(topic, "-c DefaultCluster")
    crocket(f"admin updateTopic -c DefaultCluster -t {topic} -r 2 -w 2")
    for queue in 0, 1:
        crocket(f"send {topic} -q --address 127.0.0.1:{MASTER} --queue {queue}", input=lines(1, 3))
assert is_unread_on_replica("read")
assert pop(MASTER, "first", "read", 0) == 3
until(lambda: not is_unread_on_replica("read"), START_S, "the replica knows that the topic is read")

servers["master"].crash()
await_master("a", REPLICA)
start_broker("master", "a", MASTER, **ELECTED, accessMessageInMemoryMaxRatio=0, minInSyncReplicas=1)
await_in_sync(2, "a")
assert pop(REPLICA, "first", "read", 1) == 3
assert pop(REPLICA, "first", "unread", 0) == 3
assert pop(REPLICA, "later", "read", 1) == 1
