"""an unread flood fills the disk and is refused; another topic goes on, so that the oldest log files are deleted early"""

import itertools
import time
from collections import defaultdict

from harness.cluster import until
from harness.protocols import FAILURES, patiently

from ..flood import BEHIND_FILES_PER_S, DISK, FILE, FILES_PER_S, Pace, is_full_disk, is_refusal_of, log_start, put
from . import PEERS, SINGLE, Operation, runtime

REAL_FILE, REAL_DISK = 1 << 30, 24 << 30
REAL_FILES_PER_S = 1 / 8  # a flood that outruns the disk for long has to be refused, since the cleaner waits for syncs
UNPACED_PERCENT = 55  # so that retries and pops still wait when the disk is full
STALL_S = 90


class Row(Operation):
    topologies = (PEERS, SINGLE)
    seconds = 45
    is_random = False
    drops_consumed = True
    findings = ("disk-will-fill",)

    def prepare(self, trial):
        self.file, self.disk = (REAL_FILE, REAL_DISK) if trial.options.real_size else (FILE, DISK)
        self.unread, self.numbers = defaultdict(set), itertools.count()  # the acknowledged messages of each topic
        if trial.options.real_size:
            self.seconds = 420
        for machine in trial.servers():
            machine.settings.append(f"mappedFileSizeCommitLog={self.file}")
            (machine.disk.make_on_image if trial.options.real_size else machine.disk.make_in_memory)(f"{self.disk >> 20}m")

    def create(self, trial, topic):
        trial.cluster.admin("updateTopic", "-b", patiently(trial.remoting().masters)[trial.homes[0]], "-t", topic, "-r", "1", "-w", "1")

    def flood(self, trial, most, topic="flood", speed=1):
        """Sends at most so many bytes. Returns a refusal for lack of room, or nothing."""
        client, size = trial.remoting(), min(self.file // 32, 1 << 20)
        pace = Pace(self.file, speed * (REAL_FILES_PER_S if trial.options.real_size else FILES_PER_S))
        limit = time.monotonic() + STALL_S
        while most > 0:
            if any(machine.disk.percent() > UNPACED_PERCENT for machine in trial.servers()):
                pace.wait(size)
            try:
                body = str(next(self.numbers))
                put(client, client.writer(topic), topic, body.encode().ljust(size))
                self.unread[topic].add(body)
                most, limit = most - size, time.monotonic() + STALL_S
            except FAILURES as failure:
                if is_full_disk(failure) or is_refusal_of(topic, failure):
                    return failure
                assert time.monotonic() < limit, f"the flood stalls: {failure}"
                time.sleep(0.1)
        return None

    def read(self, trial, topic):
        """The group of a topic gets all messages that were acknowledged."""
        client, unread, limit = trial.remoting(), self.unread[topic], time.monotonic() + STALL_S
        while unread:
            assert time.monotonic() < limit, f"{len(unread)} messages of {topic} are missing"
            before = len(unread)
            patiently(lambda: [unread.discard(message.body.rstrip()) for message in client.consume(topic, f"g-{topic}")])
            if len(unread) < before:
                limit = time.monotonic() + STALL_S

    def fill(self, trial):
        """The group of the flood stops after the first message."""
        assert not self.flood(trial, 1)
        self.read(trial, "flood")
        refusal = self.flood(trial, self.disk)
        assert refusal and is_refusal_of("flood", refusal), f"the flood is refused with {refusal}"

    def starts(self, trial):
        return [log_start(machine, trial.homes[0]) for machine in trial.servers()]

    def run(self, trial):
        due = time.monotonic() + self.seconds
        self.create(trial, "flood")
        self.overflow(trial)
        time.sleep(max(0, due - time.monotonic()))  # a fast disk is full long before the last timed messages come

    def overflow(self, trial):
        end = runtime(trial, "commitLogMaxOffset") + self.disk // 4  # with some of what is sent meanwhile
        self.create(trial, "healthy")
        self.fill(trial)
        for _ in range(4 * self.disk // self.file):
            refusal = self.flood(trial, self.file // 4, "healthy", BEHIND_FILES_PER_S / FILES_PER_S)
            assert not refusal, f"a healthy topic is refused: {refusal}"
            self.read(trial, "healthy")
            if min(self.starts(trial)) > end:
                break
        assert min(self.starts(trial)) > end, "the files of the pending messages are still there"
        self.read(trial, "flood")
        until(lambda: not self.flood(trial, 1), 60, "sends resume")
