"""A name server and the tools with 100 shards of five machines, whose 2,500 brokers are mocks: admission, the width of new topics, and no limit."""

import json
import selectors
import socket
import struct
import threading

from harness.machines import until
from harness.protocols import Refused, frames
from harness.servers import NAMES, crocket, exits, printed, servers

CREATE_TOPIC, CONFIG, RUNTIME, PUT_KV, REGISTER, CLUSTER_INFO, TOPIC, GONE, REGISTER_SHARD = 17, 26, 28, 100, 103, 106, 351, 7700005, 7700160
NO_TOPIC, UNSUPPORTED, PORT = 17, 3, 20911
SHARDS = ["first", *(f"s{number}" for number in range(1, 100))]
created = {}  # topic: the shards that have got it


def respond(connection):
    """All mocks share one port. The third number of an address is the shard, which has as many free GiB."""
    size, head_size = struct.unpack(">II", frames.read_exactly(connection, 8))
    data = frames.read_exactly(connection, size - 4)[: head_size & 0xFFFFFF]
    head = json.loads(data) if data[:1] == b"{" else frames.binary_header(data)
    shard = int(connection.getsockname()[0].split(".")[2])
    if head["code"] == CREATE_TOPIC:
        created.setdefault(head["extFields"]["topic"], set()).add(SHARDS[shard])
    code, body = {
        CREATE_TOPIC: (0, b""),
        CONFIG: (0, b"brokerRole=SYNC_MASTER\n"),
        RUNTIME: (0, json.dumps(dict(table=dict(commitLogDiskFreeBytes=str(shard << 30)))).encode()),
        TOPIC: (NO_TOPIC, b""),
    }.get(head["code"], (UNSUPPORTED, b""))
    text = json.dumps(dict(code=code, flag=frames.RESPONSE, language="JAVA", opaque=head["opaque"], version=501)).encode()
    connection.sendall(struct.pack(">II", 4 + len(text) + len(body), len(text)) + text + body)


def serve(listener):
    waiting = selectors.DefaultSelector()
    waiting.register(listener, selectors.EVENT_READ)
    while True:
        for key, _ in waiting.select():
            try:
                if key.fileobj is listener:
                    waiting.register(listener.accept()[0], selectors.EVENT_READ)
                else:
                    respond(key.fileobj)
            except ConnectionError:
                waiting.unregister(key.fileobj).fileobj.close()


def register(shard, group, replica, cluster_id=None):
    number = SHARDS.index(shard)
    address = f"127.1.{number}.{1 + 5 * group + replica}:{PORT}"
    fields = dict(brokerName=f"{shard}-broker-{'abcde'[group]}".removeprefix("first-"), brokerAddr=address, clusterName="DefaultCluster")
    fields |= dict(haServerAddr=address, brokerId=replica, compressed=False, bodyCrc32=0, enableActingMaster=False)
    fields |= dict(clusterId=cluster_id or 1000 + number, internalAddress=address.replace("127.1.", "127.2."))
    body = dict(filterServerList=[], topicConfigSerializeWrapper=dict(dataVersion=dict(counter=1, timestamp=1), topicConfigTable={}))
    return brokers.ask(REGISTER if shard == "first" else REGISTER_SHARD, fields, json.dumps(body).encode())


def set_state(shard, state):
    tool.ask(PUT_KV, dict(namespace="CROCKET_SHARDS", key=shard, value=f"{1000 + SHARDS.index(shard)} {state}"))


def is_refused(*registration):
    try:
        register(*registration)
    except Refused:
        return True
    return False


def shards_of(topic, options=""):
    crocket(f"create topic {topic} {options}")
    return created[topic]


threading.Thread(target=serve, args=[socket.create_server(("0.0.0.0", PORT), backlog=2048)], daemon=True).start()
servers.start("names", "namesrv --data names")
tool, brokers = frames.Connection(NAMES, 60), frames.Connection(NAMES, 60)
tool.language = "CPP"  # only Crocket's own tools learn internal addresses

assert is_refused("s1", 0, 0)
set_state("s1", "closed")
assert is_refused("s1", 0, 0)
for shard in SHARDS[1:]:
    set_state(shard, "active")
assert is_refused("s1", 0, 0, 77), "another id"
for shard in SHARDS:
    for group in range(5):
        for replica in range(5):
            register(shard, group, replica)

_, fields, body = tool.ask(CLUSTER_INFO, {})
assert len(frames.loads(body)["brokerAddrTable"]) == 500 and fields["internalAddresses"].count("=") == 2500
assert [(row["state"], row["masters"]) for row in printed("admin shardList")["shards"]] == [("active", 5)] * 100

assert shards_of("roomy") == {"s97", "s98", "s99"}
set_state("s99", "leaving")
assert shards_of("later") == {"s96", "s97", "s98"}
assert shards_of("named", "--shards first,s7") == {"first", "s7"}
assert shards_of("wide", "--shards all") == set(SHARDS) - {"s99"}
assert shards_of("prices", "--compact") == {"first"}
exits(1, "no shard s99 that takes new topics", "create topic wrong --shards s99")
exits(1, "stays on the first machines", "create topic wrong --compact --shards s7")

brokers.close()
until(lambda: tool.ask(GONE, {})[2].decode().count(f":{PORT}") == 2500, 60, "the name server remembers all brokers")
