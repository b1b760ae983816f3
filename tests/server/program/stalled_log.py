"""A server starts, serves and ends while nobody reads its output. A reader that comes back learns what it has missed."""

import contextlib
import os
import re
import subprocess
from pathlib import Path

from harness.protocols.remoting import Remoting
from harness.servers import CROCKET, NAMES, START_S, crocket, page, will_say

# It logs its metrics, which soon fills the queue. The misspelt key gives a warning before there are threads.
SERVER = CROCKET, *"server -c file --data data --set metricsExporterType=LOG --set metricLoggingExporterIntervalInMills=100".split()
Path("file").write_text("mappedFileSizeCommitLog=8388608\nflushDiskTipe=1\n")


def start_unread():
    """Returns the server, and the other end of a pipe that is full from the beginning."""
    reader, writer = os.pipe()
    os.set_blocking(writer, False)
    with contextlib.suppress(BlockingIOError):
        while True:
            os.write(writer, b"\n" * 4096)
    os.set_blocking(writer, True)
    process = subprocess.Popen(SERVER, stdout=writer, stderr=writer)
    os.close(writer)
    return process, open(reader, errors="replace")


def read_until(log, pattern):
    assert any(re.search(pattern, line) for line in log), f"the log has no {pattern}"


def serves(group):
    will_say("^0$", lambda: crocket(f"send orders -m lamp -n {NAMES}", check=False).returncode)
    Remoting(NAMES).join("orders", group)  # an event loop logs this
    crocket(f"send orders -m lamp -n {NAMES}")


server, log = start_unread()
serves("shop")
second, its_log = start_unread()
assert second.wait(START_S) == 1, "a server whose ports are taken ends"
will_say(r"^crocket_log_dropped_lines_total\S* [1-9]", page("http://127.0.0.1:8080/metrics"))
read_until(log, r"WARN +log +\d+ lines were dropped")
server.terminate()
read_until(log, "stopped cleanly")
assert server.wait(START_S) == 0

server, log = start_unread()
serves("bank")
server.terminate()
assert server.wait(START_S) == 0
