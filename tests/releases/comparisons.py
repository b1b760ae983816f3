"""Does the same with the release and with the new build, each with its own server, and compares the outcomes.

Nobody writes expectations here: what the release does is the expectation. So this notices changes of what no test of the release has tried.
"""

import contextlib
import itertools
import json
import os
import re
import subprocess
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from harness.isolation import isolated
from harness.machines import run, until

from . import Build, Check
from .command_table import BEFORE, LINES, NEVER, OTHER_VALUES, OTHERS, STORE_LINES, VALUES, WITH_SUBCOMMANDS, Line

OPTION = re.compile(r"^  (?:(-\w+), |    )(--[\w-]+)(?: ([A-Z]\S*))?", re.M)
SETTINGS = ("brokerName=broker-a", "mappedFileSizeCommitLog=16777216", "enablePropertyFilter=true")
COMMAND_S = 120


def enter(folder: Path) -> None:
    """In namespaces of its own, and without the user's contexts and keys."""
    folder.mkdir(parents=True)
    os.chdir(folder)
    run("ip", "link", "set", "lo", "up")
    kept = {name: value for name, value in os.environ.items() if name in ("PATH", "CROCKET_CRASH_LOG")}
    os.environ.clear()
    os.environ.update(kept, HOME=str(folder), NAMESRV_ADDR="127.0.0.1:9876")


@contextlib.contextmanager
def server(build: Build) -> Iterator[None]:
    log, settings = Path("server.log"), [word for setting in SETTINGS for word in ("--set", setting)]
    with log.open("w") as out:
        process = subprocess.Popen([build.crocket, "server", "--data", "data", "--listen", "127.0.0.1", *settings], stdout=out, stderr=out)
    until(lambda: process.poll() is not None or "ready" in log.read_text().splitlines(), 60, "the server starts")
    assert process.poll() is None, f"{build.crocket} does not start: {log.read_text()}"
    yield
    process.terminate()
    assert process.wait(60) == 0, f"the server ends with {process.returncode}: {log.read_text()[-2000:]}"


def with_both(observe: Callable[..., Any], old: Build, new: Build, work: Path, *arguments: Any) -> list[Any]:
    with ThreadPoolExecutor() as pool:
        futures = [pool.submit(isolated, observe, build, work / name, *arguments) for name, build in (("old", old), ("new", new))]
        return [future.result() for future in futures]


def variants(release: Build, line: Line) -> list[str]:
    """Returns the line, and the line with each option once and twice, and under its short name."""
    words = line.text.split()
    help_text = run(release.crocket, *words[: 2 if words[0] in WITH_SUBCOMMANDS else 1], "--help").stdout
    left_out, once, more = f"{NEVER} {line.without}".split(), [], []
    for short, name, kind in OPTION.findall(help_text):
        if short not in left_out and name not in left_out:
            first, second = (f" {value}" for value in VALUES.get(name, VALUES.get(kind, OTHER_VALUES))) if kind else ("", "")
            once.append(name + first)
            more.append(f"{short or name}{first} {name}{second}")
            more += [short + first] if short else []
    pairs = [" ".join(pair) for pair in itertools.combinations(once, 2)] if line.pairs else []
    return [line.text, *(f"{line.text} {options}" for options in once + more + pairs)]


def exit_codes(build: Build, folder: Path, while_running: list[str], afterwards: list[str]) -> dict[str, tuple[int, str]]:
    """Returns the exit code and the standard error of each line."""

    def outcome(line: str) -> tuple[int, str]:
        done = run(build.crocket, *line.split(), check=False, seconds=COMMAND_S, stdin=subprocess.DEVNULL, errors="replace")
        return done.returncode, done.stderr[-500:]

    enter(folder)
    with server(build):
        for line in BEFORE:
            run(build.crocket, *line.split(), seconds=COMMAND_S)
        Path("bodies.txt").write_text("one\ntwo\n")
        Path("messages.json").write_text(run(build.crocket, "tail", "orders", "--from-beginning", "--end", "--json").stdout)
        Path("exported.yml").write_text(run(build.crocket, "export").stdout)
        found = {line: outcome(line) for line in while_running}
    return found | {line: outcome(line) for line in afterwards}


def is_kept(before: tuple[int, str], now: tuple[int, str]) -> bool:
    """A command line that the release refused may succeed with a warning."""
    return before[0] == now[0] or (before[0], now[0]) == (2, 0) and "crocket: warning:" in now[1]


def command_lines(old: Build, new: Build, work: Path) -> list[Check]:
    running = {line.text: variants(old, line) for line in LINES} | {line: [line] for line in OTHERS}
    stopped = {line.text: variants(old, line) for line in STORE_LINES}
    before, now = with_both(exit_codes, old, new, work / "command-lines", sum(running.values(), []), sum(stopped.values(), []))
    (work / "command-lines/exit-codes").write_text("".join(f"{before[line][0]} {now[line][0]} crocket {line}\n" for line in before))
    checks = []
    for base, lines in (running | stopped).items():
        if base not in OTHERS and before[base][0] != 0:
            checks.append(Check(f"command_table.py: {base}", f"the release exits with {before[base]}", can_be_intended=False))
        checks += [
            Check(f"crocket {line}", f"exit code {before[line][0]} with the release, now {now[line][0]}\n{now[line][1]}", now[line][0] >= 0)
            for line in lines
            if not is_kept(before[line], now[line])
        ] or [Check(f"crocket {base}")]
    return checks


def python_outcomes(build: Build, folder: Path) -> Any:
    enter(folder)
    build.install_package(folder)
    with server(build):
        program = str(Path(__file__).with_name("python_calls.py"))
        run(sys.executable, "-B", program, "outcomes.json", seconds=600, env={**os.environ, "PYTHONPATH": str(folder)})
    return json.loads(Path("outcomes.json").read_text())


def python_calls(old: Build, new: Build, work: Path) -> list[Check]:
    before, now = with_both(python_outcomes, old, new, work / "python-calls")
    checks = []
    for subject, outcomes in before.items():
        checks += [
            Check(f"python: {name}", f"with the release: {outcome}\nnow: {now[subject].get(name, 'it is gone')}")
            for name, outcome in outcomes.items()
            if now[subject].get(name) != outcome
        ] or [Check(f"python: {subject}")]
    return checks
