"""Load generators. Each takes name=value arguments and prints a line of JSON: see ../client/measure.h."""

import json
import select
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Protocol

import host
from works import Arguments, Figures


class Client(Protocol):
    def call(self, arguments: Arguments) -> str: ...


def words_of(arguments: Arguments) -> list[str]:
    return [f"{name}={value}" for name, value in arguments.items()]


class Program:
    """A process for each call."""

    def __init__(self, *words: object, env: Mapping[str, str] | None = None) -> None:
        self.words, self.env = words, env

    def call(self, arguments: Arguments) -> str:
        return host.run([*self.words, *words_of(arguments)], self.env)


class Jvm:
    """One process for all calls, which keeps its compiled code."""

    def __init__(self, words: Iterable[object], log: Path) -> None:
        self.words, self.log = ["java", "-Xms1g", "-Xmx1g", *words], log
        self.process: host.Process | None = None

    def call(self, arguments: Arguments) -> str:
        process = self.process = self.process or host.spawn(self.words, self.log, piped=True)
        assert process.stdin and process.stdout
        if process.poll() is not None:
            raise host.Failure(f"the client's JVM has ended; see {self.log}")
        print(*words_of(arguments), file=process.stdin, flush=True)
        if not select.select([process.stdout], [], [], 180)[0]:
            host.end([process])  # its late response would be taken for that of the next call
        line: str = process.stdout.readline()
        if not line.startswith("{"):
            raise host.Failure(f"the client failed; see {self.log}")
        return line


def figures_of(line: str) -> Figures:
    """Also reads the line of crocket bench."""
    said = json.loads(line)
    if not said["messages"]:
        raise host.Failure("no message was measured")
    return {
        "rate": said["messages_per_second"],
        **{name: said["latency_us"][name] / 1000 for name in ("p50", "p99") if "latency_us" in said},
        "servers": said["server_cpu_s_per_million"],
        "client": said.get("client_cpu_s_per_million", said.get("generator_cpu_s_per_million")),
        "failed": said["errors"],
        "measured": said["messages"],
        "messages": said["messages"] + said.get("warmed", 0),
    }


def seconds_of(passes: Sequence[Figures]) -> float:
    return sum(one["measured"] / one["rate"] for one in passes)


def combined(passes: Sequence[Figures]) -> Figures:
    """Returns the figures of several passes over a backlog as those of one measurement."""
    sums = {name: sum(one[name] for one in passes) for name in ("measured", "messages", "failed")}
    means = {name: sum(one[name] * one["measured"] for one in passes) / sums["measured"] for name in ("servers", "client", "read")}
    return {"rate": sums["measured"] / seconds_of(passes), **means, **sums, "seconds": seconds_of(passes), "passes": len(passes)}
