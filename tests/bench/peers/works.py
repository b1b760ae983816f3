"""What is measured, and for how long."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum

Arguments = Mapping[str, object]
Figures = dict[str, float]

HEAD_BYTES = 176  # roughly what a log adds to a body
MEASURED_BYTES = 2_500_000_000  # on all replicas together: a measurement ends early when it has written so much
WARM_BYTES = 600_000_000
BODY_BYTES = 1024
BACKLOG_MESSAGES = {1: 1_200_000, 3: 800_000}  # by replicas
BACKLOG_SECONDS = 3  # a backlog is read again until so much is measured
TOPIC_SHARES = (100, 10, *(44, 45) * 10)  # of 1,000 messages of an interleaved backlog


class Stage(Enum):
    """All runs of one stage come before the next. MEMORY and DISK share one backlog."""

    SENDING = "sending"
    MEMORY = "from memory"
    DISK = "from disk"
    INTERLEAVED = "interleaved"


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
    round_trip_ms: float = 0
    topics: tuple[int, ...] = ()  # which of TOPIC_SHARES are read
    events: str = ""  # which of events.KINDS are the bodies

    @property
    def size(self) -> int:
        return int(str(self.arguments.get("size", BODY_BYTES)))

    @property
    def reads(self) -> bool:
        return self.stage is not Stage.SENDING


IN_FLIGHT = {"kind": "async", "under": 128}
UNLIMITED = {"kind": "async", "under": 0}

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
FAR = Work("far", "128 in flight, 2 ms", IN_FLIGHT, round_trip_ms=2)
# As many in flight as the client allows by default, so a batch never waits for linger.ms.
STREAM = Work("stream", "sending with futures", {"kind": "async"}, lingers=(5,))
PRODUCE = Work("produce", "sending", {"kind": "produce"}, lingers=(5,))
WINDOW = Work("window", "default window", UNLIMITED, lingers=(5,))
SMALL = Work("small", "100 B", {**UNLIMITED, "size": 100}, lingers=(5,))
KEYS = Work("keys", "100 B, key and tag", {**SMALL.arguments, "keys": 1}, lingers=(5,))
SHARDS = Work("shards", "100 B, sharding keys", {**SMALL.arguments, "shards": 10_000}, lingers=(5,))

# A compressed batch holds thousands of events, and Kafka's default of 5 ms would end it before it is full.
EVENTS = (
    Work("json", "JSON, 200 B", {**UNLIMITED, "size": 200}, lingers=(50,), events="clicks"),
    Work("json-1k", "JSON, 1 KiB", {**UNLIMITED, "size": 1024}, lingers=(50,), events="orders"),
)

FILL = Work("fill", "writing the backlog", BATCH.arguments, BATCH.generator, lingers=(5,))
BACKLOG = Work("backlog", "backlog", {"kind": "receive"}, ("consume", "--connections", "4"), stage=Stage.MEMORY)
LOOP = Work("loop", "loop", {"kind": "loop"}, stage=Stage.MEMORY)
HANDLER = Work("handler", "handler", {"kind": "handler"}, stage=Stage.MEMORY)
GROUPS = Work("groups", "4 groups", BACKLOG.arguments, stage=Stage.MEMORY, groups=4)
POP = Work("pop", "pop", {"kind": "pop"}, stage=Stage.MEMORY)
FAR_POP = Work("far-pop", "pop, 2 ms", POP.arguments, stage=Stage.MEMORY, round_trip_ms=2)
DISK = Work("disk", "backlog from disk", BACKLOG.arguments, stage=Stage.DISK)

INTERLEAVED = (
    Work("tenth", "1 in 10, 200 B", {"size": 200}, stage=Stage.INTERLEAVED, topics=(0,)),
    Work("hundredth", "1 in 100, 1 KiB", {"size": 1024}, stage=Stage.INTERLEAVED, topics=(1,)),
    Work("five", "five topics, 22 in 100, 1 KiB", {"size": 1024}, stage=Stage.INTERLEAVED, topics=(2, 3, 4, 5, 6)),
)

SENDING = (WINDOW, SMALL, KEYS, SHARDS, MANY, FAR, REQUESTS, BATCH, ONE, E2E, SYNC, PRODUCE, STREAM)
CONSUMING = (BACKLOG, DISK, LOOP, HANDLER, GROUPS, POP, FAR_POP)
WORKS = {work.name: work for work in (START, IDLE, *SENDING, *EVENTS, *CONSUMING, *INTERLEAVED)}


def limits(work: Work, seconds: float, replicas: int, backlog: int) -> Arguments:
    """Returns when a client begins to measure, and when it ends."""
    patience = min(seconds / 4, 1)
    if work is FILL:
        return {"warm": 1, "count": backlog, "seconds": 170}
    if work.reads:
        messages = backlog * work.groups
        return {"groups": work.groups, "warm": messages // 10, "patience": patience, "count": messages * 7 // 10, "seconds": seconds}
    each = (work.size + HEAD_BYTES) * replicas
    return {"warm": WARM_BYTES // each, "patience": patience, "count": MEASURED_BYTES // each, "seconds": seconds}
