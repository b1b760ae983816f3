"""Every reader gets the single messages of a batch that is stored as one record, and the broker checks a batch before it stores it."""

import json
import uuid
import zlib

from harness.machines import until
from harness.protocols import Refused, frames, now_ms
from harness.protocols.grpc import Grpc
from harness.protocols.http_api import Http
from harness.protocols.remoting import NOT_FOUND, PULL, RETRY_AT_ONCE, SEND, SEND_BACK, SEND_BATCH, Remoting
from harness.servers import NAMES, crocket, page, printed, servers

COMPRESSED, INNER_BATCH = 0x301, 0xC0
JAVA_4_9, JAVA_5 = 409, 501
BODIES = ["single", *(f"m{n}" for n in range(1, 81))]  # m1 to m40 are one plain batch, and the others a compressed one


def create(topic):
    until(lambda: crocket(f"admin updateTopic -b 127.0.0.1:10911 -t {topic} -r 1 -w 1 -a +queue.type=BatchCQ", check=False).returncode == 0, 30, "it is created")
    until(lambda: client.brokers(topic), 30, "the topic has a route")


def entries(numbers):
    return frames.entries((f"m{n}", dict(n=n, odd=n % 2, TAGS=f"t{n % 10}", UNIQ_KEY=f"ID{n}")) for n in numbers)


def send_packed(topic, body, count, flags=INNER_BATCH | COMPRESSED):
    client.put(SEND, topic, body, dict(UNIQ_KEY=uuid.uuid4().hex, INNER_NUM=count), flags)


def fill(topic):
    client.send(topic, "single")
    client.put(SEND_BATCH, topic, entries(range(1, 41)), dict(UNIQ_KEY=uuid.uuid4().hex))
    send_packed(topic, zlib.compress(entries(range(41, 81))), 40)


def group(name):
    crocket(f"create group {name}")
    crocket(f"reset group {name} --topic stream --to start")
    return name


def gather(read, count):
    """Repeats a read until it has given that many messages."""
    got = []
    until(lambda: got.extend(read()) or len(got) >= count, 60, f"{count} messages come")
    return got


def bodies(messages):
    return [message.body for message in messages]


def pull(version, kind="TAG", expression="*", offset=0):
    """Reads the queue to its end."""
    broker, got = client.writer("stream"), []
    client.connections[broker.address].version = version
    while offset < len(BODIES):
        fields = dict(consumerGroup="pulls", topic="stream", queueId=0, queueOffset=offset, maxMsgNums=7, sysFlag=4, commitOffset=0)
        fields |= dict(suspendTimeoutMillis=0, subVersion=1, subscription=expression, expressionType=kind)
        _, response, body = client.at(broker, PULL, fields, good=(0, NOT_FOUND, RETRY_AT_ONCE))
        assert int(response["nextBeginOffset"]) > offset, response
        offset = int(response["nextBeginOffset"])
        got += frames.records(body)
    client.connections[broker.address].version = JAVA_5
    return got


def a_batch_is_checked():
    large = zlib.compress(frames.entries([("x" * (5 << 20), {})]))
    for body, count, flags, why in (
        (entries(range(3)), 2, INNER_BATCH, "INNER_NUM"),
        (zlib.compress(entries(range(3))), 4, INNER_BATCH | COMPRESSED, "INNER_NUM"),
        (entries(range(3)), 3, INNER_BATCH | COMPRESSED, "malformed"),
        (zlib.compress(frames.entries([("x", {})] * 32768)), 32768, INNER_BATCH | COMPRESSED, "32767"),
        (large, 1, INNER_BATCH | COMPRESSED, "more than 4194304 bytes after decompression"),
    ):
        try:
            send_packed("stream", body, count, flags)
        except Refused as refusal:
            assert why in str(refusal), refusal
        else:
            raise AssertionError(f"the broker has stored a batch that it should refuse: {why}")


