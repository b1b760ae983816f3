"""Reads and writes tests/jobs.txt, for "./dev test --long". The standard input is what "ctest --show-only=json-v1" prints.

    jobs.py choose ROUND LEFT NAME...             the oldest of these jobs that fill ROUND seconds, or the LEFT seconds if they are fewer
    jobs.py record COMMIT ENDED NOTES NAME...     notes how these jobs have ended, by the files of results.sh. COMMIT "-": only their durations
    jobs.py overdue NAME...                       those of these jobs that are overdue, the oldest first
"""

import json
import os
import subprocess
import sys
from dataclasses import dataclass
from datetime import datetime, UTC
from pathlib import Path

TESTS = Path(__file__).resolve().parents[2]
TABLE = TESTS / "jobs.txt"
NEVER = "-"
OVERDUE_COMMITS = 300
LONGEST_S = 600
HEAD = """\
# Every test: its seconds and its seconds of processor time on two cores, and the commit and time (UTC) of its last pass in "./dev test --long".
# A commit without a time means that the test has failed since.
# Only that command writes this file. The durations decide how many tests run side by side.
"""


@dataclass
class Row:
    seconds: int
    processor_seconds: int
    commit: str = NEVER
    passed: str = NEVER  # also after a failure. It sorts before every time


@dataclass(frozen=True)
class Booking:
    """What ctest reserves for a job."""

    seconds: float
    share: float  # of the machine


def read_table() -> dict[str, Row]:
    rows = {}
    for number, line in enumerate(TABLE.read_text().splitlines(), 1):
        if not line or line.startswith("#"):
            continue
        try:
            name, seconds, used, commit, passed = line.split()
            rows[name] = Row(int(seconds), int(used), commit, passed)
        except ValueError:
            sys.exit(f"line {number} of tests/jobs.txt is not a job: {line}\nAfter a conflict in a merge, keep each job's row with the later time.")
    return rows


def write_table(rows: dict[str, Row]) -> None:
    lines = (f"{name} {row.seconds} {row.processor_seconds} {row.commit} {row.passed}\n" for name, row in sorted(rows.items()))
    new = TABLE.with_suffix(".new")
    new.write_text(HEAD + "".join(lines))
    new.replace(TABLE)


def read_bookings() -> dict[str, Booking]:
    tenths = 10 * len(os.sched_getaffinity(0))
    bookings = {}
    for test in json.load(sys.stdin)["tests"]:
        given = {one["name"]: one["value"] for one in test["properties"]}
        share = 1 if given.get("RUN_SERIAL") else min(1, given.get("PROCESSORS", 1) / tenths)
        bookings[test["name"]] = Booking(given.get("COST", 0), share)
    return bookings


def oldest_first(names: list[str], rows: dict[str, Row]) -> list[str]:
    return sorted(dict.fromkeys(names), key=lambda name: rows[name].passed if name in rows else NEVER)


def choose(names: list[str], bookings: dict[str, Booking], round_s: int, left_s: int) -> list[str]:
    chosen: list[str] = []
    booked_s = 0.0
    for name in oldest_first(names, read_table()):
        booking = bookings[name]
        # The time of one round is enough for any job. Otherwise one run on a busy machine could cost a job all its later turns.
        if min(booking.seconds, round_s) > left_s:
            continue
        booked_s += booking.seconds * booking.share
        if chosen and booked_s > min(round_s, left_s):
            break
        chosen.append(name)
    return chosen


def incomplete(notes: Path) -> set[str]:
    """Returns the jobs that were skipped, or have skipped a check that no other job makes."""
    expected = tuple(line for line in (TESTS / "harness/runner/expected_skips.txt").read_text().splitlines() if line and not line.startswith("#"))
    lines = notes.read_text(errors="replace").splitlines()
    return {line.split(": ")[1] for line in lines if line.startswith("skipped: ") and not line.endswith(expected)}


def record(names: list[str], known: set[str], commit: str, ended: Path, notes: Path) -> None:
    rows = {name: row for name, row in read_table().items() if name in known}
    now = datetime.now(UTC).strftime("%Y-%m-%dT%H:%M")
    left_out = incomplete(notes)
    outcomes = {name: rest for name, *rest in map(str.split, ended.read_text().splitlines())}
    for name in names:
        if name not in outcomes:
            if commit != NEVER and name in rows:
                rows[name].passed = NEVER
            continue
        checks, seconds, used = outcomes[name]
        if checks == "0":
            continue
        row = rows.setdefault(name, Row(0, 0))
        row.seconds, row.processor_seconds = max(1, int(seconds)), int(used)
        if commit != NEVER and name not in left_out:
            row.commit, row.passed = commit, now
        if row.seconds > 1.5 * LONGEST_S:
            print(f"{name} took {row.seconds} s: split it into jobs of about {LONGEST_S} s at most")
    write_table(rows)


def commit_times(*arguments: str) -> list[str]:
    """Returns nothing where the checkout lacks the history."""
    command = ["git", "-C", str(TESTS), "log", "--format=%cd", "--date=format-local:%Y-%m-%dT%H:%M", *arguments]
    return subprocess.run(command, capture_output=True, text=True, env={**os.environ, "TZ": "UTC"}).stdout.split()


def history_of(row: Row) -> str:
    if row.commit == NEVER:
        return "has never passed"
    if row.passed == NEVER:
        return f"has failed; it last passed at {row.commit}"
    return f"last passed at {row.commit}, {row.passed}"


def print_overdue(names: list[str], bookings: dict[str, Booking]) -> None:
    """A job is overdue if it has not passed since the newest release, or for many commits. Times, unlike ids, survive a rebase."""
    newest_release = next(line.split()[0] for line in (TESTS / "releases/commits.txt").read_text().splitlines() if line[:1].isalnum())
    limit = max(["0", *commit_times("-1", newest_release), *commit_times("-1", f"--skip={OVERDUE_COMMITS}")])
    rows = read_table()
    late = [name for name in oldest_first(names, rows) if name not in rows or rows[name].passed < limit]
    for name in late:
        print(f"{name:<44} {history_of(rows.get(name, Row(0, 0)))}")
    minutes = sum(bookings[name].seconds * bookings[name].share for name in late) / 60
    print(f"{len(late)} of {len(set(names))} jobs are overdue" + (f", and need about {minutes:.0f} minutes" if late else ""))


def main(command: str, *words: str) -> None:
    bookings = read_bookings()
    if command == "choose":
        print(*choose(list(words[2:]), bookings, int(words[0]), int(words[1])), sep="\n")
    elif command == "record":
        record(list(words[3:]), set(bookings), words[0], Path(words[1]), Path(words[2]))
    else:
        print_overdue(list(words), bookings)


if __name__ == "__main__":
    main(*sys.argv[1:])
