#!/usr/bin/env python3
"""Runs all parts of the end-to-end tests: all_parts.py KIND, for run.sh.

Parts run side by side only as long as the cores have time left, so that clients with limits of a few seconds keep them; those that need the
machine for themselves come last. Each part says in its file what it costs (the function "costs"): the longest begin first. A part that
has only missed (see lib.sh) is tried again alone, and named in a line "retried: PART: WHAT". One that has failed never is.
"""

from __future__ import annotations

import dataclasses
import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

RUN = Path(__file__).with_name("run.sh")
BUILD = Path(os.environ.get("CROCKET_E2E_BUILD", RUN.parents[2] / "build" / "e2e"))
SHARE = os.environ.get("CROCKET_TEST_SHARE", "")
CHOSEN = os.environ.get("CROCKET_E2E_PARTS", "").split()
# Each part has a thousand ports, all of them below those that the kernel gives to clients.
FIRST_PORT = int(os.environ.get("CROCKET_E2E_PORT_BASE", "30000")) + 1000
SETTLING_S = 3
BUSY = float(os.environ.get("CROCKET_E2E_BUSY", "0.75"))  # no part begins while more of the cores is in use
MOST_AT_A_TIME = int(os.environ.get("CROCKET_E2E_RUNS", "6"))
MISSED = 75  # exit code of run.sh


@dataclasses.dataclass
class Part:
    name: str
    seconds: float
    processor: float
    alone: bool


@dataclasses.dataclass
class Result:
    passed: int
    failed: int
    skipped: int
    missed: str  # what, if nothing else is wrong


@dataclasses.dataclass
class Run:
    part: Part
    slot: int
    process: subprocess.Popen[bytes]
    began: float


class Cores:
    """How busy all cores have been since this was made. Programs with a positive nice value do not count."""

    began = 0.0
    used = 0.0

    def __init__(self) -> None:
        self.look_anew()

    def look_anew(self) -> None:
        self.began, self.used = time.monotonic(), self.processor_seconds()

    @staticmethod
    def processor_seconds() -> float:
        user, _nice, system = (int(word) for word in Path("/proc/stat").read_text().split()[1:4])
        return (user + system) / os.sysconf("SC_CLK_TCK")

    def have_room(self) -> bool:
        """Judges some seconds at a time: a part begins with its busiest ones."""
        seconds = time.monotonic() - self.began
        if seconds < SETTLING_S:
            return False
        share = (self.processor_seconds() - self.used) / seconds / (os.cpu_count() or 1)
        self.look_anew()
        return share < BUSY


