"""Prints Celery's tasks a second and the delay of a lone task, on Crocket and on RabbitMQ in turns. run.sh starts it."""

import contextlib
import os
import socket
import statistics
import subprocess
import sys
import time
from importlib.metadata import version
from pathlib import Path

import crocket
from harness.machines import until
from harness.servers import NAMES, servers

HERE = Path(__file__).parent
RABBITMQ = Path("/usr/lib/rabbitmq/bin/rabbitmq-server")
SENDERS, PROCESSES = 4, 2
ROUNDS, TASKS, LONE_TASKS = (1, 400, 20) if "--smoke" in sys.argv else (3, 5000, 200)
PATIENCE_S = 120


def processor_seconds(pid: int) -> float:
    """Of a process and all that it has started."""
    parents = {}
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):  # it has ended
            parents[int(stat.parent.name)] = int(stat.read_text().rpartition(")")[2].split()[1])
    family = [pid]
    for member in family:
        family += [child for child, parent in parents.items() if parent == member]
    return sum(int(thread.read_text().split()[0]) for member in family for thread in Path(f"/proc/{member}").glob("task/*/schedstat")) / 1e9


def seconds_of_ended_children() -> float:
    times = os.times()
    return times.children_user + times.children_system


def accepts(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def start_rabbitmq() -> int:
    folder = Path("rabbitmq").absolute()
    folder.mkdir()
    environment = os.environ | {
        "RABBITMQ_NODENAME": "rabbit@localhost",
        "RABBITMQ_MNESIA_BASE": f"{folder}/data",
        "RABBITMQ_LOG_BASE": f"{folder}/log",
        "RABBITMQ_CONFIG_FILE": f"{folder}/rabbitmq",
        "RABBITMQ_ENABLED_PLUGINS_FILE": f"{folder}/plugins",
        # Erlang's idle threads must not spin, or that would count as RabbitMQ's work.
        "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "+sbwt none +sbwtdcpu none +sbwtdio none",
    }
    server = servers.spawn("rabbitmq", "", program=str(RABBITMQ), env=environment)
    until(lambda: server.check() or accepts(5672), PATIENCE_S, "RabbitMQ starts")
    return server.pid


class System:
    """A broker and its worker."""

    def __init__(self, name: str, url: str, broker_pid: int) -> None:
        self.name, self.broker_pid, self.results = name, broker_pid, Path(f"{name}.results")
        self.environment = os.environ | {"BROKER": url, "RESULTS": str(self.results), "PYTHONPATH": str(HERE), "C_FORCE_ROOT": "1"}
        self.results.touch()
        worker = f"-B -m celery -A tasks worker -c {PROCESSES} --without-gossip --without-mingle --without-heartbeat"
        self.worker = servers.spawn(f"{name}-worker", worker, program=sys.executable, env=self.environment)
        self.rounds: list[dict[str, float]] = []
        self.delays: list[float] = []

    def start_senders(self, count: int, kind: str, tasks: int) -> list[subprocess.Popen[bytes]]:
        """Returns when they are connected. They begin at the end of their input."""
        command = [sys.executable, "-B", HERE / "tasks.py", kind, str(tasks)]
        os.truncate(self.results, 0)
        senders = [subprocess.Popen(command, env=self.environment, stdin=subprocess.PIPE) for _ in range(count)]
        self.await_tasks(count)
        os.truncate(self.results, 0)
        return senders

    def await_tasks(self, count: int) -> None:
        until(lambda: self.results.read_bytes().count(b"\n") >= count, PATIENCE_S, f"{count} tasks run on {self.name}", 0.02)

    def run(self, senders: list[subprocess.Popen[bytes]], tasks: int) -> None:
        for sender in senders:
            assert sender.stdin
            sender.stdin.close()
        assert not any([sender.wait() for sender in senders]), "a sender has failed"
        self.await_tasks(tasks)

    def measure_rate(self, tasks: int) -> dict[str, float]:
        senders = self.start_senders(SENDERS, "count", tasks // SENDERS)

        def clocks(running: list[subprocess.Popen[bytes]]) -> tuple[float, ...]:
            of_senders = seconds_of_ended_children() + sum(processor_seconds(sender.pid) for sender in running)
            return time.monotonic(), processor_seconds(self.broker_pid), processor_seconds(self.worker.pid), of_senders

        before = clocks(senders)
        self.run(senders, tasks)
        seconds, broker, worker, sending = (end - start for start, end in zip(before, clocks([]), strict=True))
        return {"rate": tasks / seconds, "per_broker": tasks / broker, "worker_us": worker / tasks * 1e6, "senders_us": sending / tasks * 1e6}

    def measure(self) -> None:
        self.rounds.append(self.measure_rate(TASKS))
        self.run(self.start_senders(1, "lone", LONE_TASKS), LONE_TASKS)
        self.delays += [float(line) * 1000 for line in self.results.read_text().split()]
        print(self.name, ", ".join(f"{name} {value:,.0f}" for name, value in self.rounds[-1].items()), flush=True)

    def median(self, name: str) -> float:
        return statistics.median(one[name] for one in self.rounds)

    def delay_ms(self, percentile: int) -> float:
        return statistics.quantiles(self.delays, n=100, method="inclusive")[percentile - 1]

    def row(self) -> str:
        figures = [f"{self.median(name):,.0f}" for name in ("rate", "per_broker", "senders_us", "worker_us")]
        return f"| {self.name} | {' | '.join(figures)} | {self.delay_ms(50):.2f} ms | {self.delay_ms(99):.2f} ms |"


if not RABBITMQ.exists():
    sys.exit(f"{RABBITMQ} is missing: install Debian's package rabbitmq-server")
ours = System("Crocket", f"crocket://{NAMES}", servers.start("crocket", "server --data data").pid)
theirs = System("RabbitMQ", "amqp://guest:guest@127.0.0.1:5672", start_rabbitmq())
for system in (ours, theirs):
    system.measure_rate(TASKS // 5)  # warms up
for _ in range(ROUNDS):
    for system in (ours, theirs):
        system.measure()

release = next(RABBITMQ.parents[1].glob("lib/rabbitmq_server-*")).name.partition("-")[2]
print(f"\nCelery {version('celery')}, RabbitMQ {release}, Crocket {crocket.__version__}\n")
print("| Broker | Tasks/s | Tasks per second of broker CPU | Senders' CPU, µs a task | Worker's CPU, µs a task | Lone task, p50 | Lone task, p99 |")
print("|---|---|---|---|---|---|---|", ours.row(), theirs.row(), sep="\n")
print(f"\nTasks per second of broker CPU: {ours.median('per_broker') / theirs.median('per_broker'):.1f} times RabbitMQ's (aim: at least 2)")
print(f"Median delay of a lone task: {ours.delay_ms(50) / theirs.delay_ms(50):.2f} times RabbitMQ's (aim: at most 1)")
