"""A server on a loopback address, its processor time, and requests to it."""

import atexit
import contextlib
import itertools
import os
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import urllib.request
from collections import Counter
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from harness.protocols import frames

Fields = dict[str, Any]

WINDOW = 200  # requests under way on a connection
ROUNDS = "crocket_loop_round_seconds_bucket"
REQUESTS = re.compile(r'^rocketmq_rpc_latency_milliseconds_count\{.*request_code="([^"]*)".*\} (\d+)', re.MULTILINE)


class Connection(frames.Connection):
    """Has many requests in flight, as a server under load sees them."""

    def __init__(self, port: int, host: str = "127.0.0.1") -> None:
        super().__init__(f"{host}:{port}", patience_s=300)

    def tell(self, code: int, fields: Fields, body: bytes) -> None:
        """Sends a request, whose response is to be read with response()."""
        self.socket.sendall(self.frame(code, fields, body))

    def tell_all(self, requests: Iterable[tuple[int, Fields, bytes]]) -> None:
        """Sends many requests, WINDOW at a time. Raises Refused if one fails."""
        rest = iter(requests)
        while window := [self.frame(*request) for request in itertools.islice(rest, WINDOW)]:
            self.socket.sendall(b"".join(window))
            for _ in window:
                self.response()


class Server:
    """Name server and broker in one process, in a temporary folder that is removed in the end."""

    def __init__(self, executable: str, port: int, settings: Iterable[str] = (), master: Server | None = None, host: str = "127.0.0.1") -> None:
        """With `master` it is only a broker, which registers there."""
        self.executable, self.host = executable, host
        self.names, self.http, self.broker = port, port + 1, port + 10
        self.folder = tempfile.mkdtemp(prefix="growth-")
        words = [executable, "broker" if master else "server", "--data", self.folder, "--listen", host, "--broker-port", str(self.broker)]
        words += ["--grpc-port", str(port + 20), "--remoting-port", "-1", "--advertise", host]
        words += ["-n", f"127.0.0.1:{master.names}"] if master else ["--namesrv-port", str(self.names)]
        words += ["--console-port", str(self.http)]
        # Sends that fill it have to wait on a slow machine, and must not be refused.
        for setting in ["mappedFileSizeCommitLog=134217728", "brokerFastFailureEnable=false", *settings]:
            words += ["--set", setting]
        self.log = os.path.join(self.folder, "log")
        with contextlib.suppress(OSError):
            socket.create_connection((host, self.broker), timeout=1).close()
            raise SystemExit(f"port {self.broker} is in use: choose others with --port")
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=log)
        # Clock of the processor time of another process, as clock_getcpuclockid makes it.
        self.clock = ~self.process.pid << 3 | 2
        atexit.register(self.remove)
        # An open port is not enough: /metrics answers 503 for a moment longer.
        if b"ready\n" not in self.process.stdout:
            said = self.end_of_log()
            self.remove()
            raise SystemExit(f"the server does not start: {said}")

    def end_of_log(self) -> str:
        return Path(self.log).read_text(encoding="utf-8", errors="replace")[-4000:]

    def cpu(self) -> float:
        """Returns the processor time used so far, in seconds. What else the machine does is not in it."""
        return time.clock_gettime(self.clock)

    def is_working(self) -> bool:
        """Returns whether a thread runs, or waits for a processor or the disk."""
        for path in Path(f"/proc/{self.process.pid}/task").glob("*/stat"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has ended
                if path.read_text().rsplit(")", 1)[1].split()[0] in "RD":
                    return True
        return False

    def settle(self) -> None:
        """Waits until the work that earlier requests have left is done. Little processor time alone may mean that the machine is busy."""
        end, last = time.monotonic() + 20, self.cpu()
        while time.monotonic() < end:
            time.sleep(0.3)
            last, before = self.cpu(), last
            if last - before < 0.01 and not self.is_working():
                return

    def metrics(self) -> bytes:
        with urllib.request.urlopen(urllib.request.Request(f"http://{self.host}:{self.http}/metrics", headers={"Host": "localhost"}), timeout=300) as answer:
            text: bytes = answer.read()
            return text

    def rounds(self) -> list[tuple[float, int]]:
        """Returns how many rounds of event loops took up to how many seconds of processor time, for each limit."""
        lines = [line for line in self.metrics().decode().splitlines() if line.startswith(ROUNDS)]
        return [(float(line.split('le="')[1].split('"')[0]), int(line.rsplit(" ", 1)[1])) for line in lines]

    def requests(self) -> Counter[str]:
        """Returns how many Remoting requests it has served, by name."""
        counts: Counter[str] = Counter()
        for name, count in REQUESTS.findall(self.metrics().decode()):
            counts[name] += int(count)
        return counts

    def written(self) -> int:
        """Returns the bytes that it has written to files."""
        with open(f"/proc/{self.process.pid}/io", encoding="ascii") as io:
            return next(int(line.split()[1]) for line in io if line.startswith("wchar"))

    def memory(self) -> int:
        """Returns the private memory in bytes."""
        with open(f"/proc/{self.process.pid}/status", encoding="ascii") as status:
            return next(int(line.split()[1]) for line in status if line.startswith("RssAnon")) * 1024

    def end(self) -> None:
        """Raises if the server has ended by itself: a dead one costs nothing, so its rows would pass."""
        code, said = self.process.poll(), self.end_of_log()
        self.remove()
        if code is not None:
            raise SystemExit(f"the server has ended with {code}: {said}")

    def remove(self) -> None:
        atexit.unregister(self.remove)
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()
        shutil.rmtree(self.folder, ignore_errors=True)


def longest_round(before: list[tuple[float, int]], after: list[tuple[float, int]]) -> float:
    """Returns the limit of the longest round between two results of Server.rounds, in seconds; infinity: above all limits."""
    most = 0.0
    passed = 0
    for (limit, old), (_, new) in zip(before, after, strict=True):
        if new - old > passed:
            passed, most = new - old, limit
    return most
