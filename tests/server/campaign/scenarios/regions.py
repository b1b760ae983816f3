"""two regions of three machines, 40 ms apart with 0.1 % loss, and a mirror between them

Under load one fault follows another, on either side, on the line and on the mirror; topics and brokers change, and topics change their home. The audit
must never pass for a copy that differs from the ledger. In the end both regions must have every acknowledged message, in the same order, and the
consumers must have got them.
"""

import argparse
import contextlib
import itertools
import json
import os
import random
import shutil
import signal
import subprocess
import threading
import time
from collections.abc import Callable
from typing import Any

from harness.cluster import GROUPS, Cluster, Machine, Setup, address, until
from harness.far_line import FarLine
from harness.isolation import isolated
from harness.machines import run as run_command
from harness.protocols import FAILURES, now_ms
from harness.protocols.remoting import SEND, Remoting

from ..changing_topics import CHANGES, ChangingTopics

SPARES = {"east": 7, "west": 8}  # machines with one more broker, which starts later
SIDES = {"east": (1, 2, 3), "west": (4, 5, 6)}
ONE_WAY_MS, LOSS_PERCENT = 20, 0.1
LONGEST_S = 12  # of a fault
BACK_S = 120  # until all is well after it
SENT_AT_ONCE, SEND_PAUSE_S = 50, 0.2
QUEUES = "22"  # on each of the three brokers
DISK = "1500m"
WARMUP_S, MEASURED_S = 2, 20  # of --speed


def name_servers(side: str) -> str:
    return ";".join(f"{address(machine)}:9876" for machine in SIDES[side])


def processor_seconds(pid: int) -> float:
    with open(f"/proc/{pid}/stat", encoding="ascii") as file:
        return sum(int(word) for word in file.read().rsplit(")", 1)[1].split()[11:13]) / os.sysconf("SC_CLK_TCK")


class Regions:
    """Both clusters, the line between them, and the mirror. Clients and the mirror are in the east."""

    def __init__(self, options: argparse.Namespace) -> None:
        roles = {
            machine: f"server --peers {name_servers(side).replace(';', ',')} --set brokerNamePrefix={side}-"
            for side, machines in SIDES.items()
            for machine in machines
        }
        spare = "broker --set autoCreateTopicEnable=false"  # or it would get "orders" while the other brokers are down
        roles |= {machine: f"{spare} -n {name_servers(side)} --set brokerName={side}-broker-d" for side, machine in SPARES.items()}
        settings = ("mappedFileSizeCommitLog=33554432", "cleanFileForciblyEnable=false", "slowMasterStepsAside=false")
        self.cluster = Cluster(options.crocket, options.clock, options.data, Setup(settings, roles=roles))
        self.home = "east"
        pairs = ",".join(f"east-broker-{letter}=west-broker-{letter}" for letter in "abcd")
        self.mirroring = ("mirror", "--from", name_servers("east"), "--to", name_servers("west"), "--topics", "orders,changing-*", "--brokers", pairs)
        self.line = FarLine(options.built, [self.cluster[number] for number in (*SIDES["west"], SPARES["west"])], ONE_WAY_MS, loss_percent=LOSS_PERCENT)
        for machine in (self.cluster[number] for numbers in SIDES.values() for number in numbers):
            if not options.speed:
                machine.disk.make_in_memory(DISK)
            machine.start()
        until(self.are_whole, BACK_S, "the clusters start")
        self.cluster.admin("updateTopic", "-n", name_servers("east"), "-c", "DefaultCluster", "-t", "orders", "-r", QUEUES, "-w", QUEUES)
        self.mirror = self.start_mirror()

    def start_mirror(self) -> subprocess.Popen[bytes]:
        with open(os.path.join(self.cluster.folder, "mirror.log"), "ab") as log:
            return self.cluster.spawn(*self.mirroring, "--standby", stdout=log, stderr=log)

    def is_whole(self, side: str) -> bool:
        asked = (("admin", "getSyncStateSet", "-a", f"{address(machine)}:9878", "-c", "DefaultCluster", "-n", name_servers(side))
                 for machine in SIDES[side])
        return any(self.cluster.tool(*one, check=False).stdout.count("\nInSync") == GROUPS * len(SIDES[side]) for one in asked)

    def are_whole(self) -> bool:
        return all(self.is_whole(side) for side in SIDES)

    def audit(self) -> Any:
        """What --status says; nothing if it takes too long."""
        try:
            return self.cluster.json(*self.mirroring, "--status")
        except subprocess.TimeoutExpired:
            return {}

    def lag(self) -> tuple[int, float] | None:
        """Messages and seconds that the standby lacks; None: it cannot be told."""
        topics = [topic for topic in self.audit().get("topics", ()) if topic["topic"] == "orders"]
        return (topics[0]["messagesBehind"], topics[0]["secondsBehind"]) if topics and not topics[0]["trouble"] else None

    def reported_lag(self) -> float:
        """Seconds by which the west is behind, as the mirror has last told it. Asked there, because the line is busy."""
        top = ("top", "--json", "-n", name_servers("west"))
        copies = json.loads(self.cluster[SIDES["west"][0]].run(self.cluster.crocket, *top).stdout)["mirrored"]
        return float(copies[0]["secondsBehind"])

    def is_mirrored(self) -> bool:
        lag = self.lag()
        return lag is not None and lag[1] < LONGEST_S / 4

    def other(self) -> str:
        return next(side for side in SIDES if side != self.home)

    def switch(self) -> str:
        to = self.other()
        done = run_command(self.cluster.crocket, "mirror", "switch", "--to", name_servers(to), "--topics", "orders", seconds=BACK_S)
        self.home = to
        return next(line for line in done.stdout.splitlines() if " is the primary region of " in line).rsplit(", ", 1)[-1]

    def read_home(self) -> list[str]:
        """All messages, each as its place and id, without the name of the region."""
        tail = ("tail", "orders", "-n", name_servers(self.home), "--from-beginning", "--end", "--format", "%b %q %o %i\\n")
        return sorted(line.removeprefix(self.home) for line in run_command(self.cluster.crocket, *tail, seconds=900).stdout.splitlines())


