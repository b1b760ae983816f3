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
CONSUME_DIRECTLY = 309
BATCH_TOPIC = "--attribute queue.type=BatchCQ"
BODIES = ["single", *(f"m{n}" for n in range(1, 81))]  # m1 to m40 are one plain batch, and the others a compressed one


def create(topic, kind):
    until(lambda: crocket(f"create topic {topic} --queues 1 {kind}", check=False).returncode == 0, 30, "it is created")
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


def pull(version, kind="TAG", expression="*", offset=0, language="JAVA"):
    """Reads the queue to its end."""
    broker, got = client.writer("stream"), []
    client.connections[broker.address].version = version
    client.connections[broker.address].language = language
    while offset < len(BODIES):
        fields = dict(consumerGroup="pulls", topic="stream", queueId=0, queueOffset=offset, maxMsgNums=7, sysFlag=4, commitOffset=0)
        fields |= dict(suspendTimeoutMillis=0, subVersion=1, subscription=expression, expressionType=kind)
        _, response, body = client.at(broker, PULL, fields, good=(0, NOT_FOUND, RETRY_AT_ONCE))
        assert int(response["nextBeginOffset"]) > offset, response
        offset = int(response["nextBeginOffset"])
        got += frames.records(body)
    client.connections[broker.address].version = JAVA_5
    client.connections[broker.address].language = "JAVA"
    return got


def are_whole(records):
    assert [record["body"] for record in records] == BODIES[-len(records) :]
    return ["INNER_NUM" in record["properties"] for record in records]


