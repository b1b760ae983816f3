"""One small application for each unmodified client, with its default settings (tests/e2e/clients).

APPLICATION ADDRESS PLAIN ORDERED SIMPLE consumes the first two topics in groups of the same names, and with an SDK's simple consumer
PLAIN in the group SIMPLE. It sends each line "BODY" of its input to PLAIN, and "BODY KEY" to ORDERED.
It prints "@ ready", "@ sent BODY", "@ failed BODY REASON" and "@ got BODY GROUP". "Sent" means that it saw no error: like most
applications, it looks at no status.

In the first two groups it works for $JOB_S seconds on each message after "got". Simple consumers and HTTP then receive single messages,
add that time to the invisible time, and go on receiving meanwhile.

The applications of CHOOSY know two more variables, which apply to the group PLAIN: it subscribes to the tag $TAG, and fails once on the body $FAILS.
"""

import os
import queue
import re
import subprocess
import sys
import threading
import time
from collections import defaultdict
from pathlib import Path
from typing import NamedTuple

from .cluster import ROOT, until
from .isolation import CANNOT
from .protocols.libraries import BUILT

SOURCES = f"{ROOT}/tests/e2e/clients"
NAMES, GRPC, HTTP = 9876, 8081, 8090
REPORT = re.compile(r"@ (ready$|(got|sent|failed) \d+.*)")  # anywhere in a line: libraries write their log piece by piece
TIMEOUT = re.compile(r"Remoting(Timeout|SendRequest)Exception.*|DEADLINE_EXCEEDED.*")  # the second: time was up before the request was written


class StartTimedOut(Exception):
    """Java's clients end if their first request takes 3 s. That includes the loading of their classes, which a busy machine delays."""


class Client(NamedTuple):
    port: int
    command: tuple[str, ...]
    has_simple: bool = False
    takes_list: bool = True
    is_async: bool = False


def java(row, *program):
    return "java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Duser.home=.", "-cp", f"{BUILT}/clients/{row}:{BUILT}/clients/{row}/lib/*", *program


CLIENTS = {
    "java4": Client(NAMES, java("java4", "RemotingClient")),
    "java5": Client(NAMES, java("java5", "RemotingClient")),
    "spring": Client(NAMES, java("spring", "SpringClient")),
    "spring-async": Client(NAMES, java("spring-async", "-Dasync=true", "SpringClient"), is_async=True),
    "go": Client(NAMES, (f"{BUILT}/clients/go",)),
    "java-sdk": Client(GRPC, java("java-sdk", "SdkClient"), True),
    "go-sdk": Client(GRPC, (f"{BUILT}/clients/go-sdk",), True),
    "go-sdk-5.1.2": Client(GRPC, (f"{BUILT}/clients/go-sdk-5.1.2",)),
    "python-sdk": Client(GRPC, (f"{BUILT}/sdk-python/bin/python", f"{SOURCES}/client.py", "sdk"), True),
    "node": Client(GRPC, ("node", f"{SOURCES}/client.js"), True, takes_list=False),
    "rust": Client(GRPC, (f"{BUILT}/sdk-rust/target/debug/client",), takes_list=False),
    "python": Client(NAMES, (sys.executable, "-B", f"{SOURCES}/client.py", "crocket")),
    "http": Client(HTTP, (sys.executable, "-B", f"{SOURCES}/client.py", "http")),
}
CHOOSY = "java4", "java5", "go", "java-sdk", "python-sdk", "python", "http"


def build(row):
    """Needs the network, so it comes before the namespaces. Returns whether the row can run."""
    code = subprocess.run([f"{SOURCES}/build.sh", row]).returncode
    assert code in (0, CANNOT), f"{row} does not build"
    return code == 0


class Application:
    def __init__(self, row, prefix, hosts, folder, environment, job_s, port=0):
        client = CLIENTS[row]
        self.plain, self.ordered, self.simple = (f"{prefix}-{kind}" for kind in ("plain", "ordered", "simple"))
        self.groups = {self.plain: self.plain, self.ordered: self.ordered} | ({self.simple: self.plain} if client.has_simple else {})
        self.is_ready, self.results, self.got = False, defaultdict(queue.SimpleQueue), defaultdict(list)
        address = ";".join(f"{host}:{port or client.port}" for host in hosts[: None if client.takes_list else 1])
        environment = {name: value for name, value in environment.items() if not name.lower().endswith("_proxy")}
        os.makedirs(folder)
        self.process = subprocess.Popen(
            [*client.command, address, self.plain, self.ordered, self.simple],
            env=environment | {"HOME": folder, "user.home": folder, "NODE_PATH": f"{BUILT}/sdk-node/node_modules", "JOB_S": str(job_s)},
            cwd=folder,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            errors="replace",
            start_new_session=True,  # a busy kernel shares the processors between sessions
        )
        self.row, self.log, self.reader = row, Path(folder, "log"), threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def has_ended(self):
        """The threads of Java's client keep a program alive whose main thread has failed."""
        return not self.reader.is_alive() or (self.log.exists() and 'Exception in thread "main"' in self.log.read_text())

    def await_ready(self):
        until(lambda: self.is_ready or self.has_ended(), 120, f"{self.row} starts")
        if self.is_ready:
            return
        said = self.log.read_text()
        if timeout := TIMEOUT.search(said):
            raise StartTimedOut(f"{self.row} has ended at its start: {timeout[0]}")
        raise AssertionError(f"{self.row} has ended at its start:\n{said[:1200]}")

    def read(self):
        with self.log.open("w", buffering=1) as log:
            for line in self.process.stdout:
                log.write(f"{time.strftime('%X')} {line}")
                if not (report := REPORT.search(line)):
                    continue
                what, body, group, *_ = *report[1].split(), "", ""
                self.is_ready |= what == "ready"
                if what == "got":
                    self.got[group].append((int(body), time.monotonic()))
                elif what in ("sent", "failed"):
                    self.results[int(body)].put(what == "sent")

    def send(self, number, key=""):
        """Returns whether the application saw no error."""
        result = self.results[number]
        os.write(self.process.stdin.fileno(), f"{number} {key}".strip().encode() + b"\n")
        return result.get()
