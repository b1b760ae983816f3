"""Release 0.3.0 reads acknowledgements that share a record, though it writes none: it delivers exactly the other messages again."""
# label: patient

import time

from harness.protocols import frames
from harness.protocols.remoting import ACK, POP, PULL, Remoting
from harness.servers import crocket, lines, release, servers

OLDER = release("CROCKET_0_3_0")
SERVER = "server --data data --advertise 127.0.0.1"
INVISIBLE_MS = 20000
LEFT = {"0", "17", "31"}

servers.start("server", SERVER)
crocket("create topic orders --queues 1")
crocket("create group billing")
crocket("send orders", input=lines(0, 31))
client = Remoting("127.0.0.1:9876")
[broker] = client.brokers("orders")
queue = dict(consumerGroup="billing", topic="orders", queueId=0)
_, pop, body = client.at(broker, POP, dict(queue, maxMsgNums=32, invisibleTime=INVISIBLE_MS, pollTime=0, initMode=0))
offsets = [record["offset"] for record in frames.records(body) if record["body"] not in LEFT]
assert len(offsets) == 32 - len(LEFT)

connection = client.connections[broker.address]
handle = f"0 {pop['popTime']} {INVISIBLE_MS} {pop['reviveQid']} 0 {broker.name} 0"
connection.socket.sendall(b"".join(connection.frame(ACK, dict(queue, offset=offset, extraInfo=f"{handle} {offset}")) for offset in offsets))
for _ in offsets:
    connection.response()
log = dict(consumerGroup="TOOLS_CONSUMER", topic="rmq_sys_REVIVE_LOG_DefaultCluster", queueId=pop["reviveQid"], queueOffset=0, subscription="*")
records = frames.records(client.at(broker, PULL, dict(log, maxMsgNums=32, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subVersion=0))[2])
assert "bAck" in [record["properties"]["TAGS"] for record in records]
client.close()
servers["server"].crash()

servers.start("server", SERVER, program=OLDER)
again = set()
deadline = time.monotonic() + INVISIBLE_MS / 1000 + 90
# The messages of a checkpoint come again in the order of their offsets, and the last one is among them.
while not again >= LEFT and time.monotonic() < deadline:
    again |= {message.body for message in client.receive("orders", "billing", 600)}
    time.sleep(0.2)
assert again == LEFT, again