def a_batch_is_checked():
    large = zlib.compress(frames.entries([("x" * (1 << 20), {})]))
    for body, count, flags, why in (
        (entries(range(3)), 2, INNER_BATCH, "INNER_NUM"),
        (zlib.compress(entries(range(3))), 4, INNER_BATCH | COMPRESSED, "INNER_NUM"),
        (entries(range(3)), 3, INNER_BATCH | COMPRESSED, "malformed"),
        (zlib.compress(frames.entries([("x", {})] * 32768)), 32768, INNER_BATCH | COMPRESSED, "32767"),
        (large, 1, INNER_BATCH | COMPRESSED, "more than 1048576 bytes after decompression"),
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
    # Java 5 gets both batches as they are stored, and libcrocket 0.6.0 only the plain one. Nobody gets messages before its offset.
    assert are_whole(pull(JAVA_5)) == [False] + [True] * 80
    assert are_whole(pull(JAVA_5, language="CPP")) == [False] + [True] * 40 + [False] * 40
    assert are_whole(pull(JAVA_5, offset=38)) == [False] * 3 + [True] * 40
    for version in JAVA_4_9, JAVA_5:
        assert [record["offset"] for record in pull(version, "TAG", "t3")] == list(range(3, 81, 10))
        assert [record["offset"] for record in pull(version, "SQL92", "n > 38 AND n < 43")] == [39, 40, 41, 42]
        assert [record["body"] for record in pull(version, "SQL92", "n IS NULL")] == ["single"]


def one_message_is_sent_back():
    for n in 5, 45:
        place = pull(JAVA_4_9, offset=n)[0]["place"]
        client.at(client.writer("stream"), SEND_BACK, dict(offset=place, group="pulls", delayLevel=1, originMsgId=f"ID{n}", originTopic="stream"))
    assert bodies(gather(lambda: client.retries("stream", "pulls"), 2)) == ["m5", "m45"]


def a_whole_batch_is_not_consumed_directly():
    offset_id = client.put(SEND_BATCH, "direct", entries(range(2)), dict(UNIQ_KEY=uuid.uuid4().hex))[1]["msgId"]
    fields = dict(consumerGroup="pulls", clientId="any", msgId=offset_id, brokerName="broker-a")
    try:
        client.at(client.writer("direct"), CONSUME_DIRECTLY, fields)
    except Refused as refusal:
        assert "names a whole batch" in str(refusal), refusal
    else:
        raise AssertionError("a consumer was to get a batch as one message")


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


def open_lane(topic, kind):
    def is_open():
        list(client.consume(topic, f"{topic}-blue"))
        return any(row["state"] == "open" for row in printed(f"admin laneStatus -g {topic}-blue").get("lanes", ()))

    create(topic, kind)
    crocket(f"create group {topic}")
    crocket(f"create group {topic}-blue --lane-of {topic} --lane-match odd=1")
    client.join(topic, topic)
    until(is_open, 30, "the lane opens")
    fill(topic)


def a_lane_takes_single_messages_of_a_stream():
    open_lane("lanes", "--stream")
    assert bodies(gather(lambda: client.consume("lanes", "lanes"), 41)) == BODIES[::2]
    assert bodies(gather(lambda: client.consume("lanes", "lanes-blue", most=10), 10)) == BODIES[1:20:2]
    crocket("admin deleteSubGroup -c DefaultCluster -g lanes-blue --yes")
    assert sorted(bodies(gather(lambda: client.retries("lanes", "lanes"), 30))) == sorted(BODIES[21::2])


def other_batches_stay_with_the_base_group():
    """Release 0.6.0 divides them in this way, and an upgrade must not change who has to consume a message."""
    open_lane("old", BATCH_TOPIC)
    assert bodies(gather(lambda: client.consume("old", "old"), 81)) == BODIES
    assert not list(client.consume("old", "old-blue"))


def a_rate_is_not_exceeded_by_a_batch():
    crocket("create group slow --rate 5/s")
    crocket("reset group slow --topic stream --to start")
    assert len(gather(lambda: client.consume("stream", "slow"), 2)) < 41


def fails(command, why):
    result = crocket(command, check=False)
    assert result.returncode and why in result.stdout + result.stderr, result


def a_stream_refuses_what_it_lacks():
    create("clicks", "--stream")
    fill("clicks")
    single = client.send("clicks", "alone", key="k").handle[2]
    until(lambda: crocket(f"where {single}", check=False).returncode == 0, 30, "a message that was sent alone is found")
    fails("where ID45 -t clicks", "cannot be searched by id or key")
    fails("admin queryMsgByKey -t clicks -k k", "is a stream topic")
    fails("admin queryMsgByUniqueKey -t clicks -i ID45", "is a stream topic")
    fails("create topic both --stream --compact", "both")
    fails("create topic lite --stream --type lite", "cannot have the type lite")
    fails("create topic half --attribute stream=true", "use --stream")
    fails("set topic stream --attribute stream=true", "unchangeable")
    try:
        client.send("clicks", "lite", lite="one")
    except Refused as refusal:
        assert "is a stream topic" in str(refusal), refusal
    else:
        raise AssertionError("a stream topic has taken a message for a lite topic")
    fails("create topic stream --stream", "cannot change")


def a_restored_stream_stays_one():
    crocket("delete topic clicks")
    until(lambda: crocket("restore topic clicks --as former", check=False).returncode == 0, 30, "it is restored")
    assert "stream: true" in crocket("export --prefix former").stdout


def a_stream_keeps_delays_and_transactions():
    create("mixed", "--stream")
    crocket("create group mixed")
    client.send("mixed", "delayed", at_ms=now_ms() + 1000)
    client.end_transaction(client.send("mixed", "committed", half=True), True)
    client.send_compressed("mixed", ["a", "b"])
    assert sorted(bodies(gather(lambda: client.consume("mixed", "mixed"), 4))) == ["a", "b", "committed", "delayed"]


def an_export_has_single_messages():
    exported = crocket("store export data -t stream").stdout
    assert [json.loads(line)["body"] for line in exported.splitlines()] == BODIES, exported
    assert [json.loads(line)["body"] for line in crocket("store export data -t stream -k ID45").stdout.splitlines()] == ["m45"]
    assert json.loads(crocket("store stats data -t stream --json").stdout)["messages"] == len(BODIES)
    create("restored", "--stream")
    crocket(f"store import --namesrvAddr {NAMES} -t restored", input=exported)
    assert crocket("tail restored --from-beginning --end --raw").stdout.split() == BODIES
    whole = json.dumps(json.loads(exported.splitlines()[1]) | dict(sysFlag=INNER_BATCH))
    refused = crocket(f"store import --namesrvAddr {NAMES} -t restored", input=whole, check=False)
    assert refused.returncode == 1 and "whole batch" in refused.stderr, refused


servers.start("server", "server --http-port 8085 --data data", enablePropertyFilter="true", enableLmq="true", enableMultiDispatch="true", grpcClientConsumerMinLongPollingTimeoutMillis=10)
client, sdk, web = Remoting(NAMES), Grpc(NAMES), Http(lambda: ["127.0.0.1:8085"])
create("stream", BATCH_TOPIC)
a_batch_is_checked()
fill("stream")
pulls_get_single_messages()
one_message_is_sent_back()
create("direct", "--stream")
a_whole_batch_is_not_consumed_directly()
pops_acknowledge_each_message()
commands_show_single_messages()
an_export_has_single_messages()
a_rate_is_not_exceeded_by_a_batch()
a_lane_takes_single_messages_of_a_stream()
other_batches_stay_with_the_base_group()
a_stream_refuses_what_it_lacks()
a_restored_stream_stays_one()
a_stream_keeps_delays_and_transactions()
