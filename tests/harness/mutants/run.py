#!/usr/bin/env python3
"""Applies the mutants of table.txt, one after the other, to a copy of the tree in build/mistakes, and shows whether their checker catches them.

    ./dev search mutants unit|store|group|cluster [SEEDS] [WORD...] [OPTION...]
    tests/harness/mutants/run.py --places     only whether every patch still applies

Words choose mutants by a part of their file name or description, and "2/4" every fourth one, from the second on. Options go to the cluster's scenario.
A mutant is caught if it compiles, a run fails with it, and the same run passes without it.
"""

from __future__ import annotations

import dataclasses
import itertools
import os
import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
TABLE = ROOT / "tests" / "harness" / "mutants" / "table.txt"
COPY = ROOT / "build" / "mistakes"
LOG = ROOT / "build" / "mistakes.log"
CTEST = "ctest --test-dir build/dev --output-on-failure --no-tests=error -L 'unit|program'"


class Undecided(Exception):
    """Neither caught nor missed."""


# ---- the table ----


@dataclasses.dataclass
class Patch:
    file: str  # in src
    right: str = ""
    wrong: str = ""

    def apply(self, tree: Path) -> str:
        """Returns the patched file."""
        path = tree / "src" / self.file
        source = path.read_text() if path.is_file() else ""
        wrong = self.wrong.replace("; ", ";\n").replace("... ", "...\n")  # on one line the compiler warns of misleading indentation
        patched, count = re.subn(r"\s+".join(map(re.escape, self.right.split())), lambda m: wrong.replace("...", m[0]), source)
        if count != 1:
            raise Undecided(f"src/{self.file} has this text {count} times instead of once: {self.right.strip()}")
        return patched


@dataclasses.dataclass
class Mutant:
    checker: str
    form: str  # the words after the checker's name
    what: str
    patches: list[Patch] = dataclasses.field(default_factory=list)


def read_table() -> list[Mutant]:
    mutants: list[Mutant] = []
    file = last = ""
    for number, line in enumerate(TABLE.read_text().splitlines(), 1):
        sign, text = line[:1], line[2:]
        if row := re.fullmatch(rf"({'|'.join(CHECKERS)})\b ?([^:]*): (.+)", line):
            mutants.append(Mutant(*row.groups()))
        elif sign == "@":
            file = text
        elif sign == "-":
            if last != "-":
                mutants[-1].patches.append(Patch(file))
            mutants[-1].patches[-1].right += f" {text}"
        elif sign == "+" and last in ("-", "+"):
            mutants[-1].patches[-1].wrong += f" {text}"
        elif sign not in ("", "#"):
            sys.exit(f"{TABLE}:{number}: this is neither a mutant nor a part of a patch")
        last = sign
    return mutants


def applies(mutant: Mutant) -> bool:
    try:
        if not [patch.apply(ROOT) for patch in mutant.patches]:
            raise Undecided("it has no patch")
    except Undecided as why:
        print(f'{TABLE.relative_to(ROOT)}, "{mutant.what}": {why}')
        return False
    return True


# ---- the copy ----