def pulls_get_single_messages():
    old = pull(JAVA_4_9)
    assert [(record["offset"], record["body"]) for record in old] == list(enumerate(BODIES)), old
    assert [record["properties"]["UNIQ_KEY"] for record in old[1:]] == [f"ID{n}" for n in range(1, 81)]
    assert [record["body"] for record in pull(JAVA_4_9, offset=38)] == BODIES[38:]
    # Version 5 gets the plain batch as it is stored.
    new = pull(JAVA_5)
    assert [record["body"] for record in new] == BODIES
    assert ["INNER_NUM" in record["properties"] for record in new] == [False] + [True] * 40 + [False] * 40
    for version in JAVA_4_9, JAVA_5:
        assert [record["offset"] for record in pull(version, "TAG", "t3")] == list(range(3, 81, 10))
        assert [record["offset"] for record in pull(version, "SQL92", "n > 38 AND n < 43")] == [39, 40, 41, 42]
        assert [record["body"] for record in pull(version, "SQL92", "n IS NULL")] == ["single"]


def one_message_is_sent_back():
    for n in 5, 45:
        place = pull(JAVA_4_9, offset=n)[0]["place"]
        client.at(client.writer("stream"), SEND_BACK, dict(offset=place, group="pulls", delayLevel=1, originMsgId=f"ID{n}", originTopic="stream"))
    assert bodies(gather(lambda: client.retries("stream", "pulls"), 2)) == ["m5", "m45"]


def pops_acknowledge_each_message():
    group("pops")
    assert bodies(gather(lambda: client.receive("stream", "pops", 600), 81)) == BODIES
    for name, reader in dict(sdk=sdk, web=web).items():
        group(name)
        got = gather(lambda name=name, reader=reader: reader.receive("stream", name, 600), 81)
        assert bodies(got) == BODIES, got
        if reader is web:
            for message in got:
                if message.body in ("m7", "m47"):
                    web.hide("stream", name, message.handle, 0)
                else:
                    web.ack(message, name)
        else:
            assert len({message.handle[1] for message in got}) == 81, "messages share an id"
            for message in got[7], got[47]:
                broker, message_id, handle = message.handle
                sdk.call(broker, "ForwardMessageToDeadLetterQueue", {1: {2: name}, 2: {2: "stream"}, 3: handle, 4: message_id, 5: 1, 6: 1})
    assert bodies(gather(lambda: client.consume("%DLQ%sdk", "TOOLS_CONSUMER"), 2)) == ["m7", "m47"]
    assert sorted(bodies(gather(lambda: web.receive("stream", "web", 600), 2))) == ["m47", "m7"]


def commands_show_single_messages():
    lines = crocket(f"consume stream -g {group('library')} --count 81 --timeout 60s --json").stdout.splitlines()
    assert sorted(json.loads(line)["body"] for line in lines) == sorted(BODIES), lines
    lines = crocket("tail stream --from-beginning --end --json").stdout.splitlines()
    assert [json.loads(line)["body"] for line in lines] == BODIES, lines
    for until_ms in 0, now_ms() + 1000:
        shown = json.loads(page(f"127.0.0.1:8080/api/messages?topic=stream&to={until_ms}")().rpartition("\n#")[0])["items"]
        assert shown and all(item["text"] == f"m{item['offset']}" for item in shown) and max(item["offset"] for item in shown) == 80, shown


def a_lane_takes_single_messages():
    def lane_is_open():
        list(client.consume("lanes", "blue"))
        return any(row["state"] == "open" for row in printed("admin laneStatus -g blue").get("lanes", ()))

    create("lanes")
    crocket("create group base")
    crocket("create group blue --lane-of base --lane-match odd=1")
    client.join("lanes", "base")
    until(lane_is_open, 30, "the lane opens")
    fill("lanes")
    assert bodies(gather(lambda: client.consume("lanes", "base"), 41)) == BODIES[::2]
    assert bodies(gather(lambda: client.consume("lanes", "blue", most=10), 10)) == BODIES[1:20:2]
    crocket("admin deleteSubGroup -c DefaultCluster -g blue --yes")
    assert sorted(bodies(gather(lambda: client.retries("lanes", "base"), 30))) == sorted(BODIES[21::2])


servers.start("server", "server --http-port 8085", enablePropertyFilter="true", grpcClientConsumerMinLongPollingTimeoutMillis=10)
client, sdk, web = Remoting(NAMES), Grpc(NAMES), Http(lambda: ["127.0.0.1:8085"])
create("stream")
a_batch_is_checked()
fill("stream")
pulls_get_single_messages()
one_message_is_sent_back()
pops_acknowledge_each_message()
commands_show_single_messages()
a_lane_takes_single_messages()
