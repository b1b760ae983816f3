"""Who is compared with whom: a contender is a system with a client, and the works that it does."""

import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import cloud
import events
import host
import page_cache
import works
from clients import Client, Jvm, Program, combined, figures_of, seconds_of
from systems import Crocket, DefaultCrocket, Floor, JetStream, Kafka, Remoting, RocketMQ, SecureCrocket, Setup, System
from works import BACKLOG, BATCH, DISK, E2E, FILL, GROUPS, HANDLER, IDLE, LOOP, MANY, ONE, POP, REQUESTS, START, STREAM, SYNC, Arguments, Figures, Stage, Work

LEAST_FROM_DISK = 0.9  # bytes for each byte of a body
SHORTEST_PASS_SECONDS = 0.5  # some clients count processor time in hundredths


@dataclass
class Contender:
    name: str
    system: System
    client: Client | None  # None: crocket bench
    works: tuple[Work, ...]
    warm_seconds: float = 0  # of load, before it is measured
    arguments: Callable[[], Arguments] | None = None  # if not the system's address

    def works_of(self, stage: Stage) -> list[Work]:
        return [work for work in self.works if work.stage is stage]

    def lingers(self, work: Work) -> tuple[int | None, ...]:
        return work.lingers if isinstance(self.system, Kafka) and work.arguments and not work.reads else (None,)

    def prepare(self, work: Work) -> None:
        if work.stage is Stage.DISK:
            self.system.evict()
        elif work.stage is Stage.MEMORY:
            page_cache.load(self.system.data)
        else:
            self.system.prepare(work.synchronous_flush)
            if work.arguments:
                self.system.new_topic(bool(work.events))

    def measure(self, work: Work, linger: int | None, seconds: float) -> Figures:
        if work is START:
            time.sleep(seconds)
            return {"start": self.system.start_ms, "memory": host.memory_mib(self.system.processes)}
        if work is IDLE:
            time.sleep(seconds / 3)
            return {"wakeups": host.wakeups_per_second(self.system.processes, seconds * 2 / 3)}
        read_before = host.read_bytes(self.system.processes)
        if work.events:
            figures = self.load_counting_bytes(work, linger, seconds)
        elif self.client:
            figures = self.load(work, linger, seconds)
        else:
            figures = self.generate(work, seconds)
        self.system.check()
        self.system.last_used = time.monotonic()
        if not work.reads:
            self.system.stored_bytes += int(figures["messages"]) * (work.size + works.HEAD_BYTES) * self.system.replicas
            return figures
        read = (host.read_bytes(self.system.processes) - read_before) / (figures["messages"] * work.size)
        if work.stage is Stage.DISK and read < LEAST_FROM_DISK:
            raise host.Failure(f"only {read:.0%} of the backlog came from the disk: CROCKET_BENCH_DIR has to be on one")
        return {**figures, "read": read}

    def measure_passes(self, work: Work, seconds: float) -> Figures:
        """A backlog that fits on the disk can be read in half a second, which says little. So new groups read it again."""
        passes = [self.measure(work, None, seconds)]
        while (left := seconds - seconds_of(passes)) > 0.001:
            if work.stage is Stage.DISK:
                self.prepare(work)
            passes.append(self.measure(work, None, max(left, SHORTEST_PASS_SECONDS)))
        return combined(passes)

    def load(self, work: Work, linger: int | None, seconds: float) -> Figures:
        assert self.client
        setup = self.system.setup
        arguments = {
            **(self.arguments or self.system.address)(),
            **work.arguments,
            **({"bodies": events.file_of(work.events, setup.folder)} if work.events else {}),
            **works.limits(work, seconds, setup.replicas, setup.backlog),
            **({} if linger is None else {"linger": linger}),
            **({"autoBatch": "false"} if work is REQUESTS else {}),
            **(setup.client_settings if isinstance(self.system, Crocket) and work is not FILL else {}),
            "topic": self.system.topic,
            "server": ",".join(str(process.pid) for process in self.system.processes),
        }
        figures = figures_of(self.client.call(arguments))
        is_short = figures["measured"] < int(str(arguments["count"]))
        if work is FILL and is_short:
            raise host.Failure(f"only {figures['measured']:,} messages were written in time: choose a smaller --backlog")
        if work.reads and is_short and figures["messages"] >= setup.backlog * work.groups:
            raise host.Failure("the backlog ran out during the measurement: choose a larger --backlog")
        return figures

    def load_counting_bytes(self, work: Work, linger: int | None, seconds: float) -> Figures:
        """Divides by the broker's count of messages, because the client's lacks those that were in flight when its time ended."""

        def totals() -> Figures:
            return {"written": host.written_bytes(self.system.processes), "network": cloud.network_bytes()}

        earlier, before = self.system.count(), totals()
        figures = self.load(work, linger, seconds)
        stored = self.system.count() - earlier
        if stored < figures["messages"]:
            raise host.Failure(f"{figures['messages']:,} messages were acknowledged, but the topic has only {stored:,}")
        return {**figures, **{name: (total - before[name]) / stored for name, total in totals().items()}}

    def generate(self, work: Work, seconds: float) -> Figures:
        assert isinstance(self.system, Remoting)
        if work is FILL:
            length: list[object] = ["--count", self.system.setup.backlog]
        else:
            length = [] if work.reads else ["--duration", seconds, "--warmup", min(seconds / 4, 1)]
        names = ["-t", self.system.topic, "-g", f"group{next(self.system.numbers)}"]
        return figures_of(self.system.tool("bench", *work.generator, *length, *names, "--server-pid", self.system.processes[-1].pid, "--json"))


