"""Planned changes of master, under clients that keep to one address and repeat no request."""

import threading
import time
from concurrent.futures import ThreadPoolExecutor

from applications import Sdk
from worlds import PATIENCE_S, expect

from harness.machines import until

GROUPS = ("broker-a", "broker-b", "broker-c")
ROUNDS, PAUSE_S = 2, 0.02


class Flow:
    """A producer at one server, and a consumer at another."""

    def __init__(self, world, number, ordered):
        servers = [*world.machines, world.proxy]
        self.topic = world.create(f"flow-{number}-{ordered}", "FIFO" if ordered else "NORMAL")
        self.producer, self.consumer = world.client(servers[number]), world.client(servers[(number + 1) % len(servers)])
        self.ordered, self.sent, self.got, self.has_ended, self.longest = ordered, 0, [], False, 0

    def send(self, number):
        self.producer.post(self.topic, dict(body=str(number), **({"shardingKey": str(number % 5)} if self.ordered else {})))

    def receive(self):
        messages = self.consumer.take(self.topic, self.topic, max=4, wait=2, order=self.ordered, invisible=600)
        if messages:
            self.consumer.acknowledge(self.topic, self.topic, *(message["handle"] for message in messages))
        return messages

    def produce(self, stop):
        try:
            while not stop.wait(PAUSE_S):
                began = time.monotonic()
                self.send(self.sent)
                self.sent, self.longest = self.sent + 1, max(self.longest, time.monotonic() - began)
        finally:
            self.has_ended = time.monotonic()

    def consume(self):
        while not self.has_ended or len(set(self.got)) < self.sent and time.monotonic() < self.has_ended + PATIENCE_S:
            self.got += [int(message["body"]) for message in self.receive()]

    def check(self):
        expect(sorted(self.got), list(range(self.sent)), f"{self.topic}: each once")
        for key in range(5) if self.ordered else ():
            expect([number for number in self.got if number % 5 == key], list(range(key, self.sent, 5)), self.topic)


class NodeFlow(Flow):
    """This SDK gives a send or an acknowledgement only 3 s. Its application takes one command at a time, so the consumer uses Python's."""

    def __init__(self, world):
        self.topic = world.create("flow-sdks")
        self.producer, self.consumer = (Sdk(world.application(name), f"http://{world.machines[0]}", self.topic) for name in ("node", "python"))
        self.ordered, self.sent, self.got, self.has_ended, self.longest = False, 0, [], False, 0

    def send(self, number):
        self.producer.send(str(number))

    def receive(self):
        messages = self.consumer.receive(wait=2)
        if messages:
            expect(self.consumer.acknowledge(*(message["handle"] for message in messages)), {})
        return messages


def no_request_fails_during_switch_master(world):
    flows = [Flow(world, number, ordered) for number in range(len(world.machines) + 1) for ordered in (False, True)] + [NodeFlow(world)]
    stop = threading.Event()
    with ThreadPoolExecutor(2 * len(flows)) as threads:
        runs = [run for flow in flows for run in (threads.submit(flow.produce, stop), threads.submit(flow.consume))]
        try:
            until(lambda: all(flow.got for flow in flows) or any(run.done() for run in runs), PATIENCE_S, "messages flow")
            for group in GROUPS * ROUNDS:
                until(world.cluster.is_whole, PATIENCE_S, "all replicas are in sync")
                former = world.cluster.master(group)
                world.cluster.admin("switchMaster", "-b", group)
                time.sleep(2)
                assert world.cluster.master(group) is not former, f"{group} has the same master"
        finally:
            stop.set()
    expect([repr(run.exception()) for run in runs if run.exception()], [])
    for flow in flows:
        flow.check()
    longest = max(flow.longest for flow in flows)
    return f"{len(GROUPS) * ROUNDS} changes, {sum(flow.sent for flow in flows)} messages, the longest send {longest * 1000:.0f} ms"


CHECKS = (no_request_fails_during_switch_master,)
