"""Lists of machines for the tests of shards, and an application that counts its messages. Machine N is hosts[N] and servers[N]."""

import os
import re
import subprocess
import threading
import time
from pathlib import Path

from harness.machines import Host, address, make_bridge, until
from harness.protocols.remoting import Remoting
from harness.servers import CROCKET, START_S, crocket, output, printed, servers
from harness.users import USERS, environment

SMALL = dict(mappedFileSizeCommitLog=1 << 20, maxHashSlotNum=1000, maxIndexNum=20000, mappedFileSizeConsumeQueue=60000, eventLoops=1)
STEADY = dict(slowMasterStepsAside=False, controllerHeartBeatTimeoutMills=5000)  # many servers share the processors
FIRST = (1, 2, 3)
hosts = {}


def list_of(numbers, between=","):
    return between.join(f"{address(number)}:9876" for number in numbers)


def begin(count):
    """Commands go to the first machines from now on, as their super user."""
    make_bridge()
    hosts.update({number: Host(number) for number in range(1, count + 1)})
    os.environ.update(environment("admin", list_of(FIRST, ";")))


def start(number, peers, shard="", program=CROCKET, join=FIRST, **keys):
    options = f"--shard {shard} --join {list_of(join)}" if shard else ""
    unsigned = {name: value for name, value in os.environ.items() if not name.startswith("ROCKETMQ_")}
    command = f"server --peers {list_of(peers)} {options} --data data{number}"
    return servers.spawn(number, command, program, hosts[number].inside, unsigned, **(SMALL | STEADY | USERS | keys))


def await_in_sync(peers, shard="", tls=""):
    def count(group):
        return output(f"admin getSyncStateSet -a {address(peers[0])}:9878 -b {group} {tls}").count("\nInSync")

    for letter in "abc":
        group = f"{shard}{'-' * bool(shard)}broker-{letter}"
        until(lambda group=group: count(group) == len(peers), START_S, f"{group} is in sync")


def start_all(peers, shard="", **more):
    for number in peers:
        start(number, peers, shard, **more)
    for number in peers:
        servers[number].wait_until_joined()


def stop_all(peers):
    for number in peers:
        servers[number].crash()


def masters():
    return set(Remoting(list_of(FIRST, ";")).masters())


def shards_of(topic, tls=""):
    """Returns the shards that take new messages of the topic."""
    rows = printed(f"admin scale {topic} {tls}")["brokers"]
    return {row["broker"].rpartition("-broker-")[0] or "first" for row in rows if row["queues"]}


class Application:
    """Sends a number to each topic five times a second, and consumes the topics in the group shop."""

    def __init__(self, topics, tls=""):
        self.topics, self.count, self.ends = topics, 0, threading.Event()
        self.user, self.tls = environment("shop", os.environ["NAMESRV_ADDR"]), tls
        self.producers = [self.spawn(f"send {topic} {options}", f"{topic}.sent") for topic, options in topics.items()]
        self.consumers = [self.spawn(f"consume {topic} -g shop-{topic}", f"{topic}.got") for topic in topics]
        self.thread = threading.Thread(target=self.send, daemon=True)
        self.thread.start()

    def spawn(self, command, name):
        with open(name, "w") as out, open(f"{name}.log", "w") as log:
            return subprocess.Popen([CROCKET, *f"{command} {self.tls}".split()], stdin=subprocess.PIPE, stdout=out, stderr=log, env=self.user, bufsize=0)

    def send(self):
        while not self.ends.wait(0.2):
            for producer in self.producers:
                producer.stdin.write(b"number-%d\n" % self.count)
            self.count += 1

    def got(self, topic):
        return [int(number) for number in re.findall(r"number-(\d+)", Path(f"{topic}.got").read_text())]

    def await_stored_on(self, topic, shard):
        def is_stored():
            return any(row["stored"] for row in printed(f"admin scale {topic} {self.tls}")["brokers"] if row["broker"].startswith(shard))

        until(is_stored, START_S, f"{shard} gets messages of {topic}", 1)

    def finish(self):
        """No send has failed, and each message has come. Returns those of each topic in the order of their first delivery."""
        self.ends.set()
        self.thread.join()
        for topic, producer in zip(self.topics, self.producers, strict=True):
            producer.stdin.close()
            assert producer.wait() == 0, Path(f"{topic}.sent.log").read_text()[-2000:]
            until(lambda topic=topic: len(set(self.got(topic))) == self.count, START_S, f"all messages of {topic} come")
        for consumer in self.consumers:
            consumer.terminate()
            consumer.wait()
        return {topic: list(dict.fromkeys(self.got(topic))) for topic in self.topics}


def create_shop(*topics, tls=""):
    crocket(f"create user shop --secret shop-has-a-long-one --group shop-* {' '.join(f'--topic {topic}' for topic in topics)} {tls}")


def in_background(command):
    name = f"command-{time.monotonic_ns()}"
    return servers.spawn(name, command)


def await_saying(command, words):
    until(lambda: words in command.log() or command.poll() is not None, START_S, f'the command says "{words}"')
    assert words in command.log(), command.log()
