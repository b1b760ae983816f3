"""The table of counts, and the profiles behind its rows."""

import platform
import subprocess
from collections import defaultdict
from pathlib import Path
from typing import NamedTuple

from .callgrind import Profile

ALLOWED = 0.05
TOOLCHAIN = "# counted on "
HEAD = "# For each message. ./dev test counts --write rewrites this file: see README.md.\n"


class Counts(NamedTuple):
    instructions: float
    calls: float

    @classmethod
    def of(cls, profile: Profile, messages: int) -> Counts:
        return cls(round(sum(profile.instructions.values()) / messages), round(sum(profile.calls.values()) / messages, 4))


def toolchain() -> str:
    """What the counts depend on, besides the sources."""
    has_avx2 = "avx2" in Path("/proc/cpuinfo").read_text().split()
    macros = subprocess.run(["cc", "-E", "-P", "-"], input="__clang_major__ __GNUC__", capture_output=True, text=True, check=True)
    clang, gcc = macros.stdout.split()
    compiler = f"clang {clang}" if clang.isdigit() else f"gcc {gcc}"
    return f"{platform.machine()}{' with AVX2' * has_avx2}, {compiler}, {' '.join(platform.libc_ver())}, Python {platform.python_version()}"


def read(path: Path) -> tuple[str, dict[str, Counts]]:
    """Returns the toolchain and the rows."""
    lines = path.read_text().splitlines() if path.exists() else []
    made_on = next((line.removeprefix(TOOLCHAIN) for line in lines if line.startswith(TOOLCHAIN)), toolchain())
    rows = (line.split("\t") for line in lines if not line.startswith("#"))
    return made_on, {name: Counts(float(instructions), float(calls)) for name, instructions, calls in rows}


def write(path: Path, rows: dict[str, Counts]) -> None:
    lines = [f"{name}\t{counts.instructions:.0f}\t{counts.calls:.4f}\n" for name, counts in rows.items()]
    path.write_text(f"{HEAD}{TOOLCHAIN}{toolchain()}\n# row\tinstructions\tsystem calls\n{''.join(lines)}")


def changes(now: Counts, before: Counts) -> list[float]:
    return [new / old - 1 if old else float(new > 0) for new, old in zip(now, before, strict=False)]


def write_profile(path: Path, profile: Profile, messages: int) -> None:
    parts = ("system call", profile.calls, 4), ("function", profile.instructions, 1)
    lines = [(round(n / messages, digits), kind, name) for kind, part, digits in parts for name, n in part.most_common()]
    path.write_text("".join(f"{n}\t{kind}\t{name}\n" for n, kind, name in lines if n))


def differences(now: Path, before: Path, most: int = 12) -> list[str]:
    """Returns the system calls that differ between two profiles, and the functions that differ most."""
    change: defaultdict[tuple[str, str], float] = defaultdict(float)
    for path, sign in (now, 1), (before, -1):
        for n, kind, name in (line.split("\t") for line in path.read_text().splitlines()):
            change[kind, name] += sign * float(n)
    ranked = sorted(change.items(), key=lambda item: -abs(item[1]))
    calls = [f"{n:+10.3f}  {name}()" for (kind, name), n in ranked if kind == "system call" and abs(n) >= 0.001]
    return calls + [f"{n:+10.0f}  {name}" for (kind, name), n in ranked if kind == "function" and abs(n) >= 1][:most]
