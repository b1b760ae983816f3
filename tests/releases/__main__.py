"""Runs what worked with a release against a new build. Exit code 1: something differs that differences.txt does not list; 77: skipped."""

import argparse
import re
import shutil
import sys
import textwrap
import time
import traceback
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, as_completed
from functools import partial
from pathlib import Path

from harness.isolation import CANNOT, can_isolate

from . import Build, Check
from .own_tests import OwnTests

HERE = Path(__file__).resolve().parent
AT_ONCE = 6  # most of their time is waiting, and two wait for their turn
Job = Callable[[], list[Check]]


def read_differences() -> dict[str, str]:
    """Returns the reason for each name."""
    rows = {}
    for line in (HERE / "differences.txt").read_text().splitlines():
        if line.strip() and not line.startswith("#"):
            name, _, reason = (part.strip() for part in line.rpartition(" | "))
            if not name or not reason:
                sys.exit(f"FAIL  differences.txt: a row is NAME | REASON, not: {line}")
            rows[name] = reason
    return rows


def matches(row: str, name: str) -> bool:
    return re.fullmatch(".*".join(map(re.escape, row.split("*"))), name) is not None


def run_job(name: str, job: Job) -> tuple[str, list[Check]]:
    began = time.monotonic()
    try:
        checks = job() or [Check(name, "it has checked nothing", can_be_intended=False)]
    except Exception:
        checks = [Check(name, traceback.format_exc(), can_be_intended=False)]
    return f"{name}: {len(checks)} checks, {time.monotonic() - began:.0f} s", checks


def run_jobs(jobs: dict[str, Job], is_complete: bool) -> int:
    differences, used, passed, failed = read_differences(), set(), 0, 0
    with ThreadPoolExecutor(AT_ONCE) as pool:
        for future in as_completed([pool.submit(run_job, *job) for job in jobs.items()]):
            summary, checks = future.result()
            for check in checks:
                rows = [row for row in differences if check.wrong and check.can_be_intended and matches(row, check.name)]
                used.update(rows)
                if rows:
                    print(f"intended  {check.name}  ({differences[rows[0]]})")
                if rows or not check.wrong:
                    passed += 1
                else:
                    failed += 1
                    print(f"FAIL  {check.name}\n{textwrap.indent(check.wrong.rstrip(), '      ')}")
            print(summary, flush=True)
    for row in differences.keys() - used if is_complete else ():
        failed += 1
        print(f"FAIL  differences.txt: {row}\n      It does not differ: remove the row.")
    print(f"{passed} passed, {failed} failed")
    return int(failed > 0)


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m releases", description=__doc__)
    parser.add_argument("--release", type=Path, required=True, help="its sources, built in build/dev below them")
    parser.add_argument("--built", type=Path, required=True, help="the new build")
    parser.add_argument("--java", type=Path, required=True, help="the folder with RocketMQ's client for Java")
    parser.add_argument("--work", type=Path, required=True, help="a folder that is emptied, and keeps the logs")
    parser.add_argument("only", nargs="*", metavar="JOB", help="only the jobs with this in their names")
    options = parser.parse_args()
    if not can_isolate():
        print("skipped: this takes root or user namespaces, and nftables")
        return CANNOT
    release, work = options.release.resolve(), options.work.resolve()
    old, new = Build(release, release / "build/dev"), Build(HERE.parents[1], options.built.resolve())
    shutil.rmtree(work, ignore_errors=True)
    own = OwnTests(old, new, options.java, work)
    jobs: dict[str, Job] = {  # the longest first
        "new package": partial(own.parts, "new package", "clib_python", "tools"),
        "examples": partial(own.parts, "new package", "examples"),
        "old package": partial(own.parts, "old package", "clib_python"),
        **{f"manual {page}": partial(own.page, page) for page in own.pages()},
        "examples, old package": partial(own.parts, "old package", "examples", quick=True),
    }
    chosen = {name: job for name, job in jobs.items() if not options.only or any(word in name for word in options.only)}
    if not chosen:
        parser.error(f"there is no such job; there are: {'; '.join(jobs)}")
    own.make_trees()
    return run_jobs(chosen, is_complete=not options.only)


sys.exit(main())
