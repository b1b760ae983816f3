"""one topic fills the small disks of three machines, only that topic is refused, and no message is lost

Each case has a cluster of its own, with default settings apart from the sizes of files. With --older those with the previous release are among them.
"""

import argparse
import contextlib
import glob
import itertools
import os
import re
import shutil
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness.cluster import MACHINES, START_S, Cluster, Machine, Setup, until
from harness.isolation import Aborted, isolated
from harness.protocols import FAILURES, Refused, patiently
from harness.protocols.remoting import Broker, Remoting

from ..flood import BEHIND_FILES_PER_S, DISK, FILE, FILES_PER_S, Pace, is_full_disk, is_refusal_of, log_files, log_start, put, stored
from ..operations import SMALL_FILES
from . import chosen_of, conclude, report

GROUPS = ("broker-a", "broker-b", "broker-c")
PORTS = (10911, 10921, 10931)
SETTINGS = (*SMALL_FILES, f"mappedFileSizeCommitLog={FILE}", "slowMasterStepsAside=false")  # other tests share the processors
BODY = FILE // 128
NEARLY_FULL_PERCENT = 80
LOWEST_PERCENT = 75  # 85, less a file of each broker and a margin
WAIT_S, WAIT_LEVEL = 540, 13  # longer than a flood, and a step of the clock that brokers accept
WAITING_FILES_PER_S = 0.5  # storing messages anew takes seconds, however small the files are
# Three brokers store about 0.75 files a second anew. Traffic of a quarter of that is refused for a time (decision 33).
BEHIND_WAITING_FILES_PER_S = 0.075
COMPARE_S = 15  # for a replica to fetch retained messages from a new master
FLOOD = "clicks"  # its group has stopped
BUSY = "views"  # its group keeps up
READ_EVERY = 24  # messages