def run(command: str) -> tuple[int, str]:
    done = subprocess.run(command, shell=True, cwd=COPY, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
    with LOG.open("a") as log:
        log.write(f"$ {command}\n{done.stdout if done.returncode else ''}")
    return done.returncode, done.stdout


def copy_tree() -> None:
    """Only what differs is written, so that the next run builds only that."""
    listed = subprocess.run(
        ["git", "-C", ROOT, "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
        capture_output=True,
        text=True,
        check=True,
    ).stdout
    names = {name for name in listed.split("\0") if name and (ROOT / name).is_file()}
    for name in names:
        source, target = ROOT / name, COPY / name
        if not target.exists() or target.read_bytes() != source.read_bytes():
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(source, target)
            target.chmod(source.stat().st_mode)
    for folder in ("src", "tests", "include"):
        for old in (COPY / folder).rglob("*"):
            if old.is_file() and str(old.relative_to(COPY)) not in names:
                old.unlink()
    for made in ("raft", "web"):
        link = COPY / "build" / made
        link.parent.mkdir(exist_ok=True)
        if (ROOT / "build" / made).exists() and not link.exists():
            link.symlink_to(ROOT / "build" / made)


def build(targets: str) -> None:
    if run(f"cmake --build build/dev --target {targets}")[0]:
        raise Undecided("it does not compile")


# ---- the checkers: each builds what it needs and yields the runs that may catch a mutant ----


@dataclasses.dataclass(frozen=True)
class Run:
    name: str
    targets: str
    command: str
    reason: str = ""  # finds in the output what the checker says. A failure without it is not its verdict


@dataclasses.dataclass
class Wishes:
    seeds: int
    options: list[str]


def unit(folders: str, _: Wishes) -> Iterator[Run]:
    """Yields the tests that fail among others. They run again alone, as they may be flaky."""
    if "/" in folders:
        folder, name = folders.split("/")
        yield Run(folders, f"{folder}_tests" if name.startswith("test_") else {"program": "crocket"}.get(folder, folder), f"{CTEST} -R '^{folders}$'")
        return
    own = shlex.quote(f"^({'|'.join(folders.split())})/test_")
    # check-mistakes fails with every mutant, because its patch no longer applies.
    for targets, choice in (" ".join(f"{folder}_tests" for folder in folders.split()), f"-R {own}"), ("all", f"-E {own}'|^check-mistakes'"):
        build(targets)
        for stop in "--stop-on-failure", "":
            code, output = run(f"{CTEST} -LE patient {stop} -j {10 * (os.cpu_count() or 1)} {choice}")
            if code == 0:
                break
            for name in re.findall(r"^\s*\d+ - (\S+) \(", output, re.MULTILINE):
                yield Run(name, targets, f"{CTEST} -R '^{name}$'")


def store(_: str, wishes: Wishes) -> Iterator[Run]:
    program = "store_test_crash_sim"
    yield Run("the fixed seeds", program, f"SIM_SEEDS=1 build/dev/tests/{program}")
    for seed in range(2, 1 + (wishes.seeds or 4000)):
        yield Run(f"seed {seed}", program, f"SIM_SEED={seed} build/dev/tests/{program}")


def group(form: str, wishes: Wishes) -> Iterator[Run]:
    for n in range(1, 1 + (wishes.seeds or 300)):
        words = re.sub(r"\bN", str(n), form) if form.startswith("--failures") else f"{form} 1 {n}".strip()
        yield Run(f"group {words}", "group", f"build/dev/tests/group {words}", r"((?:\w+: )?seed \d+ (?:fails at|ends by) .*)")


def cluster(_: str, wishes: Wishes) -> Iterator[Run]:
    options = shlex.join(["--cycles", "8", "--fault", "isolate", "--fault", "unplug", "--fault", "freeze", *wishes.options])
    driver = "PYTHONPATH=tests:tools python3 -B -m server.campaign cluster --crocket build/dev/crocket --results ''"
    yield Run("the scenario", "crocket cluster_load stepped_clock far_line", f"{driver} {options}", r"FAILED with seed \d+: (.*)")


CHECKERS = {"unit": unit, "store": store, "group": group, "cluster": cluster}


# ---- the verdict ----


def first_failure(mutant: Mutant, wishes: Wishes) -> tuple[Run, str] | None:
    originals = {path: path.read_text() for path in (COPY / "src" / patch.file for patch in mutant.patches)}
    built = ""
    try:
        for patch in mutant.patches:
            (COPY / "src" / patch.file).write_text(patch.apply(COPY))
        for attempt in CHECKERS[mutant.checker](mutant.form, wishes):
            if attempt.targets != built:
                build(built := attempt.targets)
            code, output = run(attempt.command)
            if code:
                return attempt, output
        return None
    finally:
        for path, source in originals.items():
            path.write_text(source)


def catches(mutant: Mutant, wishes: Wishes, passing: set[Run]) -> str | None:
    """Returns what has caught it. passing: the runs that are known to pass without a mutant."""
    if not (failure := first_failure(mutant, wishes)):
        return None
    attempt, output = failure
    if attempt not in passing:
        build(attempt.targets)
        if run(attempt.command)[0]:
            raise Undecided(f"{attempt.name} fails without a mutant, too")
        passing.add(attempt)
    if not attempt.reason:
        return attempt.name
    if not (reason := re.search(attempt.reason, output)):
        raise Undecided(f"{attempt.name} ends without a verdict")
    return f"{attempt.name}: {reason[1]}"


def main(arguments: list[str]) -> int:
    if arguments == ["--places"]:
        return 0 if all([applies(mutant) for mutant in read_table()]) else 1
    if "--help" in arguments[:2]:
        print(__doc__)
        return 0
    if not arguments or arguments[0] not in CHECKERS:
        sys.exit(__doc__)
    words = list(itertools.takewhile(lambda word: not word.startswith("-"), arguments[1:]))
    wishes = Wishes(0, arguments[1 + len(words) :])
    if words and (seeds := re.fullmatch(r"(?:SEEDS=)?(\d+)", words[0])):
        wishes.seeds, words = int(seeds[1]), words[1:]
    chosen = [m for m in read_table() if m.checker == arguments[0]]
    if share := re.fullmatch(r"([1-9]\d*)/([1-9]\d*)", " ".join(words)):
        chosen, words = chosen[int(share[1]) - 1 :: int(share[2])], []
    chosen = [m for m in chosen if not words or any(word in f"{m.what} {[p.file for p in m.patches]}" for word in words)]
    if not chosen:
        print(f"no mutant has {' or '.join(words)} in its file name or description")
    if not chosen or not all([applies(mutant) for mutant in chosen]):
        return 2
    LOG.write_text("")
    copy_tree()
    if run("cmake --preset dev -DTEST_SECONDS=120 $BUILD_OPTIONS")[0]:
        print(f"cmake cannot configure {COPY}: see {LOG}")
        return 2
    caught = 0
    passing: set[Run] = set()
    for mutant in chosen:
        try:
            by = catches(mutant, wishes, passing)
            caught += by is not None
            print(f"caught      {mutant.what}\n            {by}" if by else f"NOT CAUGHT  {mutant.what}", flush=True)
        except Undecided as why:
            print(f"UNDECIDED   {mutant.what}\n            {why}", flush=True)
    print(f"{caught} of {len(chosen)} mutants caught; the output of what failed is in {LOG.relative_to(ROOT)}")
    return 0 if caught == len(chosen) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