class Parts:
    """Starts parts, and knows what they have left."""

    def __init__(self, kind: str) -> None:
        self.kind = kind
        self.running: list[Run] = []
        self.results: dict[str, Result] = {}
        self.times: list[tuple[float, float, str]] = []

    def start(self, part: Part) -> None:
        slot = min(set(range(MOST_AT_A_TIME)) - {run.slot for run in self.running})
        environment = dict(
            os.environ, CROCKET_E2E_RUN=part.name, CROCKET_E2E_PORT_BASE=str(FIRST_PORT - slot * 1000)
        )
        with self.log(part).open("wb") as log:
            process = subprocess.Popen(
                [str(RUN), self.kind, part.name],
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
                start_new_session=True,  # Ctrl-C reaches this program alone, which ends the parts in turn
            )
        self.running.append(Run(part, slot, process, time.monotonic()))

    def log(self, part: Part) -> Path:
        return BUILD / f"part-{part.name}.log"

    def take_ended(self) -> None:
        for run in [run for run in self.running if run.process.poll() is not None]:
            self.running.remove(run)
            self.take_result(run)

    def take_result(self, run: Run) -> None:
        text = self.log(run.part).read_text(errors="replace")
        print(text, end="", flush=True)
        lines = text.splitlines()
        code = run.process.returncode
        # The part's last line counts checks that have no line of their own, too.
        counts = re.findall(r"^(\d+) passed, (\d+) failed, (\d+) skipped", text, re.MULTILINE)
        passed, failed, skipped = map(int, counts[-1]) if counts else (0, 0, 0)
        if code != 0 and not failed:
            failed = 1
            print(f"FAIL  {run.part.name}: it comes to its end  (run.sh ended with {code})")
        missed = re.findall(r"^missed: (.*)", text, re.MULTILINE) if code == MISSED else []
        self.results[run.part.name] = Result(passed, failed, skipped, "; ".join(missed))
        processor = next((float(line.split()[4]) for line in lines if line.startswith(f"part {run.part.name}: ")), 0.0)
        self.times.append((time.monotonic() - run.began, processor, run.part.name))

    def run(self, parts: list[Part], most: int) -> None:
        """Runs the parts, longest first, so many at a time at most, and begins none while the cores are busy."""
        waiting = sorted(parts, key=lambda part: -part.seconds)
        cores = Cores()
        while waiting or self.running:
            self.take_ended()
            if waiting and (not self.running or (len(self.running) < most and cores.have_room())):
                self.start(waiting.pop(0))
                cores.look_anew()
            time.sleep(0.1)

    def end(self) -> None:
        for run in self.running:
            run.process.terminate()
        for run in self.running:
            run.process.wait()


def read_costs() -> list[Part]:
    """The parts of this run, as their files describe them: PART SECONDS PROCESSOR_SECONDS [alone]."""
    text = subprocess.run([str(RUN), "--costs"], check=True, capture_output=True, text=True).stdout
    parts = []
    for line in text.splitlines():
        name, seconds, processor, *rest = line.split()
        parts.append(Part(name, float(seconds), float(processor), "alone" in rest))
    return parts


# The first share has the unit, fault and cluster tests, too. They take as long as parts with this much processor time.
OTHER_TESTS_S = 1000.0


def share_of(parts: list[Part], share: str) -> list[Part]:
    """The parts of share K/N, which takes about as long as the others."""
    wanted, shares = (int(number) for number in share.split("/"))
    sums = [OTHER_TESTS_S] + [0.0] * (shares - 1)
    chosen = []
    for part in sorted(parts, key=lambda part: -part.processor):
        least = sums.index(min(sums))
        sums[least] += part.processor
        if least == wanted - 1:
            chosen.append(part)
    return chosen


def try_again(parts: Parts, every: list[Part]) -> None:
    for part in every:
        if missed := parts.results[part.name].missed:
            print(f"retried: {part.name}: {missed}", flush=True)
            parts.run([part], 1)


def report(parts: Parts) -> int:
    print("seconds, processor seconds, part:")
    for seconds, processor, name in sorted(parts.times, reverse=True):
        print(f"{seconds:.0f} {processor:.0f} {name}")
    results = parts.results.values()
    failed = sum(result.failed for result in results)
    print(f"{sum(result.passed for result in results)} passed, {failed} failed, {sum(result.skipped for result in results)} skipped")
    return 1 if failed else 0


def stop(_signal: int, _frame: object) -> None:
    raise KeyboardInterrupt


def main() -> int:
    signal.signal(signal.SIGTERM, stop)
    signal.signal(signal.SIGHUP, stop)
    BUILD.mkdir(parents=True, exist_ok=True)
    parts = Parts(sys.argv[1])
    every = read_costs()
    if CHOSEN:
        every = [part for part in every if part.name in CHOSEN]
    if SHARE:
        every = share_of(every, SHARE)
    try:
        parts.run([part for part in every if not part.alone], MOST_AT_A_TIME)
        parts.run([part for part in every if part.alone], 1)
        try_again(parts, every)
    except KeyboardInterrupt:
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        parts.end()
        return 130
    return report(parts)


if __name__ == "__main__":
    sys.exit(main())
