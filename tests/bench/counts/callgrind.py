"""Starts a program under callgrind, and reads what that writes."""

import re
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

# Valgrind shows programs the same processor on all that have AVX2. It counts each byte of a "rep movsb" as an instruction.
# The number of arenas would depend on that of the cores.
TUNABLES = "glibc.cpu.x86_rep_movsb_threshold=0x7fffffff:glibc.cpu.x86_rep_stosb_threshold=0x7fffffff:glibc.malloc.arena_max=16"
PRELOADED = "turns.so"
# The calls with which turns.c waits, and those that it makes in the place of others.
NOT_COUNTED = {"futex", "ppoll"}
# With this call glibc extends a thread's heap by a page, once in the life of the process.
NOT_COUNTED |= {"mprotect"}
STANDS_FOR = {"getpgid": "futex", "getsid": "poll", "epoll_pwait": "epoll_wait"}
CALL = re.compile(r"SYSCALL\[\d+,\d+\]\(\d+\) (?:sys_)?(\w+) ?\( ?(\w*)")


@dataclass
class Profile:
    instructions: Counter[str] = field(default_factory=Counter)  # by function, without those that it calls
    calls: Counter[str] = field(default_factory=Counter)  # by system call

    def subtract(self, other: Profile) -> None:
        self.instructions.subtract(other.instructions)
        self.calls.subtract(other.calls)


def command(dump: Path, trace: Path) -> list[str]:
    counting = ["--tool=callgrind", "--instr-atstart=no", "--separate-recs=1", "--compress-strings=no", f"--callgrind-out-file={dump}"]
    return ["valgrind", *counting, "--vgdb=no", "--trace-syscalls=yes", f"--log-file={trace}"]


def instructions(dump: Path) -> Counter[str]:
    found: Counter[str] = Counter()
    library, function, is_call = "", "", False
    for line in dump.read_text().splitlines():
        if line.startswith("ob="):
            library = line[3:]
        elif line.startswith("fn="):
            function = line[3:]
        elif line.startswith("calls="):
            is_call = True  # the next line has the cost of the call
        elif line and line[0] in "0123456789+-*":
            takes_turns = function == "syscall" or (library.endswith(PRELOADED) and function != "clock_gettime")
            if not is_call and not takes_turns:
                found[function] += int((line.split() + ["0"])[1])
            is_call = False
    return found


def system_calls(trace: str, control: int) -> Counter[str]:
    """control: the descriptor over which the driver commands the process."""
    own = {("read", str(control)), ("write", str(control))}
    return Counter(STANDS_FOR.get(name, name) for name, fd in CALL.findall(trace) if name not in NOT_COUNTED and (name, fd) not in own)