def python_client(setup: Setup, script: str) -> Program:
    path = Path(__file__).parent / "python" / script
    return Program(setup.programs / "python/bin/python", "-B", path, env={"PYTHONPATH": str(setup.programs / "package")})


def comparisons(setup: Setup) -> list[list[Contender]]:
    """Returns groups of contenders that take turns. The JVMs of one group are ended before the next begins.

    The first contender of a system writes its backlog.
    """
    crocket, jetstream, kafka = Crocket(setup), JetStream(setup), Kafka(setup)
    libcrocket = Program(setup.programs / "rate")
    unlimited = (works.WINDOW, works.SMALL, works.KEYS, works.SHARDS)
    large = {"batch.size": 256 << 10}
    tuned = Contender("kafka-tuned", kafka, kafka.client, unlimited, warm_seconds=4, arguments=lambda: {**kafka.address(), **large})
    zstd = Contender("kafka-zstd", kafka, kafka.client, works.EVENTS, warm_seconds=20, arguments=lambda: {**kafka.address(), **large, "zstd": 1})
    default = Contender("default", DefaultCrocket(setup), libcrocket, (works.WINDOW, MANY))
    if setup.replicas == 1:
        common: tuple[Work, ...] = (START, ONE, MANY, BATCH, SYNC, BACKLOG)
        peers = [
            Contender("crocket", crocket, libcrocket, (*common, *unlimited, *works.EVENTS)),
            default,
            Contender("python", crocket, python_client(setup, "crocket_rate.py"), (works.PRODUCE, STREAM, BACKLOG, LOOP, HANDLER)),
            Contender("jetstream", jetstream, jetstream.client, common),
            Contender("nats-py", jetstream, python_client(setup, "nats_rate.py"), (STREAM, BACKLOG)),
            Contender("kafka", kafka, kafka.client, (*common, *unlimited), warm_seconds=90),
            tuned,
            zstd,
            Contender("confluent-kafka", kafka, python_client(setup, "kafka_rate.py"), (works.PRODUCE, STREAM, BACKLOG, LOOP, HANDLER), warm_seconds=4),
        ]
        java = [
            Contender("generator", crocket, None, (MANY, E2E, BATCH, BACKLOG)),
            Contender("rocketmq", RocketMQ(setup), None, (START, MANY, E2E, BATCH, BACKLOG), warm_seconds=180),
        ]
        return [peers, java]
    common = (ONE, E2E, IDLE, MANY, BATCH, BACKLOG, GROUPS, POP, DISK, works.FAR, works.FAR_POP)  # a cluster that has never had a message sleeps more
    java_clients = Jvm([*setup.rocketmq_jvm(setup.programs / "rocketmq"), "crocket.e2e.RocketMQRate"], setup.folder / "java-client.log")
    return [
        [
            Contender("crocket", crocket, libcrocket, (*common, *unlimited, *works.EVENTS, REQUESTS)),
            default,
            Contender("grpc", crocket, Program(setup.programs / "grpc_rate"), (REQUESTS,), arguments=crocket.grpc_address),
            Contender("java-client", crocket, java_clients, (ONE, MANY, BACKLOG), warm_seconds=45),
            Contender("java-batch", crocket, java_clients, (MANY,), warm_seconds=10, arguments=lambda: {**crocket.address(), "autoBatch": "true"}),
            Contender("java-sdk", crocket, java_clients, (MANY,), warm_seconds=35, arguments=crocket.grpc_address),
            Contender("secure", SecureCrocket(setup), libcrocket, (MANY,)),
            Contender("floor", Floor(setup), Program(setup.programs / "floor"), (MANY,)),
            Contender("jetstream", jetstream, jetstream.client, common),
            Contender("kafka", kafka, kafka.client, (*common, *unlimited), warm_seconds=180),
            tuned,
            zstd,
        ]
    ]


def on_counted_disk(setup: Setup) -> list[Contender]:
    """Returns those that read an interleaved backlog, one after the other."""
    if setup.replicas > 1:
        return []
    libcrocket, kafka = Program(setup.programs / "interleaved"), Kafka(setup)
    clients: dict[System, Client] = {Crocket(setup): libcrocket, RocketMQ(setup): libcrocket, kafka: kafka.client}
    return [Contender(system.name, system, client, works.INTERLEAVED) for system, client in clients.items()]
