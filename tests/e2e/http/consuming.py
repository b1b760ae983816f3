"""Retries, dead letters and order. Each request goes to the next machine of the cluster, or to the proxy."""

import time
from concurrent.futures import ThreadPoolExecutor

from worlds import PATIENCE_S, expect, gather

from harness.machines import until
from harness.protocols import now_ms
from harness.protocols.http_api import Http, target

RETRIES = 2


class Consumer(Http):
    def __init__(self, world, name, kind="NORMAL", **more):
        super().__init__(lambda: [*world.machines, world.proxy])
        self.name = world.create(name, kind, **more)

    def poll(self, wait=1, **how):
        return self.take(self.name, self.name, wait=wait, **how)

    def next(self, **how):
        return gather(lambda: self.poll(**how), 1)[0]

    def done(self, message):
        self.acknowledge(self.name, self.name, message["handle"])

    def change(self, message, invisible_s, **how):
        return message | dict(handle=self.hide(self.name, self.name, message["handle"], invisible_s, **how))


def received_at_one_machine_and_acknowledged_at_another(world):
    topic, servers = world.create("anywhere"), [*world.machines, world.proxy]
    for first in servers:
        for second in (server for server in servers if server != first):
            world.client(second).post(topic, dict(body=f"{first} {second}"))
            (message,) = gather(lambda first=first: world.client(first).take(topic, topic, wait=5, invisible=5), 1)
            expect((message["body"], message["attempt"]), (f"{first} {second}", 1))
            world.client(second).acknowledge(topic, topic, message["handle"])
    expect(world.client().take(topic, topic, wait=10), [], "after the invisible time")


def a_waiting_receive_gets_a_message_of_any_broker_at_once(world):
    topic, longest = world.create("awaited", queues=1), 0
    with ThreadPoolExecutor(1) as thread:
        for server in world.machines[0], world.proxy:
            for number in range(6):  # sends take the brokers in turn
                waiting = thread.submit(world.client(server).take, topic, topic, wait=30, invisible=600)
                time.sleep(0.3)
                world.client().post(topic, dict(body=str(number)))
                sent = time.monotonic()
                expect([message["body"] for message in waiting.result()], [str(number)])
                longest = max(longest, time.monotonic() - sent)
    assert longest < 3, f"after {longest:.1f} s"
    return f"within {longest * 1000:.0f} ms"


def a_receive_that_was_given_up_takes_no_message(world):
    """Otherwise the message would be invisible, and lose an attempt."""
    topic = world.create("abandoned", queues=1)
    for server in world.machines[0], world.proxy:
        client = world.client(server)
        client.begin("POST", target(topic, "/receive", consumer=topic, wait=30, max=16, invisible=600))
        time.sleep(0.5)
        client.close()
        time.sleep(0.5)
        world.client().post(topic, [dict(body=str(number)) for number in range(6)])
        got = gather(lambda: world.client(world.machines[1]).take(topic, topic, wait=1, max=16, invisible=600), 6)
        expect([message["attempt"] for message in got], [1] * 6, server)


def a_message_comes_again_until_it_is_a_dead_letter(world):
    consumer = Consumer(world, "failing", group=("-r", str(RETRIES)))
    sent, visible_at = consumer.post(consumer.name, dict(body="poison", tag="a", properties={"b": "c"})), 0
    for attempt in range(1, RETRIES + 2):
        message = consumer.next(invisible=1)
        assert now_ms() >= visible_at, f"attempt {attempt} comes {visible_at - now_ms()} ms early"
        expect([message[name] for name in ("id", "attempt", "tag", "properties")], [sent["id"], attempt, "a", {"b": "c"}])
        visible_at = message["visibleAt"]
    until(lambda: expect(consumer.poll(), []) or world.stored("%DLQ%failing"), PATIENCE_S, "it is a dead letter")
    expect(consumer.poll(wait=3), [])
    expect(world.stored("%DLQ%failing"), ["poison"])


def a_consumer_extends_and_gives_back(world):
    consumer = Consumer(world, "extended")
    consumer.post(consumer.name, dict(body="slow"))
    first = consumer.next(invisible=3)
    extended = consumer.change(first, 600)
    expect(consumer.poll(wait=5), [], "beyond the first invisible time")
    expect(consumer.call("DELETE", target(consumer.name, consumer=consumer.name), dict(handles=[first["handle"]])).status, 410)
    consumer.change(extended, 0)
    second = consumer.next()
    consumer.change(second, 0, suspend=True)
    third = consumer.next(invisible=3)
    expect([second["attempt"], third["attempt"]], [2, 2])
    consumer.done(third)
    expect(consumer.poll(wait=5), [])


def an_ordered_message_holds_back_the_next_until_it_is_done(world):
    consumer = Consumer(world, "in-order", "FIFO", group=("-o", "true", "-r", str(RETRIES)))
    for body in "poison", "second", "third":
        consumer.post(consumer.name, dict(body=body, shardingKey="customer"))
    for attempt in range(1, RETRIES + 2):
        message = consumer.next()
        expect((message["body"], message["attempt"], message["shardingKey"]), ("poison", attempt, "customer"))
        expect(consumer.poll(), [])
        consumer.change(message, 0)
    for body in "second", "third":
        message = consumer.next()
        expect((message["body"], message["attempt"]), (body, 1))
        consumer.done(message)
    expect(world.stored("%DLQ%in-order"), ["poison"])


def a_sharding_key_has_one_order_at_all_machines(world):
    consumer, keys = Consumer(world, "sharded", "FIFO"), [f"customer {number}" for number in range(8)]
    for first in range(0, 20, 4):
        consumer.post(consumer.name, [dict(body=str(first + number), shardingKey=key) for number in range(4) for key in keys])

    def receive():
        messages = consumer.poll(order=True, max=5)
        for message in messages:
            consumer.done(message)
        return messages

    got = gather(receive, 20 * len(keys))
    for key in keys:
        expect([int(message["body"]) for message in got if message["shardingKey"] == key], list(range(20)), key)


CHECKS = (
    received_at_one_machine_and_acknowledged_at_another,
    a_waiting_receive_gets_a_message_of_any_broker_at_once,
    a_receive_that_was_given_up_takes_no_message,
    a_message_comes_again_until_it_is_a_dead_letter,
    a_consumer_extends_and_gives_back,
    an_ordered_message_holds_back_the_next_until_it_is_done,
    a_sharding_key_has_one_order_at_all_machines,
)
