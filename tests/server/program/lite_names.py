"""Master and replica free the queues of deleted lite topics, also after a crash. A name that is used again delivers only its new message."""

import json
import random
import re
import time
from concurrent.futures import ThreadPoolExecutor

from harness.machines import until
from harness.protocols import frames, now_ms
from harness.protocols.remoting import NOT_FOUND, POLLING_TIMEOUT, POP_LITE, SEND, SUBSCRIBE_LITE
from harness.servers import NAMES, START_S, crocket, servers

MASTER, REPLICA, DELETE_TOPIC, MAX_OFFSET = "127.0.0.1:10911", "127.0.0.1:10921", 215, 30
CLIENTS, ROUNDS, NAMES_EACH = 3, 12, 3
KEYS = dict(enableLmq="true", enableMultiDispatch="true", sharedQueuesFrom=0, flushIntervalConsumeQueue=10, mappedFileSizeCommitLog=1 << 20)


def start(name, port, **keys):
    options = f"broker -n {NAMES} --data {name} --advertise 127.0.0.1 --broker-port {port} --grpc-port {port + 5} --log-level debug"
    servers.start(name, options, brokerName="pair", haListenPort=port + 1, **KEYS, **keys)


def ask(address, *request, **more):
    connection = frames.Connection(address, START_S)
    try:
        return connection.ask(*request, **more)
    finally:
        connection.close()


def send(name, body):
    properties = frames.properties_text({"__LITE_TOPIC": name})
    ask(MASTER, SEND, dict(a="p", b="chats", c="TBW102", d=1, e=0, f=0, g=now_ms(), h=0, i=properties, j=0), body.encode())


def subscribe(client, name):
    subscription = dict(action="PARTIAL_ADD", clientId=client, group="readers", topic="chats", liteTopicSet=[name], version=now_ms())
    ask(MASTER, SUBSCRIBE_LITE, {}, json.dumps(dict(subscriptionSet=[subscription])).encode())


def pop(client):
    fields = dict(clientId=client, consumerGroup="readers", topic="chats", maxMsgNum=32, invisibleTime=600000, pollTime=60000, bornTime=now_ms())
    return [record["body"] for record in frames.records(ask(MASTER, POP_LITE, fields, good=(0, NOT_FOUND, POLLING_TIMEOUT))[2])]


def chat(client):
    """The pauses let a name come back at any step of the freeing."""
    with ThreadPoolExecutor(1) as poller:
        for number in range(ROUNDS):
            name, body = f"{client}-{number % NAMES_EACH}", f"{client} {number}"
            subscribe(client, name)
            popped = poller.submit(pop, client)
            send(name, body)
            assert popped.result() == [body]
            ask(MASTER, DELETE_TOPIC, dict(topic=f"%LMQ%$chats${name}"))
            time.sleep(random.uniform(0, 0.05))


def freed(name):
    return sum(map(int, re.findall(r"freed (\d+) queues of lite topics", servers[name].log())))


def end_of(address, name):
    return int(ask(address, MAX_OFFSET, dict(topic=f"%LMQ%$chats${name}", queueId=0))[1]["offset"])


servers.start("names", "namesrv --data names")
start("master", 10911)
start("replica", 10921, brokerRole="SLAVE", brokerId=1)
crocket(f"admin updateTopic -b {MASTER} -t chats -r 1 -w 1 -a +message.type=LITE")
crocket(f"admin updateSubGroup -b {MASTER} -g readers --attributes +lite.bind.topic=chats")
with ThreadPoolExecutor(CLIENTS) as clients:
    list(clients.map(chat, [f"c{number}" for number in range(CLIENTS)]))
for broker in "master", "replica":
    until(lambda broker=broker: freed(broker) >= CLIENTS * NAMES_EACH, START_S, f"the {broker} frees the queues")

send("c0-0", "new")
until(lambda: end_of(REPLICA, "c0-0") == 1, START_S, "the replica has the new message")
servers["master"].crash()
start("master", 10911)
subscribe("late", "c0-1")
subscribe("late", "c0-0")
assert pop("late") == ["new"]
before = freed("master")
ask(MASTER, DELETE_TOPIC, dict(topic="chats"))
until(lambda: freed("master") >= before + 2, START_S, "the master frees queues after its restart")