class Run:
    """A cluster, and what it has acknowledged. Each topic has one queue in each replica group."""

    def __init__(self, options: argparse.Namespace, name: str, folder: str) -> None:
        self.options, self.name = options, name
        self.cluster = Cluster(options.crocket, options.clock, folder, Setup(SETTINGS))
        self.machines = list(self.cluster.machines.values())
        self.client, self.pace, self.numbers = Remoting(self.cluster.name_servers), Pace(), itertools.count()
        self.masters: dict[str, Broker] = {}
        self.sent: dict[tuple[str, str], list[str]] = defaultdict(list)  # by topic and replica group
        self.properties: dict[str, dict[str, int]] = defaultdict(dict)  # by topic
        self.read: dict[str, set[str]] = {BUSY: set()}  # by the topics whose groups keep up
        self.refusals: list[str] = []  # of the flood
        self.seconds: list[float] = []  # of each send, with its retries
        self.failures: Counter[str] = Counter()
        self.usage: dict[int, list[float]] = defaultdict(list)  # of each disk, since it was nearly full
        self.wrong: list[str] = []

    def say(self, text: str) -> None:
        print(f"      {self.name}: {text}", flush=True)

    def expect(self, is_right: object, otherwise: str) -> None:
        if not is_right:
            self.wrong.append(otherwise)

    def start(self, *topics: str, large: Iterable[int] = ()) -> None:
        """topics: each with its options. large: machines whose disks do not fill."""
        for machine in self.machines:
            size = DISK * (3 if machine.number in large else 1)
            if self.options.ext4:
                machine.disk.make_on_image(f"{size * 7 // 6 >> 20}m")  # with its journal, inodes and reserve
            else:
                machine.disk.make_in_memory(f"{size >> 20}m")
            machine.start()
        self.await_replicas()
        for topic in (BUSY, *topics):
            self.cluster.tool("create", "topic", *topic.split(), "--queues", "1")

    def await_replicas(self) -> None:
        until(self.cluster.is_whole, START_S, "all replicas are in sync")

    def master(self, group: str) -> Broker:
        if group not in self.masters:
            self.masters = {name: Broker(name, address, 1, True) for name, address in self.client.masters().items()}
        if group not in self.masters:
            raise Refused(f"{group} has no master")
        return self.masters[group]

    def make_master(self, machine: Machine, group: str) -> Broker:
        def is_master() -> bool:
            listed = self.cluster.tool("admin", "clusterList", check=False).stdout
            ids = re.findall(rf"^DefaultCluster +{group} +(\d+) +{machine.address}:", listed, re.M)
            if ids and "0" not in ids:
                self.cluster.tool("admin", "switchMaster", "-b", group, "-i", ids[0], check=False)
            self.masters = {}
            return "0" in ids and patiently(lambda: self.master(group)).address.startswith(f"{machine.address}:")

        until(is_master, START_S, f"machine {machine.number} becomes the master of {group}", every=0.1)
        return self.masters[group]

    def restart_all(self, crocket: str) -> None:
        for machine in self.machines:
            machine.crocket = crocket
            machine.restart()
            self.make_master(machine, GROUPS[machine.number - 1])
            self.await_replicas()

    # ---- producers and consumers ----

    def send(self, topic: str, group: str) -> None:
        """Only a message of the flood is given up, when that topic is refused."""

        def attempt() -> None:
            number = next(self.numbers)
            body = f"<message {number}>"
            try:
                put(self.client, self.master(group), topic, body.encode().ljust(BODY), UNIQ_KEY=f"{number:032}", **self.properties[topic])
            except FAILURES as failure:
                if topic == FLOOD and is_refusal_of(FLOOD, failure):
                    self.refusals.append(str(failure))
                    return
                self.masters = {}
                self.failures["full" if is_full_disk(failure) or is_refusal_of(topic, failure) else "other"] += 1
                raise
            self.sent[topic, group].append(body)

        began = time.monotonic()
        patiently(attempt, START_S)
        self.seconds.append(time.monotonic() - began)

    def write(self, size: float, **shares: int) -> None:
        """Offers so many bytes, evenly to all replica groups. shares: the messages of each topic in a round."""
        turns = [(topic, group) for topic, share in shares.items() for _ in range(share) for group in GROUPS]
        for _ in range(-int(-size // (BODY * len(turns)))):
            for number, (topic, group) in enumerate(turns):
                self.pace.wait(BODY)
                self.send(topic, group)
                if number % READ_EVERY == 0:
                    self.keep_up(self.read.keys() & shares)
            for machine in self.machines:
                if (percent := machine.disk.percent()) > NEARLY_FULL_PERCENT or self.usage[machine.number]:
                    self.usage[machine.number].append(percent)

    def keep_up(self, topics: Iterable[str]) -> None:
        for topic in topics:
            with contextlib.suppress(*FAILURES):
                while [self.read[topic].add(message.body.rstrip()) for message in self.client.consume(topic, f"g-{topic}")]:
                    pass

    def take(self, topic: str, take: Callable[[], Iterable], taken: Iterable[str] = ()) -> None:
        """Repeats the call of a consumer until it has got all messages of the topic."""
        missing = {body for group in GROUPS for body in self.sent[topic, group]} - set(taken)
        end = time.monotonic() + (START_S / 4 if self.wrong else START_S)
        while missing and time.monotonic() < end:
            with contextlib.suppress(*FAILURES):
                for message in take():
                    missing.discard(message.body.rstrip())
            time.sleep(0.1 if missing else 0)
        self.expect(not missing, f"a consumer of {topic} does not get {len(missing)} messages")

    def stop_group(self, topic: str) -> None:
        """Leaves a group that has read the first messages, and reads no more."""
        self.write(1, **{topic: 1})
        self.take(topic, lambda: self.client.consume(topic, f"g-{topic}"))
        for group in GROUPS:
            self.sent[topic, group].clear()

    def make_dead_letters(self, topic: str) -> str:
        self.write(1, **{topic: 4})
        self.take(topic, lambda: self.client.fail(topic, "failing", dead=True))
        for group in GROUPS:
            self.sent["%DLQ%failing", group] = self.sent.pop((topic, group))
        return "%DLQ%failing"

    # ---- checks ----

    def check_queue(self, broker: Broker, topic: str, may_lose: bool) -> int:
        """Returns how many messages are left."""
        sent, found = self.sent[topic, broker.name], set(stored(self.client, broker, topic))
        lost, where = [body for body in sent if body not in found], f"{topic} of {broker.name} at {broker.address}"
        assert sent, f"nothing was sent to {topic}"
        self.expect(lost == sent[: len(lost)], f"{where} has lost messages behind one that it keeps")
        self.expect(len(lost) < len(sent) if may_lose else not lost, f"{where} has lost {len(lost)} of {len(sent)} messages")
        return len(sent) - len(lost)

    def check_files(self, machine: Machine, group: str, topics: Iterable[str]) -> None:
        """A master reads from its replicas what it has deleted, so only its files show that it has a copy."""
        missing, end = {body.encode() for topic in topics for body in self.sent[topic, group]}, time.monotonic() + START_S
        while missing and time.monotonic() < end and not self.wrong:
            for path in (*log_files(machine, group), *glob.glob(f"{machine.data}/{group}/retained/**", recursive=True)):
                with contextlib.suppress(FileNotFoundError, IsADirectoryError):
                    missing -= set(re.findall(rb"<message \d+>", Path(path).read_bytes()))
            time.sleep(2 if missing else 0)
        self.expect(self.wrong or not missing, f"{group} of machine {machine.number} has no copy of {len(missing)} messages")

    def check(self, *whole: str, at: Iterable[int] = MACHINES, losing: Iterable[str] = (BUSY,)) -> Counter[str]:
        """As the master, each of these machines has the topics whole, and the newest messages of the losing ones. Returns what is left."""
        for topic, read in self.read.items():
            self.take(topic, lambda topic=topic, read=read: (read.add(one.body.rstrip()) or one for one in self.client.consume(topic, f"g-{topic}")), read)
        left: Counter[str] = Counter()
        for number, group in itertools.product(at, GROUPS):
            broker = self.make_master(self.cluster[number], group)
            left.update({topic: self.check_queue(broker, topic, topic not in whole) for topic in (*whole, *losing)})
            self.check_files(self.cluster[number], group, whole)
        return left

    def check_refusals(self, *words: str) -> None:
        """The flood has been refused, in the end with these words."""
        last = self.refusals[-1] if self.refusals else "nothing"
        self.expect(self.refusals and all(word in last for word in words), f"the flood is refused with {last}")

    def await_flood(self, is_refused: bool) -> None:
        def has_turned(group: str) -> bool:
            before = len(self.refusals)
            self.send(FLOOD, group)
            return (len(self.refusals) > before) == is_refused

        for group in GROUPS:
            until(lambda group=group: has_turned(group), START_S, f"{group} {'refuses' if is_refused else 'accepts'} the flood", every=0.5)

    def check_disks(self, *full: int, restarted: int = 0) -> None:
        """These machines, or all, have deleted files of each broker, in time and no more than needed."""
        for machine in [self.cluster[number] for number in full or MACHINES]:
            counts = [len(log_files(machine, group)) for group in GROUPS]
            self.expect(all(log_start(machine, group) for group in GROUPS), f"a broker of machine {machine.number} has deleted no file")
            # A backlog frees nothing until it is copied, and then all files behind it go at once.
            self.expect(self.refusals or max(counts) - min(counts) <= 3, f"with equal traffic the brokers of machine {machine.number} keep {counts} files")
            # A master with a full disk steps aside, which can hide the refusal from producers.
            # A replica that catches up writes many times faster than the flood, and has no producers.
            has_refused = "refusing messages" in Path(machine.log).read_text() and machine.number != restarted
            self.expect(not has_refused, f"machine {machine.number} has refused messages")
        usage = list(itertools.chain(*self.usage.values()))
        low, high, times = min(usage, default=0), max(usage, default=0), sorted(self.seconds)
        self.expect(low >= LOWEST_PERCENT, f"a disk was emptied to {low:.0f} %")
        self.expect(not self.failures["full"], f"{self.failures['full']} sends of healthy topics were refused")
        p50, p99 = (times[len(times) * percent // 100] * 1000 for percent in (50, 99))
        self.say(f"{len(times)} sends, p50 {p50:.1f} ms, p99 {p99:.1f} ms, longest {times[-1]:.2f} s, {self.failures.total()} retries, {len(self.refusals)} refusals of the flood; disks at {low:.0f} to {high:.0f} %")


def twice_over(run: Run) -> None:
    """The flood is read. The unread messages take 23 % of a disk: five whole files without a group, and half of the other traffic."""
    run.start("archive", "orders", "audit", "payments")
    for _ in range(6 * FILE // BODY):  # the first file also has other records
        run.send("archive", GROUPS[0])
    run.write(1, archive=1)
    run.stop_group("orders")
    run.read["payments"] = set()
    for step in range(40):
        if step == 25:
            run.cluster[1].kill()
        if step == 27:
            run.cluster[1].start()
        run.write(2 * DISK / 0.9 / 40, views=36, orders=1, audit=1, payments=2)
    run.await_replicas()
    run.check_disks(restarted=1)
    run.check("archive", "orders", "audit", losing=(BUSY, "payments"))


def write_behind(run: Run, *full: int, files_per_s: float = BEHIND_FILES_PER_S) -> None:
    """The healthy topic goes on until these machines, or all, have had to delete files with the backlog."""
    machines = [run.cluster[number] for number in full or MACHINES]
    for _ in range(DISK // FILE):
        is_near = max(machine.disk.percent() for machine in machines) >= LOWEST_PERCENT
        run.pace = Pace(files_per_s=files_per_s if is_near else BEHIND_FILES_PER_S)
        run.write(FILE, views=8)
        if all(log_start(machine, group) >= DISK // 10 for machine in machines for group in GROUPS):
            break
    run.write(FILE, views=8)


def flood_unread(run: Run, *full: int) -> None:
    """The flood is refused at about 60 % of a disk."""
    run.stop_group("orders")
    run.stop_group(FLOOD)
    run.write(0.8 * DISK, clicks=38, orders=1, audit=1)
    run.check_refusals(f"crocket delete group g-{FLOOD} --topic {FLOOD}")
    write_behind(run, *full)


def flood_read(run: Run, **more: int) -> None:
    """Most of the traffic is read, so nothing is refused."""
    run.stop_group("orders")
    run.stop_group(FLOOD)
    run.write(1.1 * DISK, views=16, clicks=2, orders=1, audit=1, **more)
    run.expect(not run.refusals, f"a small backlog is refused: {run.refusals[:1]}")


def read_flood(run: Run) -> None:
    """Its group gets every message that was acknowledged, and then sends resume."""
    run.take(FLOOD, lambda: run.client.consume(FLOOD, f"g-{FLOOD}"))
    run.await_flood(is_refused=False)


def failover(run: Run) -> None:
    run.start(FLOOD, "orders", "audit")
    flood_unread(run)
    run.check_disks()
    run.await_replicas()
    run.cluster[1].kill()
    run.await_flood(is_refused=True)
    run.take("orders", lambda: run.client.consume("orders", "g-orders"))
    run.check("audit", FLOOD, at=(2, 3))
    read_flood(run)


def full_replica(run: Run) -> None:
    """Only machine 3 has a small disk, and it has no master. The masters refuse the flood for it, so that it stays in sync."""
    run.start(FLOOD, "orders", "audit", large=(1, 2))
    run.make_master(run.cluster[1], GROUPS[2])
    flood_unread(run, 3)
    run.check_disks(3)
    run.expect(run.cluster.is_whole(), "a replica is not in sync")
    run.check("orders", "audit", FLOOD, at=(3,))
    time.sleep(COMPARE_S)
    run.check("orders", "audit", FLOOD, at=(1, 2))
    read_flood(run)


def master_reads_replicas(run: Run) -> None:
    """Only machine 1 fills. Its master serves the read messages that it has deleted from the replicas, and reports no loss."""
    run.start(FLOOD, "orders", "audit", large=(2, 3))
    flood_read(run)
    run.check_disks(1)
    run.take(BUSY, lambda: run.client.consume(BUSY, "replays"))
    run.expect("forced" not in run.cluster.tool("admin", "listDiscards", "-c", "DefaultCluster", "-t", BUSY).stdout, "a loss is reported")


def machine_away(run: Run) -> None:
    """A machine with a full disk misses more than it has room for, and then more than the logs of the others still have."""
    run.start(FLOOD, "orders", "audit")
    flood_read(run)
    for missed in (0.3, 0.9):
        run.await_replicas()
        run.cluster[3].kill()
        run.write(missed * DISK, views=58, orders=1, audit=1)
        run.cluster[3].start()
        run.write(0.1 * DISK, views=58, orders=1, audit=1)
        run.check("orders", "audit", FLOOD, at=(3,))
    del run.usage[3]  # it has begun again
    run.check_disks(1, 2)


def new_replicas(run: Run) -> None:
    """All machines get an empty disk in turn."""
    run.start(FLOOD, "orders", "audit")
    flood_unread(run)
    run.check_disks()
    for machine in run.machines:
        run.await_replicas()
        former = {replica for replica in run.cluster.in_sync() if replica[2] == machine.address}
        machine.lose_data()
        until(lambda former=former: (now := run.cluster.in_sync()) and not now & former, START_S, "its former brokers leave the in-sync sets")
        run.check("orders", "audit", FLOOD, at=(machine.number,))
    read_flood(run)


def long_retention(run: Run, has_expired: bool) -> None:
    """The flood has a retention of its own. So has a large topic that is read, which is in the log, or already in `retained`.
    That topic may be refused too (decision 33), so it gets no messages during the flood."""
    run.start(f"{FLOOD} --retention 7d", "ledger --retention 30d", "orders", "jobs")
    dead_letters = run.make_dead_letters("jobs")
    run.read["ledger"] = set()
    run.write(0.18 * DISK, ledger=8)
    if has_expired:
        expire_logs(run)
    run.stop_group("orders")
    run.write(0.35 * DISK, clicks=60, orders=1)
    # The flood is refused with 5 % of the disk as room, and the count is up to two seconds old.
    run.pace = Pace(files_per_s=FILES_PER_S / 4)
    run.write(0.2 * DISK, clicks=60, orders=1)
    run.check_refusals(f"crocket set topic {FLOOD} --retention")
    write_behind(run)
    run.check_disks()
    run.check("ledger", "orders", FLOOD, dead_letters)


def expire_logs(run: Run) -> None:
    old = [path for machine in run.machines for group in GROUPS for path in log_files(machine, group)[:-2]]
    for path in old:
        os.utime(path, (0, time.time() - 4 * 86400))
    until(lambda: clean_now(run) or not any(map(os.path.exists, old)), START_S, "the logs expire", every=1)


def clean_now(run: Run) -> None:
    for machine, port in itertools.product(run.machines, PORTS):
        machine.admin("deleteExpiredCommitLog", "-b", f"{machine.address}:{port}")


def weeks_later(run: Run) -> None:
    """The disks are nearly empty. After 20 days only the messages that were read have expired, and no dead letter."""
    run.start("orders", "audit", "jobs")
    dead_letters = run.make_dead_letters("jobs")
    run.stop_group("orders")
    run.write(10 * FILE, views=30, orders=1, audit=1)
    run.keep_up([BUSY])
    run.cluster.pass_time(20 * 86400)

    def has_expired() -> bool:
        for machine, port in itertools.product(run.machines, PORTS):
            machine.admin("resumeRetention", "-b", f"{machine.address}:{port}")
        clean_now(run)
        return all(log_start(machine, group) >= 2 * FILE for machine in run.machines for group in GROUPS)

    until(has_expired, START_S, "the logs expire", every=1)
    left = run.check("orders", "audit", dead_letters, at=(2,))
    run.expect(left[BUSY] < len(run.read[BUSY]) / 2, f"{left[BUSY]} of {len(run.read[BUSY])} read messages have not expired")
    run.take("orders", lambda: run.client.consume("orders", "g-orders"))


def move_timer_wheels(run: Run) -> None:
    """No key makes them smaller, and they would take half of the disk."""
    for machine in run.machines:
        wheels = [Path(machine.data, group, "timerwheel") for group in GROUPS]
        until(lambda wheels=wheels: all(map(Path.exists, wheels)), START_S, "each broker has its timer wheel")
        machine.end()
        for group, wheel in zip(GROUPS, wheels, strict=True):
            wheel.symlink_to(shutil.move(wheel, f"{machine.folder}/{group}.timerwheel"))
        machine.start()
        run.make_master(machine, GROUPS[machine.number - 1])
        run.await_replicas()


def waiting(run: Run, **delay: int) -> None:
    """Other topics have timed and delayed messages, retries and pops that wait longer than the flood lasts. It is read, or has a delay."""
    client = run.client
    run.start(FLOOD, "timed", "delayed", "retried", "popped")
    run.properties.update(clicks=delay, timed=dict(TIMER_DELAY_SEC=WAIT_S), delayed=dict(DELAY=WAIT_LEVEL))
    run.write(1, timed=4, delayed=4, retried=4, popped=4)
    move_timer_wheels(run)
    run.take("popped", lambda: client.receive("popped", "g-popped", WAIT_S))
    run.take("retried", lambda: (client.send_back(one, "g-retried", WAIT_LEVEL) or one for one in client.consume("retried", "g-retried")))
    if delay:
        run.pace = Pace(files_per_s=WAITING_FILES_PER_S)
        run.write(0.5 * DISK, clicks=60, timed=1, delayed=1)
        run.check_refusals("wait for a delay")
        write_behind(run, files_per_s=BEHIND_WAITING_FILES_PER_S)
    else:
        run.write(0.6 * DISK, views=60, timed=1, delayed=1)
        run.pace = Pace(files_per_s=WAITING_FILES_PER_S)
        run.write(1.1 * DISK, views=60, timed=1, delayed=1)  # what is stored anew reaches the oldest file again
    run.check_disks()
    run.await_replicas()
    run.cluster[1].kill()
    run.cluster.pass_time(WAIT_S)
    run.take(FLOOD, lambda: client.consume(FLOOD, f"g-{FLOOD}"))
    run.take("timed", lambda: client.consume("timed", "g-timed"))
    run.take("delayed", lambda: client.consume("delayed", "g-delayed"))
    run.take("retried", lambda: client.retries("retried", "g-retried"))
    run.take("popped", lambda: client.receive("popped", "g-popped", WAIT_S, ahead_s=WAIT_S))


def full_master(run: Run) -> None:
    """Delayed messages flood the disk of machine 1, which has all masters. They are refused although the replicas have room."""
    run.start(FLOOD, large=(2, 3))
    run.properties.update(clicks=dict(DELAY=WAIT_LEVEL))
    for group in GROUPS:
        run.make_master(run.cluster[1], group)
    run.write(0.9 * DISK, clicks=1)
    run.check_refusals("wait for a delay")
    run.expect(not run.failures["full"], f"{run.failures['full']} sends were refused for a full disk")
    written = sum(len(log_files(run.cluster[2], group)) for group in GROUPS) * FILE
    run.expect(written < 1.2 * DISK, f"the messages were stored anew, so a large disk has {written / DISK:.1f} times a small one")
    run.cluster.pass_time(WAIT_S)
    run.take(FLOOD, lambda: run.client.consume(FLOOD, "g-clicks"))


def other_files(run: Run) -> None:
    """Another program fills all disks. All sends are refused until it leaves a little room, large topics until it is gone. Nothing is lost."""
    run.start("orders", "audit", "ledger --retention 30d", "jobs", "quiet")
    dead_letters = run.make_dead_letters("jobs")
    run.stop_group("orders")
    run.write(0.15 * DISK, orders=1, audit=1, ledger=1)

    def fill(percent: int) -> None:
        for machine in run.machines:
            with open(f"{machine.data}/other-program.log", "wb") as other:
                os.posix_fallocate(other.fileno(), 0, int(DISK * (percent - machine.disk.percent()) / 100))

    def is_refused() -> bool:
        try:
            put(run.client, run.master(GROUPS[0]), "quiet", b"probe")
        except FAILURES as failure:
            run.masters = {}
            return is_full_disk(failure)
        return False

    fill(93)
    for _ in range(50):
        until(is_refused, 2 * START_S, "a send is refused")
        time.sleep(0.1)
    fill(87)
    run.write(1, quiet=1)
    run.check("orders", "audit", "ledger", dead_letters, losing=())
    for machine in run.machines:
        os.remove(f"{machine.data}/other-program.log")
    run.write(1, orders=1, audit=1, ledger=1)


def popped_flood(run: Run) -> None:
    """The flood is popped and never acknowledged. So are a few messages of another topic, which have to come again."""
    client = run.client
    run.start(FLOOD, "popped", "audit")
    run.write(1, popped=4)
    run.take("popped", lambda: client.receive("popped", "g-popped", WAIT_S))
    for _ in range(70):
        run.write(0.012 * DISK, clicks=25, audit=1)
        while patiently(lambda: list(client.receive(FLOOD, "stuck", 7200))):
            pass
    run.check_refusals()
    write_behind(run)
    run.check_disks()
    run.check("audit", FLOOD, at=(2,))
    run.cluster.pass_time(WAIT_S)
    run.take("popped", lambda: client.receive("popped", "g-popped", WAIT_S, ahead_s=WAIT_S))


def mixed(run: Run) -> None:
    """Machine 3 has the previous release. Its retained parts may lack some messages, and must not replace those of the others."""
    run.cluster[3].crocket = run.options.older
    run.start(FLOOD, "orders", "audit", "ledger --retention 30d")
    flood_read(run, ledger=1)
    until(lambda: all(log_start(run.cluster[3], group) for group in GROUPS) or run.write(FILE, views=8), 3 * START_S, "all delete files")
    run.check("ledger", at=(3,), losing=())
    time.sleep(COMPARE_S)
    run.check("ledger", "orders", "audit", FLOOD, at=(1, 2))


def way_back(run: Run) -> None:
    """The previous release keeps what it would have kept itself. The output says what becomes of the other copies."""
    run.start(FLOOD, "orders", "audit", "jobs", "ledger --retention 30d")
    dead_letters = run.make_dead_letters("jobs")
    flood_read(run, ledger=1)
    run.check("orders", "audit", at=(1,))
    sent = sum(len(run.sent["audit", group]) for group in GROUPS)
    for release, crocket in (("the previous release", run.options.older), ("this release again", run.options.crocket)):
        run.restart_all(crocket)
        clean_now(run)
        time.sleep(COMPARE_S)
        left = run.check("ledger", dead_letters, at=(1,), losing=("orders", "audit", FLOOD))
        run.say(f"with {release} a quiet topic has {left['audit']} of its {sent} unread messages")
        run.write(1, ledger=1)


CASES: dict[str, Callable[[Run], None]] = {
    "twice-over": twice_over,
    "failover": failover,
    "full-replica": full_replica,
    "master-reads-replicas": master_reads_replicas,
    "machine-away": machine_away,
    "new-replicas": new_replicas,
    "long-retention": lambda run: long_retention(run, has_expired=False),
    "long-retained": lambda run: long_retention(run, has_expired=True),
    "weeks-later": weeks_later,
    "waiting": waiting,
    "timed-flood": lambda run: waiting(run, TIMER_DELAY_SEC=WAIT_S),
    "delayed-flood": lambda run: waiting(run, DELAY=WAIT_LEVEL),
    "full-master": full_master,
    "other-files": other_files,
    "popped-flood": popped_flood,
    "mixed": mixed,
    "way-back": way_back,
}
NEED_OLDER = {"mixed", "way-back"}


def run_inside(options: argparse.Namespace, name: str, folder: str) -> list[str]:
    one = Run(options, name, folder)
    try:
        CASES[name](one)
    except (*FAILURES, AssertionError, RuntimeError) as failure:
        one.wrong.append(f"it broke off: {failure!r}")
    for machine in one.machines:
        machine.check()
        files = machine.run("du", "-ak", machine.data, check=False).stdout  # the disks end with the namespaces
        Path(machine.folder, "files").write_text(files)
    return one.wrong


def try_case(options: argparse.Namespace, name: str) -> list[str]:
    folder = os.path.join(options.data, name)
    shutil.rmtree(folder, ignore_errors=True)
    try:
        wrong = isolated(run_inside, options, name, folder)
    except Aborted as failure:
        wrong = [str(failure)]
    if not wrong:
        shutil.rmtree(folder, ignore_errors=True)
    report(name, wrong)
    return wrong


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--at-once", type=int, default=2, help="so many clusters run at the same time")
    parser.add_argument("--ext4", action="store_true", help="the disks are on loop devices, not in memory")
    parser.add_argument("cases", nargs="*", metavar="CASE", help=", ".join(CASES))


def run(options: argparse.Namespace) -> int:
    possible = [name for name in CASES if options.older or name not in NEED_OLDER]
    cases = chosen_of(options.cases, possible)
    if unknown := set(cases) - set(possible):
        raise SystemExit(f"floods: there is no case {', '.join(sorted(unknown))}, or it needs --older; there are {', '.join(possible)}")
    with ThreadPoolExecutor(options.at_once) as pool:
        return conclude(list(pool.map(lambda name: try_case(options, name), cases)))
