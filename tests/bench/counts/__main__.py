"""Counts instructions and system calls for each message, and compares them with the table."""

import argparse
import os
import shutil
import subprocess
import sys
import sysconfig
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness.isolation import ALONE, CANNOT, Aborted, isolated

from . import callgrind, cases, table
from .table import ALLOWED, Counts

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
AT_ONCE = 4  # cases; each has one thread running, or none
ADVICE = """\
Win it back: {profiles}/ROW.tsv has the cost of each function, and --against compares it with that of an earlier run.
If it is the price of something, raise the counts with "./dev test counts --write", and give the reason in the commit."""


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev test counts", description=__doc__)
    add = parser.add_argument
    add("cases", nargs="*", metavar="CASE", help="only these: " + ", ".join(cases.CASES))
    add("--write", action="store_true", help="put the counts into the table")
    add("--crocket", type=Path, metavar="FILE", help="count this executable, and libcrocket.so in its folder, instead of a release build")
    add("--table", type=Path, metavar="FILE", default=HERE / "counts.tsv", help="another table")
    add("--profiles", type=Path, metavar="DIR", default=ROOT / "build/counts", help="folder for profiles and logs (default build/counts)")
    add("--against", type=Path, metavar="DIR", help="name the functions that differ most from the profiles in this folder")
    options = parser.parse_args()
    options.crocket = (options.crocket or ROOT / "build/release/crocket").resolve()
    options.profiles = options.profiles.resolve()
    if unknown := [name for name in options.cases if name not in cases.CASES]:
        parser.error(f"there is no case {unknown[0]}; the cases are {', '.join(cases.CASES)}")
    if not os.access(options.crocket, os.X_OK):
        parser.error(f"{options.crocket} is no executable")
    if options.against and options.against.resolve() == options.profiles:
        parser.error("this run would overwrite the profiles of --against: name another folder with --profiles")
    return options


def build_programs(programs: Path, library: Path) -> None:
    cc = ["cc", "-std=c23", "-D_GNU_SOURCE", "-O2", "-pthread", "-Wall"]
    subprocess.run([*cc, "-shared", "-fPIC", "-o", programs / callgrind.PRELOADED, HERE / "turns.c"], check=True)
    if library.exists():
        linked = [f"-I{ROOT}/include", str(library), f"-Wl,-rpath,{library.parent}"]
        subprocess.run([*cc, "-o", programs / "client", HERE / "client.c", *linked], check=True)
        package = shutil.copytree(ROOT / "python/crocket", programs / "crocket")
        for file in library, ROOT / "include/crocket/crocket.h":
            shutil.copy(file, package)
        shutil.copy(HERE / "client.py", programs)
        extension = [f"-I{ROOT}/include", f"-I{sysconfig.get_path('include')}", *map(str, ROOT.glob("python/extension/*.c"))]
        subprocess.run([*cc, "-shared", "-fPIC", "-fvisibility=hidden", "-o", package / "_fast.abi3.so", *extension], check=True)
    (programs / "memory").mkdir()


def count_case(name: str, options: argparse.Namespace, programs: Path) -> dict[str, Counts]:
    """Returns no rows if the case fails."""
    try:
        profiles = isolated(cases.count, name, options.crocket, programs, options.profiles)
    except Aborted as failure:
        print(f"{failure}\nFAIL  {name} could not be counted; the logs are {options.profiles}/{name}.*.log")
        return {}
    for row, profile in profiles.items():
        table.write_profile(options.profiles / f"{row}.tsv", profile, cases.CASES[name].messages)
    return {row: Counts.of(profile, cases.CASES[name].messages) for row, profile in profiles.items()}


def show(row: str, now: Counts, before: Counts | None, options: argparse.Namespace) -> None:
    instructions, calls = (f"{change:+.1%}" for change in table.changes(now, before)) if before else ("", "")
    print(f"{row:<22}{now.instructions:>12.0f}{instructions:>9}{now.calls:>15.4f}{calls:>9}", flush=True)
    if options.against and (options.against / f"{row}.tsv").exists():
        for line in table.differences(options.profiles / f"{row}.tsv", options.against / f"{row}.tsv"):
            print(f"    {line}")


def judge(counted: dict[str, Counts], known: dict[str, Counts], options: argparse.Namespace) -> int:
    """Returns the number of rows that fail."""
    failed = 0
    for row, now in counted.items():
        changes = dict(zip(("instructions", "system calls"), table.changes(now, known[row]), strict=False)) if row in known else {}
        above = [f"{change:.1%} more {what}" for what, change in changes.items() if change > ALLOWED]
        if above or not changes:
            print(f"FAIL  {row}: {' and '.join(above)} than in {options.table}" if above else f"FAIL  {row} is not in {options.table}")
            failed += 1
        elif min(changes.values()) < -ALLOWED:
            print(f'{row} costs less than the table allows: keep that with "./dev test counts --write"')
    if failed:
        print(ADVICE.format(profiles=options.profiles))
    return failed


def main() -> int:
    options = parse_options()
    if subprocess.run([*ALONE, "true"], capture_output=True).returncode:
        print("skipped: it needs root or user namespaces")
        return CANNOT
    library = options.crocket.with_name("libcrocket.so")
    names = options.cases or list(cases.CASES)
    if not library.exists() and (left_out := [name for name in names if cases.CASES[name].needs_library]):
        print(f"skipped: {', '.join(left_out)}: there is no {library}")
        names = [name for name in names if name not in left_out]
    made_on, known = table.read(options.table)
    is_comparable = made_on == table.toolchain()
    options.profiles.mkdir(parents=True, exist_ok=True)
    counted: dict[str, Counts] = {}
    broken = 0
    print(f"{'for each message':<22}{'instructions':>12}{'':>9}{'system calls':>15}", flush=True)
    with tempfile.TemporaryDirectory() as programs, ThreadPoolExecutor(AT_ONCE) as pool:
        build_programs(Path(programs), library)
        for rows in pool.map(lambda name: count_case(name, options, Path(programs)), names):
            broken += not rows
            counted |= rows
            for row, now in rows.items():
                show(row, now, known.get(row), options)
    failed = 0
    if options.write:
        is_whole = len(names) == len(cases.CASES) and not broken
        table.write(options.table, known | counted if is_comparable and not is_whole else counted)
        print(f"wrote {options.table}")
    elif is_comparable:
        failed = judge(counted, known, options)
    elif not broken:
        print(f"skipped: the table is for {made_on}, and this is {table.toolchain()}")
        return CANNOT
    print(f"{len(counted) - failed} passed, {failed + broken} failed")
    return 1 if failed or broken else 0


if __name__ == "__main__":
    sys.exit(main())
