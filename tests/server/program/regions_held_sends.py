"""Producers that never ask for routes again send to the first region while a topic moves to the other one and back: no send fails,
all messages arrive in order, and transactions end where their half messages are."""

import json
import time
from concurrent.futures import ThreadPoolExecutor

from harness.machines import until
from harness.protocols.grpc import Grpc
from harness.protocols.remoting import Remoting
from harness.regions import await_copied, east, mirror, west
from harness.servers import crocket

TOPIC = "orders"
for one in east, west:
    one.start(enableTopicMessageTypeCheck="false", transactionTimeOut=600000)
east.topic(TOPIC)
mirror()
await_copied()
first_broker = Remoting(str(east)).writer(TOPIC)
sent = {}
stops = False


def with_old_route(protocol):
    client = protocol(str(east))
    getattr(client, "routes", client).writer = lambda topic: first_broker
    return client


def produce(protocol):
    client, name = with_old_route(protocol), protocol.__name__
    sent[name] = 0
    while not stops:
        client.send(TOPIC, f"{name} {sent[name]}", order=name)
        sent[name] += 1
        time.sleep(0.002)


def switch(to):
    until(lambda: crocket(f"mirror switch --to {to}", check=False).returncode == 0, 90, f"the topic moves to {to}")


def let_them_send(producers):
    before = dict(sent)
    until(lambda: any(p.done() for p in producers) or all(sent.get(name, 0) > before.get(name, 0) + 50 for name in sent), 60, "they send")


def stored(region):
    lines = crocket(f"tail -n {region} {TOPIC} --from-beginning --end --json").stdout.splitlines()
    return sorted((m["queueId"], m["queueOffset"], m["body"]) for m in map(json.loads, lines))


def commit_through_the_former_home(protocol):
    client, body = with_old_route(protocol), f"committed by {protocol.__name__}"
    client.end_transaction(client.send(TOPIC, body, half=True), True)
    until(lambda: body in [m[2] for m in stored(west)], 30, f"the message {body} is in the new home")


with ThreadPoolExecutor() as pool:
    producers = [pool.submit(produce, protocol) for protocol in (Remoting, Grpc)]
    try:
        let_them_send(producers)
        switch(west)
        let_them_send(producers)
        for protocol in Remoting, Grpc:
            commit_through_the_former_home(protocol)
        switch(east)
        let_them_send(producers)
    finally:
        stops = True
    for producer in producers:
        producer.result()

messages = stored(east)
for name, count in sent.items():
    own = [(queue, int(body.split()[1])) for queue, _, body in messages if body.startswith(f"{name} ")]
    assert len({queue for queue, _ in own}) == 1, f"the messages of {name} have changed their queue"
    assert [number for _, number in own] == list(range(count)), f"{name} has sent {count} messages; {len(own)} are stored, or not in order"
