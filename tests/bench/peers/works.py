"""What is measured, and for how long."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum

Arguments = Mapping[str, object]
Figures = dict[str, float]

STORED_BYTES = 1200  # of a message of 1 KiB, in any of the logs
MEASURED_BYTES = 2_500_000_000  # on all replicas together: a measurement ends early when it has written so much
WARM_BYTES = 600_000_000
BODY_BYTES = 1024
BACKLOG_MESSAGES = {1: 1_200_000, 3: 800_000}  # by replicas


class Stage(Enum):
    """All runs of one stage come before the next. The last two share one backlog, which the last takes out of memory."""

    SENDING = "sending"
    MEMORY = "from memory"
    DISK = "from disk"


@dataclass(frozen=True)
class Work:
    name: str
    title: str
    arguments: Arguments = field(default_factory=dict)  # of ../client/rate.c and its likes
    generator: tuple[str, ...] = ()  # the same for crocket bench
    lingers: tuple[int, ...] = (0, 5)  # values of linger.ms that Kafka is measured with
    decisive: str = "rate"  # the figure that tells the better of them
    synchronous_flush: bool = False
    stage: Stage = Stage.SENDING
    groups: int = 1

    @property
    def reads(self) -> bool:
        return self.stage is not Stage.SENDING


IN_FLIGHT = {"kind": "async", "under": 128}

START = Work("start", "start")
IDLE = Work("idle", "idle")
# With linger.ms=5 one sender cannot exceed 200 messages/s.
ONE = Work("one", "one sender", {"kind": "sync", "under": 1}, ("produce",), lingers=(0,))
MANY = Work("many", "128 in flight", IN_FLIGHT, ("produce", "--connections", "4", "--inflight", "32"))
REQUESTS = Work("requests", "128 unbatched", IN_FLIGHT)
BATCH = Work(
    "batch", "batches of 32", {"kind": "async", "under": 1024, "batch": 32}, ("produce", "--connections", "4", "--inflight", "8", "--batch", "32")
)
E2E = Work("e2e", "end to end", {"kind": "e2e", "rate": 5000}, ("e2e", "--rate", "5000"), decisive="p99")
SYNC = Work("sync", "synchronous flush", IN_FLIGHT, synchronous_flush=True)
# As many in flight as the client allows by default, so a batch never waits for linger.ms.
STREAM = Work("stream", "sending", {"kind": "async"}, lingers=(5,))

FILL = Work("fill", "writing the backlog", BATCH.arguments, BATCH.generator, lingers=(5,))
BACKLOG = Work("backlog", "backlog", {"kind": "receive"}, ("consume", "--connections", "4"), stage=Stage.MEMORY)
LOOP = Work("loop", "loop", {"kind": "loop"}, stage=Stage.MEMORY)
HANDLER = Work("handler", "handler", {"kind": "handler"}, stage=Stage.MEMORY)
GROUPS = Work("groups", "4 groups", BACKLOG.arguments, stage=Stage.MEMORY, groups=4)
POP = Work("pop", "pop and acknowledge", {"kind": "pop"}, stage=Stage.MEMORY)
DISK = Work("disk", "backlog from disk", BACKLOG.arguments, stage=Stage.DISK)

WORKS = {work.name: work for work in (START, IDLE, ONE, MANY, REQUESTS, BATCH, E2E, SYNC, STREAM, BACKLOG, LOOP, HANDLER, GROUPS, POP, DISK)}


def limits(work: Work, seconds: float, replicas: int, backlog: int) -> Arguments:
    """Returns when a client begins to measure, and when it ends."""
    patience = min(seconds / 4, 1)
    if work is FILL:
        return {"warm": 1, "count": backlog, "seconds": 170}
    if work.reads:
        messages = backlog * work.groups
        return {"groups": work.groups, "warm": messages // 10, "patience": patience, "count": messages * 7 // 10, "seconds": seconds}
    each = STORED_BYTES * replicas
    return {"warm": WARM_BYTES // each, "patience": patience, "count": MEASURED_BYTES // each, "seconds": seconds}
