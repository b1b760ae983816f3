"""What the load generators in Python share: the arguments and the line of JSON of ../../client/measure.h, without latencies."""

import json
import os
import sys
import threading
import time
import traceback
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import NoReturn

ARGUMENTS = dict(word.split("=", 1) for word in sys.argv[1:])
TOPIC = ARGUMENTS["topic"]
BODY = b"x" * int(ARGUMENTS.get("size", 1024))
FETCHED = 1000  # messages that a consumer asks for at a time
STEP_SECONDS = 0.01  # each look at the counts takes the GIL from the client


class Counts:
    def __init__(self) -> None:
        self.messages = self.failed = 0

    def add(self, *read: object) -> None:
        """Counts a message, and takes what a program would read of it."""
        self.messages += 1

    def fail(self, why: object) -> None:
        if not self.failed:
            print(why, file=sys.stderr)
        self.failed += 1


def end(text: str, code: int) -> NoReturn:
    """Does not wait for the client, which is still at work."""
    print(text, file=sys.stderr if code else sys.stdout, flush=True)
    os._exit(code)


def servers_seconds() -> float:
    stats = (Path("/proc", pid, "stat").read_text().rpartition(")")[2].split() for pid in ARGUMENTS.get("server", "self").split(","))
    return sum(int(fields[11]) + int(fields[12]) for fields in stats) / os.sysconf("SC_CLK_TCK")


def wait_for(counts: Counts, messages: float, seconds: float) -> None:
    deadline = time.monotonic() + seconds
    while counts.messages < messages and time.monotonic() < deadline:
        time.sleep(STEP_SECONDS)


def measure(counts: Counts) -> NoReturn:
    def so_far() -> tuple[float, ...]:
        return servers_seconds(), time.process_time(), time.monotonic(), counts.messages, counts.failed

    wait_for(counts, 1, 60)
    wait_for(counts, int(ARGUMENTS.get("warm", 100_000)), float(ARGUMENTS.get("patience", 60)))
    before = so_far()
    wait_for(counts, counts.messages + float(ARGUMENTS.get("count", "inf")), float(ARGUMENTS.get("seconds", 5)))
    servers, own, seconds, messages, failed = (after - first for after, first in zip(so_far(), before, strict=False))
    if not messages:
        end("no message in time", 1)
    line = {
        "messages": messages,
        "warmed": before[3],
        "messages_per_second": messages / seconds,
        "server_cpu_s_per_million": servers * 1e6 / messages,
        "client_cpu_s_per_million": own * 1e6 / messages,
        "errors": failed,
    }
    end(json.dumps(line), 0)


def main(kinds: Mapping[str, Callable[[Counts], None]]) -> None:
    """Does the work that kind= names until it is measured."""
    counts = Counts()
    threading.Thread(target=measure, args=(counts,), daemon=True).start()
    try:
        kinds[ARGUMENTS["kind"]](counts)
    except Exception:
        end(traceback.format_exc(), 1)
