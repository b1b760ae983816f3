"""What is counted. Each case has servers of its own, and gives a row of the table for each process that it counts."""

import shutil
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from harness.protocols import http_api

from . import loads
from .callgrind import Profile
from .loads import WINDOW, Load, Server
from .turns import Machine, Process

WARM_UP = 1024  # messages: buffers grow, connections are opened, and queues get their files
SMALL_LOAD = 128  # messages, whose cost is subtracted
MESSAGES = 4096  # by which the large load is larger, in most cases
# In this time the background threads index, flush and checkpoint what a load has written. The periods of their other work
# divide it, so that work cancels out.
AFTERWARDS_MS, STEP_MS = 60000, 5000
# Whatever a process writes to a socket is at the other end at once, and in full.
NETWORK = """
ip link set lo up
ip route replace local 127.0.0.1 dev lo table local initcwnd 100 initrwnd 100 quickack 1 congctl reno
echo 4096 8388608 8388608 | tee /proc/sys/net/ipv4/tcp_rmem >/proc/sys/net/ipv4/tcp_wmem
echo 0 | tee /proc/sys/net/ipv4/tcp_slow_start_after_idle >/proc/sys/net/ipv4/tcp_autocorking
"""


@dataclass
class Setup:
    load: Load
    rows: dict[str, Process]  # by what follows the name of the case
    fill: Load = lambda messages: None  # stores the messages of all loads
    prepare: Load = lambda messages: None  # comes before each load, and is not counted


@dataclass
class Case:
    set_up: Callable[[Machine, Path], Setup]
    messages: int = MESSAGES
    needs_library: bool = False


def all_messages(counted: int) -> int:
    return WARM_UP + 2 * SMALL_LOAD + counted


def one_server(machine: Machine, crocket: Path, *options: str, counted: bool = True) -> Server:
    server = Server(machine, crocket, "server", counted, *options)
    server.create_topic_and_group()
    return server


def producing(load: Callable[[Server], Load], *options: str) -> Callable[[Machine, Path], Setup]:
    def set_up(machine: Machine, crocket: Path) -> Setup:
        server = one_server(machine, crocket, *options)
        return Setup(load(server), {"": server.process})

    return set_up


def consuming(load: Callable[[Server], Load], *options: str) -> Callable[[Machine, Path], Setup]:
    def set_up(machine: Machine, crocket: Path) -> Setup:
        server = one_server(machine, crocket, *options)
        return Setup(load(server), {"": server.process}, fill=loads.send(server))

    return set_up


def backlog(machine: Machine, crocket: Path) -> Setup:
    """A server trusts the newest part of the log to be in memory, unless an earlier process has written it."""
    writer = one_server(machine, crocket, counted=False)
    loads.send(writer)(all_messages(MESSAGES))
    machine.kill(writer.process)
    server = Server(machine, crocket, "server", True)
    return Setup(loads.pull(server), {"": server.process})


def replication(machine: Machine, crocket: Path) -> Setup:
    """The master answers a send only when the replica has it."""
    master = Server(machine, crocket, "master", True, brokerRole="SYNC_MASTER", totalReplicas=2, inSyncReplicas=2)
    options = "--roles", "broker", "--namesrvAddr", "127.0.0.1:9876"
    replica = Server(machine, crocket, "replica", True, *options, offset=100, brokerRole="SLAVE", brokerId=1)
    machine.pass_time(3 * STEP_MS, STEP_MS)
    master.create_topic_and_group()
    return Setup(loads.send(master), {"-master": master.process, "-replica": replica.process})


def library_sending(machine: Machine, crocket: Path, tls: bool = False, in_python: bool = False) -> Setup:
    server = one_server(machine, crocket, counted=tls)
    client, load = loads.application(machine, "send", 128, *["tls.enable=true"] * tls, in_python=in_python)
    return Setup(load, {"-client": client, "-server": server.process} if tls else {"": client})


def library_consuming(work: str, *settings: str, in_python: bool = False) -> Callable[[Machine, Path], Setup]:
    def set_up(machine: Machine, crocket: Path) -> Setup:
        def fill(messages: int) -> None:
            client.held = True  # until the count begins
            loads.send(server, 1, WINDOW)(messages)

        def consume(messages: int) -> None:
            client.held = False
            load(messages)

        server = one_server(machine, crocket, counted=False)
        client, load = loads.application(machine, work, WINDOW, *settings, in_python=in_python)
        return Setup(consume, {"": client}, prepare=fill)

    return set_up


HTTP = "--http-port", str(http_api.PORT)
CASES = {
    "send": Case(producing(loads.send)),
    "send-alone": Case(producing(partial(loads.send, in_flight=1)), 512),
    "batch": Case(producing(partial(loads.send, in_flight=1, batch=WINDOW))),
    "pull": Case(consuming(loads.pull)),
    "pull-backlog": Case(backlog),
    "send-deliver": Case(producing(loads.deliver), 512),
    "pop-ack": Case(consuming(loads.pop)),
    "pop-ack-alone": Case(consuming(partial(loads.pop, in_flight=1)), 512),
    "replication": Case(replication),
    "grpc-send": Case(producing(loads.grpc_send)),
    "grpc-receive-ack": Case(consuming(loads.grpc_receive), 1024),
    "http-send": Case(producing(loads.http_send, *HTTP), 512),
    "http-receive-ack": Case(consuming(loads.http_receive, *HTTP), 1024),
    "libcrocket-send": Case(library_sending, needs_library=True),
    "libcrocket-consume": Case(library_consuming("consume"), needs_library=True),
    "libcrocket-poll": Case(library_consuming("poll"), needs_library=True),
    "libcrocket-pop": Case(library_consuming("consume", "popConsumer=true"), needs_library=True),
    "python-send": Case(partial(library_sending, in_python=True), 1024, needs_library=True),
    "python-consume": Case(library_consuming("consume", in_python=True), 8192, needs_library=True),
    "python-poll": Case(library_consuming("poll", in_python=True), 8192, needs_library=True),
    "python-loop": Case(library_consuming("loop", in_python=True), 8192, needs_library=True),
    "tls-send": Case(partial(library_sending, tls=True), needs_library=True),
}


def measure(machine: Machine, setup: Setup, messages: int) -> dict[str, Profile]:
    setup.prepare(messages)
    machine.rest()
    for process in setup.rows.values():
        process.begin_count()
    setup.load(messages)
    machine.pass_time(AFTERWARDS_MS, STEP_MS)
    machine.rest()
    return {row: process.end_count() for row, process in setup.rows.items()}


def count(name: str, crocket: Path, programs: Path, output: Path) -> dict[str, Profile]:
    """Returns what all messages of a case cost, by row. Needs namespaces of its own."""
    case, folder = CASES[name], programs / "memory"
    subprocess.run(["sh", "-ec", NETWORK], check=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4g", "counts", folder], check=True)
    machine = Machine(folder, programs)
    try:
        setup = case.set_up(machine, crocket)
        setup.fill(all_messages(case.messages))
        setup.prepare(WARM_UP)
        setup.load(WARM_UP)
        machine.pass_time(AFTERWARDS_MS, STEP_MS)
        small = measure(machine, setup, SMALL_LOAD)
        large = measure(machine, setup, SMALL_LOAD + case.messages)
    finally:
        for process in machine.processes:
            shutil.copy(process.log, output / f"{name}.{process.log.name}")
    for row, process in setup.rows.items():
        large[row].subtract(small[row])
        shutil.copy(f"{process.dump}.{process.dumps}", output / f"{name}{row}.callgrind")
    return {name + row: profile for row, profile in large.items()}
