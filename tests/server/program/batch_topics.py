"""No reader gets a batch that it cannot unpack, and no filter skips the messages of a batch unseen."""

import uuid

from harness.machines import until
from harness.protocols import Refused, frames
from harness.protocols.grpc import Grpc
from harness.protocols.http_api import Http
from harness.protocols.remoting import PULL, RETRY_AT_ONCE, SEND_BATCH, Remoting
from harness.servers import NAMES, crocket, says, servers

servers.start("server", "server --http-port 8085", enablePropertyFilter="true", grpcClientConsumerMinLongPollingTimeoutMillis=10)
crocket("admin updateTopic -b 127.0.0.1:10911 -t stream -r 1 -w 1 -a +queue.type=BatchCQ")
client = Remoting(NAMES)
until(lambda: crocket("admin topicRoute -t stream", check=False).returncode == 0, 30, "the topic has a route")
READERS = dict(pops=client, sdk=Grpc(NAMES), web=Http(lambda: ["127.0.0.1:8085"]))
for group in READERS:
    crocket(f"create group {group}")
    crocket(f"reset group {group} --topic stream --to start")

client.send("stream", "single")
batch = frames.entries((f"m{n}", dict(n=n, TAGS=f"t{n}", UNIQ_KEY=uuid.uuid4().hex)) for n in range(3))
client.put(SEND_BATCH, "stream", batch, dict(UNIQ_KEY=uuid.uuid4().hex))


def refusal_of(call):
    try:
        return f"it gets {call()}"
    except Refused as refusal:
        return str(refusal)


def bodies(group):
    return [message.body for message in READERS[group].receive("stream", group, 600)]


for group in READERS:
    assert bodies(group) == ["single"]
    for _ in range(2):
        assert "only Remoting consumers of version 5 that pull" in (text := refusal_of(lambda group=group: bodies(group))), text
says("cannot read the next batch of topic stream", servers["server"].log, 10)


def pull(kind, expression):
    """Returns whether the batch is delivered. Otherwise the pull has passed it."""
    fields = dict(consumerGroup="pulls", topic="stream", queueId=0, queueOffset=1, maxMsgNums=32, sysFlag=4, commitOffset=0)
    fields |= dict(suspendTimeoutMillis=0, subVersion=1, subscription=expression, expressionType=kind)
    _, response, body = client.at(client.writer("stream"), PULL, fields, good=(0, RETRY_AT_ONCE))
    assert response["nextBeginOffset"] == "4"
    return b"m2" in body


assert pull("TAG", "*") and pull("TAG", "t1") and not pull("TAG", "other")
assert pull("SQL92", "n >= 0") and not pull("SQL92", "n > 5")
assert "only some of its messages" in (text := refusal_of(lambda: pull("SQL92", "n = 1"))), text
assert not pull("SQL92", "n IS NULL") and pull("SQL92", "n >= 0 AND UNIQ_KEY IS NOT NULL")

client.connections[client.writer("stream").address].version = 409  # Java 4.9 would take the batch for one message
assert "of version 5" in (text := refusal_of(lambda: pull("TAG", "*"))), text
