"""The mirror copies the single messages of a stream topic, and a group goes on in the other region inside a batch."""

import uuid
import zlib

from harness.machines import until
from harness.protocols import frames
from harness.protocols.remoting import COMMIT, SEND, Remoting
from harness.regions import await_copied, east, mirror, west
from harness.servers import crocket, will_say

COMPRESSED, INNER_BATCH = 0x301, 0xC0


def send_batch(client, first, last, compressed):
    body = frames.entries((str(n), dict(UNIQ_KEY=uuid.uuid4().hex)) for n in range(first, last + 1))
    properties = dict(UNIQ_KEY=uuid.uuid4().hex, INNER_NUM=last - first + 1)
    client.put(SEND, "orders", zlib.compress(body) if compressed else body, properties, INNER_BATCH | COMPRESSED * compressed)


east.start()
west.start()
east.topic("orders", "-a +queue.type=BatchCQ,+stream=true")
in_east, in_west = Remoting(str(east)), Remoting(str(west))
until(lambda: in_east.brokers("orders"), 30, "the topic has a route")
crocket(f"create group readers -n {east}")
send_batch(in_east, 1, 50, compressed=False)
send_batch(in_east, 51, 100, compressed=True)
in_east.at(in_east.writer("orders"), COMMIT, dict(consumerGroup="readers", topic="orders", queueId=0, commitOffset=30))
mirror()
await_copied()
will_say("^100 different, 100 in all", west.stored())

west.switch()
until(lambda: any(broker.writable for broker in in_west.brokers("orders")), 30, "west takes messages")
send_batch(in_west, 101, 150, compressed=True)
west.gets(31, 150)
await_copied(way="back")
will_say("^150 different, 150 in all", east.stored())