class Sender(threading.Thread):
    """Sends through the name servers of both regions, and keeps the ids that were acknowledged."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(daemon=True)
        self.cluster = cluster
        self.acknowledged: set[str] = set()
        self.ends = threading.Event()

    def run(self) -> None:
        while not self.ends.wait(SEND_PAUSE_S):
            done = run_command(self.cluster.crocket, "send", "orders", check=False, seconds=600, input="order\n" * SENT_AT_ONCE, env=self.cluster.environment)
            self.acknowledged.update(line.split()[0] for line in done.stdout.splitlines() if "SEND_OK" in line)


class SlowProducer(threading.Thread):
    """Sends to all queues in turn, and never asks for the route again."""

    def __init__(self, side: str) -> None:
        super().__init__(daemon=True)
        self.client = Remoting(name_servers(side))
        self.queues = [(broker, number) for number in range(int(QUEUES)) for broker in self.client.brokers("orders")]
        self.longest_s, self.ends = 0.0, threading.Event()
        self.failures: list[Exception] = []

    def run(self) -> None:
        for broker, number in itertools.cycle(self.queues):
            fields = dict(a="slow", b="orders", c="TBW102", d=1, e=number, f=0, g=now_ms(), h=0, j=0, m=False, n=broker.name)
            began = time.monotonic()
            try:
                self.client.at(broker, SEND, fields, b"order")
            except FAILURES as failure:
                self.failures.append(failure)
            self.longest_s = max(self.longest_s, time.monotonic() - began)
            if self.ends.wait(0.002):
                return


class Receiver(threading.Thread):
    """Consumes as a group through the name servers of both regions, and keeps the ids."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(daemon=True)
        self.cluster = cluster
        self.received: set[str] = set()

    def run(self) -> None:
        while True:
            consumer = self.cluster.spawn("consume", "orders", "-g", "shop", "--json", stdout=subprocess.PIPE)
            for line in consumer.stdout or ():
                self.received.add(json.loads(line)["msgId"])
            consumer.wait()
            time.sleep(1)


