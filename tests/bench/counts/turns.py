"""Runs processes one at a time, with a clock that only the driver moves. turns.c is their side of it."""

import os
import re
import select
import socket
import struct
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from harness.protocols import is_readable

from . import callgrind

RUN, HOLD, BEGIN, END = range(4)
CONTROL = 900  # a descriptor that the processes do not use
PATIENCE_S = 600  # of real time for one turn; only a process that spins needs it
PATIENCE_MS = 60000  # of the processes' time
STEP_MS = 100
THREAD_STATE = re.compile(r"^(?:State|voluntary_ctxt_switches|nonvoluntary_ctxt_switches):\s+(\w+)", re.MULTILINE)


class Stuck(Exception):
    """A process has ended, or does not do what the driver waits for."""


class Process:
    def __init__(self, name: str, command: list[str], folder: Path, environment: dict[str, str], counted: bool) -> None:
        self.name = name
        self.held = False  # its threads get no turns, while its clock goes on
        self.log, self.dump, self.trace = (folder / f"{name}.{kind}" for kind in ("log", "callgrind", "trace"))
        self.dumps = self.traced = 0
        self.control, theirs = socket.socketpair()
        if counted:
            command = callgrind.command(self.dump, self.trace) + command
            environment = {**environment, "COUNTS_VALGRIND": "yes"}
        with theirs, self.log.open("w") as log:
            os.dup2(theirs.fileno(), CONTROL)
            pipes: dict[str, Any] = dict(stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, bufsize=0)
            self.child = subprocess.Popen(command, env=environment, cwd=folder, pass_fds=[CONTROL], **pipes)
            os.close(CONTROL)

    def threads(self) -> list[list[str]]:
        try:
            return [THREAD_STATE.findall(status.read_text()) for status in sorted(Path(f"/proc/{self.child.pid}/task").glob("*/status"))]
        except OSError:
            return [["ending"]]

    def is_asleep(self) -> bool:
        """Threads are read one after the other. If none has run between two readings, all have slept at the same time."""
        first = self.threads()
        return all(thread[:1] == ["S"] for thread in first) and first == self.threads()

    def run(self, command: int = RUN, ms: int = 0) -> bool:
        """Gives turns until no thread can go on. Returns whether any could."""
        end, pause_s = time.monotonic() + PATIENCE_S, 0.02
        try:
            self.control.sendall(struct.pack("ii", command, ms))
            while not select.select([self.control], [], [], pause_s)[0]:
                pause_s = min(2 * pause_s, 0.5)
                if self.is_asleep() and not is_readable(self.control):
                    self.control.sendall(struct.pack("ii", RUN, 0))  # the thread whose turn it is waits for a lock, a signal or a thread
                if time.monotonic() > end:
                    raise Stuck(f"a thread of the {self.name} has run for {PATIENCE_S} s: does it wait by spinning?")
            return bool(struct.unpack("i", self.control.recv(4))[0])
        except (OSError, struct.error):
            raise Stuck(f"the {self.name} has ended with {self.child.wait()}") from None

    def rest(self) -> None:
        """Waits for threads that have lost their turn while they were blocked."""
        end = time.monotonic() + PATIENCE_S
        while not self.is_asleep():
            if self.child.poll() is not None or time.monotonic() > end:
                raise Stuck(f"the {self.name} has ended, or does not come to rest")
            time.sleep(0.01)

    def begin_count(self) -> None:
        self.run(BEGIN)
        self.traced = self.trace.stat().st_size

    def end_count(self) -> callgrind.Profile:
        self.run(END)
        self.dumps += 1
        trace = self.trace.read_bytes()[self.traced :].decode(errors="replace")
        return callgrind.Profile(callgrind.instructions(Path(f"{self.dump}.{self.dumps}")), callgrind.system_calls(trace, CONTROL))


class Machine:
    def __init__(self, folder: Path, programs: Path) -> None:
        self.folder, self.programs = folder, programs
        self.processes: list[Process] = []

    def start(self, name: str, command: list[str], counted: bool) -> Process:
        environment = {
            "PATH": os.environ["PATH"],
            "HOME": str(self.folder),
            "TZ": "UTC0",
            "GLIBC_TUNABLES": callgrind.TUNABLES,
            "CROCKET_SANDBOX": "off",  # valgrind has to write its files
            "LD_PRELOAD": str(self.programs / callgrind.PRELOADED),
            "LD_BIND_NOW": "yes",
            "COUNTS_CONTROL": str(CONTROL),
            "COUNTS_SEED": str(len(self.processes)),
        }
        self.processes.append(Process(name, command, self.folder, environment, counted))
        return self.processes[-1]

    def kill(self, process: Process) -> None:
        process.child.kill()
        process.child.wait()
        self.processes.remove(process)

    def settle(self) -> None:
        while any([process.run() for process in self.processes if not process.held]):
            pass

    def pass_time(self, ms: int, step_ms: int) -> None:
        for _ in range(ms // step_ms):
            for process in self.processes:
                process.run(HOLD if process.held else RUN, step_ms)
            self.settle()

    def rest(self) -> None:
        for process in self.processes:
            process.rest()
        self.settle()

    def until(self, what: str, has_happened: Callable[[], Any]) -> None:
        """Time passes only if nothing else is left to do."""
        self.settle()
        for _ in range(PATIENCE_MS // STEP_MS):
            if has_happened():
                return
            self.rest()
            if not has_happened():
                self.pass_time(STEP_MS, STEP_MS)
        raise Stuck(f"waited in vain for {what}")

    def adopt(self, connection: socket.socket) -> socket.socket:
        """Returns a socket for the connection that lets the processes run whenever its reader would wait."""
        machine = self

        class Adopted(socket.socket):
            def await_data(self) -> None:
                if not is_readable(self):
                    machine.until("a response", lambda: is_readable(self))

            def recv(self, *arguments: Any) -> bytes:
                self.await_data()
                return super().recv(*arguments)

            def recv_into(self, *arguments: Any, **more: Any) -> int:
                self.await_data()
                return super().recv_into(*arguments, **more)

        adopted = Adopted(fileno=connection.detach())
        adopted.settimeout(PATIENCE_S)
        return adopted
