"""a flood fills the disk, and the oldest log files are deleted early"""

import time

from harness.protocols import FAILURES, patiently

from ..flood import DISK, FILE, FILES_PER_S, Pace, is_full_disk, log_start, put
from . import PEERS, SINGLE, Operation, runtime

REAL_FILE, REAL_DISK = 1 << 30, 24 << 30
REAL_FILES_PER_S = 1 / 8  # a flood that outruns the disk for long has to be refused, since the cleaner waits for syncs
UNPACED_PERCENT = 70  # so that retries and pops still wait when the disk is full
STALL_S = 90


class Row(Operation):
    topologies = (PEERS, SINGLE)
    seconds = 30
    is_random = False
    drops_consumed = True
    limit = "the flooding topic loses its oldest messages, and other large topics what all their groups have read"
    findings = ("discarded-forced", "disk-will-fill")

    def prepare(self, trial):
        self.file, self.disk = (REAL_FILE, REAL_DISK) if trial.options.real_size else (FILE, DISK)
        if trial.options.real_size:
            self.seconds = 420
        for machine in trial.servers():
            machine.settings.append(f"mappedFileSizeCommitLog={self.file}")
            (machine.disk.make_on_image if trial.options.real_size else machine.disk.make_in_memory)(f"{self.disk >> 20}m")

    def create(self, trial, topic):
        trial.cluster.admin("updateTopic", "-b", patiently(trial.remoting().masters)[trial.homes[0]], "-t", topic, "-r", "1", "-w", "1")

    def flood(self, trial, most, is_done=lambda: False):
        """Sends at most so many bytes. Returns the refusal of a full disk, or nothing."""
        client, body = trial.remoting(), bytes(min(self.file // 32, 1 << 20))
        pace = Pace(self.file, REAL_FILES_PER_S if trial.options.real_size else FILES_PER_S)
        limit = time.monotonic() + STALL_S
        while most > 0 and not is_done():
            if any(machine.disk.percent() > UNPACED_PERCENT for machine in trial.servers()):
                pace.wait(len(body))
            try:
                put(client, client.writer("flood"), "flood", body)
                most, limit = most - len(body), time.monotonic() + STALL_S
            except FAILURES as failure:
                if is_full_disk(failure):
                    return failure
                assert time.monotonic() < limit, f"the flood stalls: {failure}"
                time.sleep(0.1)
        return None

    def starts(self, trial):
        return [log_start(machine, trial.homes[0]) for machine in trial.servers()]

    def run(self, trial):
        due = time.monotonic() + self.seconds
        self.create(trial, "flood")
        self.overflow(trial)
        time.sleep(max(0, due - time.monotonic()))  # a fast disk is full long before the last timed messages come

    def overflow(self, trial):
        end = runtime(trial, "commitLogMaxOffset") + self.disk // 4  # with some of what is sent meanwhile
        refusal = self.flood(trial, 2 * self.disk, lambda: min(self.starts(trial)) > end)
        assert not refusal, f"a send is refused: {refusal}"
        assert min(self.starts(trial)) > end, "the files of the pending messages are still there"