class Faults:
    """Each lasts for a random time, and is mended."""

    def __init__(self, regions: Regions, seed: int) -> None:
        self.regions = regions
        self.random = random.Random(seed)
        self.side = "east"

    def wait(self) -> None:
        time.sleep(self.random.uniform(0, LONGEST_S))

    def machine(self) -> Machine:
        return self.regions.cluster[self.random.choice(SIDES[self.side])]

    def for_a_while(self, begin: Callable[[], object], end: Callable[[], object]) -> None:
        begin()
        self.wait()
        end()

    def kill(self) -> None:
        machine = self.machine()
        self.for_a_while(machine.kill, machine.start)

    def kill_all(self) -> None:
        machines = [self.regions.cluster[number] for number in SIDES[self.side]]
        for machine in machines:
            machine.kill()
        self.wait()
        for machine in machines:
            machine.start()

    def restart(self) -> None:
        self.machine().restart()

    def freeze(self) -> None:
        machine = self.machine()
        self.for_a_while(machine.hang, machine.wake)

    def unplug(self) -> None:
        machine = self.machine()
        self.for_a_while(machine.unplug, machine.plug_in)

    def full_disk(self) -> None:
        disk = self.machine().disk
        self.for_a_while(disk.fill, disk.free)

    def change_master(self) -> None:
        self.regions.cluster.tool("admin", "switchMaster", "-n", name_servers(self.side), "-b", f"{self.side}-broker-{self.random.choice('abc')}")

    def cut_line(self) -> None:
        self.for_a_while(self.regions.line.cut, self.regions.line.join)

    def kill_mirror(self) -> None:
        self.regions.mirror.kill()
        self.regions.mirror.wait()
        self.wait()
        self.regions.mirror = self.regions.start_mirror()

    def freeze_mirror(self) -> None:
        """Another one takes its place meanwhile, and both run for a while."""
        frozen = self.regions.mirror
        frozen.send_signal(signal.SIGSTOP)
        self.regions.mirror = self.regions.start_mirror()
        self.wait()
        self.for_a_while(lambda: frozen.send_signal(signal.SIGCONT), frozen.kill)
        frozen.wait()

    def switch(self) -> str:
        producer = SlowProducer(self.regions.home)
        producer.start()
        said = self.regions.switch()
        producer.ends.set()
        producer.join()
        assert not producer.failures, f"{len(producer.failures)} sends have failed in a planned switch: {producer.failures[0]}"
        return f"{said}; the longest send took {producer.longest_s:.2f} s"

    def kill_switch(self) -> str:
        """The command is killed at some point, and given again."""
        command = self.regions.cluster.spawn("mirror", "switch", "--to", name_servers(self.regions.other()), "--topics", "orders")
        self.wait()
        command.kill()
        command.wait()
        return self.regions.switch()


FAULTS = ("kill", "kill_all", "restart", "freeze", "unplug", "full_disk", "change_master", "cut_line", "kill_mirror", "freeze_mirror", "switch",
          "kill_switch", *CHANGES)


def keep(folder: str, name: str, messages: list[str]) -> None:
    """Writes what a region has beside the logs, because its disks end with the run."""
    with open(os.path.join(folder, f"{name}.txt"), "w", encoding="ascii") as file:
        file.writelines(f"{line}\n" for line in messages)
    print(f"the {name} has {len(messages)} messages, {len(messages) - len({line.split()[-1] for line in messages})} of them repeats: {file.name}")


