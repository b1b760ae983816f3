"""The machine: processes that the benchmark starts, what they use, and what disturbs them."""

import contextlib
import os
import socket
import subprocess
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

Process = subprocess.Popen[str]
TICKS = os.sysconf("SC_CLK_TCK")

_started: list[Process] = []


class Failure(Exception):
    """A server or client did not do what it was to do."""


def spawn(words: Iterable[object], log: Path, env: Mapping[str, str] | None = None, piped: bool = False) -> Process:
    """Starts a program. Its output goes to the log; if piped, only its standard error."""
    with log.open("a") as file:
        process = subprocess.Popen(
            [str(word) for word in words],
            stdin=subprocess.PIPE if piped else subprocess.DEVNULL,
            stdout=subprocess.PIPE if piped else file,
            stderr=file,
            env={**os.environ, **(env or {})},
            text=True,
        )
    _started.append(process)
    return process


def end(processes: Iterable[Process]) -> None:
    """Kills them: no data is kept, and an orderly stop would first write it all to the disk."""
    ending = [process for process in processes if process in _started]
    for process in ending:
        process.kill()
    for process in ending:
        process.wait()
        _started.remove(process)


def end_all() -> None:
    end(list(_started))


def run(words: Iterable[object], env: Mapping[str, str] | None = None) -> str:
    """Returns the output of a program that ends by itself. crocket bench ends with 1 if a send has failed, but its figures count."""
    command = [str(word) for word in words]
    try:
        done = subprocess.run(command, env={**os.environ, **(env or {})}, capture_output=True, text=True, timeout=180)
    except subprocess.TimeoutExpired as error:
        raise Failure(str(error)) from None
    if done.returncode and '"messages_per_second"' not in done.stdout:
        raise Failure(f"{' '.join(command[:3])} ends with {done.returncode}: {(done.stderr + done.stdout)[-600:]}")
    return done.stdout


def wait_until(what: str, condition: Callable[[], Any], seconds: float = 120) -> None:
    """Asks often at first, as a start of 10 ms is measured with it, and more rarely later, to leave the cores to a JVM."""
    begun = time.monotonic()
    while not condition():
        waited = time.monotonic() - begun
        if waited > seconds:
            raise Failure(f"waited {seconds:.0f} s for {what}")
        time.sleep(max(0.0005, waited / 50))


def succeeds(attempt: Callable[[], object]) -> bool:
    try:
        attempt()
    except Failure:
        return False
    return True


def listens(port: int) -> bool:
    """Is read from the kernel, since a connection would be the floor's only client."""
    for table in ("tcp", "tcp6"):
        with contextlib.suppress(FileNotFoundError):
            for line in Path("/proc/net", table).read_text().splitlines():
                fields = line.split()
                if fields[3] == "0A" and fields[1].endswith(f":{port:04X}"):
                    return True
    return False


def accepts(port: int) -> bool:
    """Is quicker than listens()."""
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def _status(path: Path, name: str) -> int:
    with contextlib.suppress(OSError):  # the thread has ended
        for line in path.read_text().splitlines():
            if line.startswith(name + ":"):
                return int(line.split()[1])
    return 0


def read_bytes(processes: Iterable[Process]) -> int:
    """Returns what they have made the kernel fetch from the disk."""
    return sum(_status(Path(f"/proc/{process.pid}/io"), "read_bytes") for process in processes)


def written_bytes(processes: Iterable[Process]) -> int:
    """Returns what they have given the kernel to write to the disk, whether or not it is there yet."""
    return sum(_status(Path(f"/proc/{process.pid}/io"), "write_bytes") for process in processes)


@contextlib.contextmanager
def profile(file: Path) -> Iterator[None]:
    """Samples all cores, so that servers, client and kernel can be compared."""
    file.parent.mkdir(exist_ok=True)
    perf = spawn(["perf", "record", "--all-cpus", "-g", "--freq", 999, "--output", file, "--", "cat"], file.parent / "perf.log", piped=True)
    assert perf.stdin and perf.stdout
    try:
        print(file=perf.stdin, flush=True)
        if not perf.stdout.readline():  # cat runs when perf is sampling
            raise Failure(f"perf does not start; see {file.parent}/perf.log")
        yield
    finally:
        perf.communicate()  # ends cat
        end([perf])


def memory_mib(processes: Iterable[Process]) -> float:
    return sum(_status(Path(f"/proc/{process.pid}/status"), "RssAnon") for process in processes) / 1024


def wakeups_per_second(processes: list[Process], seconds: float) -> float:
    def so_far() -> dict[Path, int]:
        threads = (thread for process in processes for thread in Path(f"/proc/{process.pid}/task").iterdir())
        return {thread: _status(thread / "status", "voluntary_ctxt_switches") for thread in threads}

    begun, before = time.monotonic(), so_far()
    time.sleep(seconds)
    took = time.monotonic() - begun
    return sum(max(0, count - before.get(thread, 0)) for thread, count in so_far().items()) / took


def _thread_seconds(stats: Iterable[Path], name: str) -> float:
    ticks = 0
    for stat in stats:
        with contextlib.suppress(OSError):
            head, _, rest = stat.read_text().rpartition(")")
            if name in head:
                ticks += sum(map(int, rest.split()[11:13]))
    return ticks / TICKS


def compiler_seconds() -> float:
    """Returns the processor time of the just-in-time compilers of all JVMs that were started: it stops growing when they are warm."""
    return _thread_seconds((stat for process in _started for stat in Path(f"/proc/{process.pid}").glob("task/*/stat")), "Compiler")


def reclaim_seconds() -> float:
    """Returns that of the kernel's threads that reclaim memory with DAMON. Each holds a core for 100 to 400 ms at a time."""
    return _thread_seconds(Path("/proc").glob("[0-9]*/stat"), "(kdamond")


def stolen_seconds() -> float:
    """Returns the time that the host of a virtual machine has kept its processors from running."""
    return int(Path("/proc/stat").read_text().split()[8]) / TICKS


def disk_bytes(folder: Path) -> int:
    total = 0
    for root, _, names in os.walk(folder):
        for name in names:
            with contextlib.suppress(OSError):
                total += os.stat(os.path.join(root, name)).st_blocks * 512
    return total
