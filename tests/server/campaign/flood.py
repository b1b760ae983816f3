"""What the operations and the scenario with floods share. A small log file stands for one of 1 GiB, in space and in time."""

import glob
import os
import time

from harness.cluster import Machine
from harness.protocols import frames, now_ms, patiently
from harness.protocols.remoting import NOT_FOUND, OFFSET_MOVED, PULL, RETRY_AT_ONCE, SEND, Broker, Remoting

FILE = 4 << 20
DISK = 50 * FILE  # the chart's default volume
FILES_PER_S = 2  # more than a real disk writes
BEHIND_FILES_PER_S = 0.25  # of a topic behind a backlog, which has to be copied before anything is freed
MAX_OFFSET = 30


class Pace:
    """Limits the rate of a producer. It does not catch up after a pause."""

    def __init__(self, file_size: int = FILE, files_per_s: float = FILES_PER_S) -> None:
        self.bytes_per_s, self.next = files_per_s * file_size, 0.0

    def wait(self, size: int) -> None:
        now = time.monotonic()
        time.sleep(max(0, self.next - now))
        self.next = max(self.next, now) + size / self.bytes_per_s


def log_files(machine: Machine, group: str) -> list[str]:
    return sorted(glob.glob(f"{machine.data}/{group}/commitlog/0*") or glob.glob(f"{machine.data}/commitlog/0*"))


def log_start(machine: Machine, group: str) -> int:
    return int(os.path.basename(log_files(machine, group)[0]))


def is_full_disk(failure: Exception) -> bool:
    return "the disk is full" in str(failure)


def is_refusal_of(topic: str, failure: Exception) -> bool:
    return f"topic {topic} is refused" in str(failure)


def put(client: Remoting, broker: Broker, topic: str, body: bytes, **properties: object) -> None:
    fields = dict(a=topic, b=topic, c="TBW102", d=1, e=0, f=0, g=now_ms(), h=0, j=0, i=frames.properties_text(properties))
    client.at(broker, SEND, fields, body)


def stored(client: Remoting, broker: Broker, topic: str) -> list[str]:
    """Returns the bodies in the first queue, without their padding. Like a consumer it waits after an error, and skips what it is told to."""
    queue = dict(topic=topic, queueId=0)
    how = dict(queue, consumerGroup="TOOLS_CONSUMER", maxMsgNums=32, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subVersion=0, subscription="*")
    end = int(patiently(lambda: client.at(broker, MAX_OFFSET, queue))[1]["offset"])
    bodies, offset, limit = [], 0, time.monotonic() + 120
    while offset < end:
        assert time.monotonic() < limit, f"a reader of {topic} at {broker.address} stays at {offset} of {end}"
        how["queueOffset"] = offset
        _, fields, data = patiently(lambda: client.at(broker, PULL, how, good=(0, NOT_FOUND, RETRY_AT_ONCE, OFFSET_MOVED)))
        bodies += [record["body"].rstrip() for record in frames.records(data)]
        offset = int(fields["nextBeginOffset"])
        time.sleep(0 if data else 0.05)
    return bodies
