"""The backlog of a few topics among many, from the disk. Reads are counted, not timed, so it needs no warm-up and no repeats."""

import random
import time
from collections.abc import Iterable
from dataclasses import dataclass

import cloud
import host
import page_cache
from clients import Client
from systems import Crocket, Remoting, System
from works import TOPIC_SHARES, Arguments, Figures, Work

# A request for each message, as from many producers: a batch would put the messages of one topic side by side in a shared log.
ONE_BY_ONE = {"autoBatch": "false", "backPressureForAsyncSendNum": 128, "sendMsgTimeout": 30000}
# Crocket takes the newest 256 MiB of its log to be in memory.
NEWER = {"topic": "newer", "count": 290, "size": 1_000_000, "compressMsgBodyOverHowmuch": 2_000_000, "backPressureForAsyncSendNum": 4}
COPYING_SECONDS = 20  # earlyCopyDelaySeconds, and the time for the early copies of this backlog
PIECE_SECONDS = 5  # Crocket keeps the copies that it has read in its own memory for less than this


def topics(size: int, numbers: Iterable[int]) -> list[str]:
    return [f"of{size}-{number}" for number in numbers]


@dataclass
class Backlog:
    system: System
    client: Client
    disk: cloud.Disk

    @property
    def rounds(self) -> int:
        """In each, every topic gets its share. Together they have a quarter of the messages of other backlogs."""
        return max(1, self.system.setup.backlog // 4 // sum(TOPIC_SHARES))

    def call(self, kind: str, arguments: Arguments) -> None:
        self.client.call({**self.system.address(), "kind": kind, **arguments})

    def write(self, sizes: Iterable[int]) -> None:
        order = [number for number, share in enumerate(TOPIC_SHARES) for _ in range(share)]
        random.Random(1).shuffle(order)
        self.system.prepare()
        self.system.create("newer")  # also waits until the broker is in the routes
        settings: Arguments = {}
        if isinstance(self.system, Remoting):
            settings = ONE_BY_ONE
            for name in ("waitTimeMillsInSendQueue", "osPageCacheBusyTimeOutMills"):  # a cold JVM would refuse sends
                self.system.configure(name, 10000)
        for size in sizes:
            for topic in topics(size, range(len(TOPIC_SHARES))):
                self.system.create(topic)
            self.call("write", {**settings, "topic": ",".join(topics(size, order)), "size": size, "count": self.rounds * len(order)})
        if isinstance(self.system, Remoting):
            self.call("write", {**settings, **NEWER})

    def read(self, work: Work) -> Figures:
        count = self.rounds * sum(TOPIC_SHARES[number] for number in work.topics)
        settings = self.system.setup.client_settings if isinstance(self.system, Crocket) else {}
        self.disk.reads()
        self.system.evict()
        before = self.disk.reads()
        self.call("read", {**settings, "topic": ",".join(topics(work.size, work.topics)), "count": count})
        reads, size = ((after - first) / count for after, first in zip(self.disk.reads(), before, strict=False))
        if size < work.size:
            raise host.Failure(f"only {size:.0f} bytes of each message came from the disk")
        return {"rate": cloud.allowed_rate(reads, size), "reads": reads, "bytes": size}

    def measure(self, work: Work) -> Figures:
        """Crocket checks its queues during the first read after a start. The worse of that read and the next counts.

        A start also deletes the early copies. They are made from memory, which has each message while a backlog grows.
        """
        if not isinstance(self.system, Crocket):
            return self.read(work)
        self.system.restart()
        copied = time.monotonic() + COPYING_SECONDS
        while time.monotonic() < copied:  # a virtual machine may reclaim idle pages at any moment, although memory is free
            for folder in self.system.message_folders():
                page_cache.load(folder)
            time.sleep(0.2)
        first = self.read(work)
        time.sleep(PIECE_SECONDS)
        second = self.read(work)
        return {**min(first, second, key=lambda figures: figures["rate"]), "first": first["rate"], "second": second["rate"]}