def campaign(regions: Regions, options: argparse.Namespace) -> int:
    faults, sender, receiver = Faults(regions, options.seed), Sender(regions.cluster), Receiver(regions.cluster)
    sides = {side: (name_servers(side), regions.cluster[SPARES[side]]) for side in SIDES}
    topics = ChangingTopics(regions.cluster, sides, regions.audit, faults.random)
    end, count = time.monotonic() + options.minutes * 60, 0
    names = options.fault or FAULTS
    left: list[str] = []
    print(f"seed {options.seed}", flush=True)
    receiver.start()
    until(lambda: "shop" in regions.cluster.tool("groups", check=False).stdout, BACK_S, "the consumer begins")
    sender.start()
    until(regions.is_mirrored, BACK_S, "the mirror begins")
    while time.monotonic() < end:
        left = left or faults.random.sample(names, len(names))  # each comes once before one comes again
        name, faults.side = left.pop(), faults.random.choice(list(SIDES))
        count += 1
        print(f"{time.strftime('%T')} {count}: {name}, {faults.side}; the home is {regions.home}: ", end="", flush=True)
        topics.use()
        said = topics.change(name, faults.side) if name in CHANGES else getattr(faults, name)()
        topics.compare()
        began = time.monotonic()
        until(lambda: regions.are_whole() and regions.is_mirrored(), BACK_S, "the copy is complete again")
        topics.settle()
        print(f"{said + ', ' if said else ''}complete after {time.monotonic() - began:.0f} s", flush=True)
    sender.ends.set()
    sender.join()
    until(lambda: regions.lag() == (0, 0), BACK_S, "the mirror copies the rest")
    with contextlib.suppress(TimeoutError):
        until(lambda: sender.acknowledged <= receiver.received, BACK_S, "the consumer gets the rest")
    unconsumed = sender.acknowledged - receiver.received
    print(topics.finish())
    home = regions.read_home()
    regions.switch()
    copy = regions.read_home()
    missing = sender.acknowledged - {line.split()[-1] for line in copy}
    print(f"{count} faults, {len(sender.acknowledged)} messages acknowledged, {len(missing)} of them missing in the copy, {len(unconsumed)} not consumed")
    keep(options.data, "home", home)
    keep(options.data, "copy", copy)
    print("the copy has the same, in the same places" if home == copy else f"FAILED: {sorted(set(home) ^ set(copy))[:10]} differ")
    return int(bool(missing or unconsumed) or home != copy or not sender.acknowledged)


def bench(regions: Regions, *options: str) -> subprocess.Popen[bytes]:
    return regions.cluster.spawn("bench", *options, "-n", name_servers("east"), "-t", "orders", "--connections", "3", "--json", stdout=subprocess.PIPE)


def produce(regions: Regions, rate: int, batch: int) -> subprocess.Popen[bytes]:
    times = ("--warmup", str(WARMUP_S), "--duration", str(MEASURED_S))
    return bench(regions, "produce", "--rate", str(rate), "--batch", str(batch), "--inflight", "256", *times)


def finish(load: subprocess.Popen[bytes]) -> tuple[str, float]:
    """What it printed, and its processor seconds."""
    assert load.stdout
    printed = load.stdout.read().decode().strip()
    usage = os.wait4(load.pid, 0)[2]
    return printed, usage.ru_utime + usage.ru_stime


def speed(regions: Regions, rate: int, batch: int) -> int:
    """Sends to the east with and without the mirror, and reads the messages once."""
    count = rate * (WARMUP_S + MEASURED_S)
    until(regions.is_mirrored, BACK_S, "the mirror begins")
    load, used, lags = produce(regions, rate, batch), processor_seconds(regions.mirror.pid), []
    while load.poll() is None:
        time.sleep(1)
        lags.append(regions.reported_lag())
    print(f"with the mirror: {load.communicate()[0].decode().strip()}\nlag: {', '.join(f'{lag:.1f}' for lag in lags)} s", flush=True)
    until(lambda: regions.lag() == (0, 0), 10 * BACK_S, "the mirror copies the rest")
    used = processor_seconds(regions.mirror.pid) - used
    regions.mirror.kill()
    alone, sending = finish(produce(regions, rate, batch))
    consuming = finish(bench(regions, "consume", "--count", str(count)))[1]
    print(f"without it: {alone}")
    print(f"processor seconds per million: mirror {used / count * 1e6:.1f}, sending {sending / count * 1e6:.1f}, consuming {consuming / count * 1e6:.1f}")
    return 0


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--minutes", type=float, default=10)
    parser.add_argument("--seed", type=int, default=int(time.time()))
    parser.add_argument("--fault", action="append", choices=FAULTS)
    parser.add_argument("--speed", type=int, help="instead of faults: so many messages/s of 1 KiB")
    parser.add_argument("--batch", type=int, default=1, help="with --speed: messages per send")


def run_inside(options: argparse.Namespace) -> int:
    regions = Regions(options)
    return speed(regions, options.speed, options.batch) if options.speed else campaign(regions, options)


def run(options: argparse.Namespace) -> int:
    shutil.rmtree(options.data, ignore_errors=True)
    return isolated(run_inside, options)
