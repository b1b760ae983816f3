"""A server that crashes reports the signal, its version and its stack, in its output and in its log, and dies by that signal."""

import ctypes
import os
import re
import resource
import signal
from pathlib import Path

from harness.machines import run, until
from harness.servers import CROCKET, crocket, servers, will_say

ENV = {name: value for name, value in os.environ.items() if name != "CROCKET_CRASH_LOG"}  # these crashes are wanted
SYMBOLS = run("nm", "-D", CROCKET).stdout
HAS_SANITIZER = re.search("__[at]san_init", SYMBOLS)  # which reports faults itself
VERSION = crocket("--version").stdout.removeprefix("crocket ").strip()
BUILD_ID = re.findall(r"Build ID: (\w+)", run("readelf", "-n", CROCKET).stdout)[0]
MANUAL = Path(__file__).parents[3] / "docs/monitoring.md"
Path(f"crocket-test-{BUILD_ID}.debug").symlink_to(CROCKET)
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


def report_in(text, number):
    assert text.count(" ends by ") == 1, text
    report = text[text.rindex("crocket ", 0, text.index(" ends by ")) :]
    for line in f"ends by {number.name}", f"version: {VERSION}", f"build id: {BUILD_ID}":
        assert line + "\n" in report, (line, report)
    assert f"sent by process {os.getpid()}\n" in report, report
    return report


def functions_in(report):
    """Reads the report with the command of the manual."""
    Path("crash.txt").write_text(report)
    command = next(line for line in MANUAL.read_text().splitlines() if "| addr2line" in line)
    return re.findall(r"(\w+) at ", run("sh", "-c", command.replace("BUILD_ID", BUILD_ID)).stdout)


def stat_of(task):
    try:
        return (task / "stat").read_text()
    except OSError:  # a thread that has just ended
        return ""


def signal_thread(server, name, number):
    """Waits until the thread sleeps, so that its stack is known."""
    found = []

    def sleeps():
        found.extend(task for task in Path(f"/proc/{server.pid}/task").glob("*") if f"({name}) S " in stat_of(task))
        return bool(found)

    until(sleeps, 60, f"{name} sleeps")
    tgkill = {"x86_64": 234, "aarch64": 131}[os.uname().machine]
    assert ctypes.CDLL(None).syscall(tgkill, server.pid, int(found[0].name), number) == 0


for number in [signal.SIGABRT] if HAS_SANITIZER else [signal.SIGABRT, signal.SIGSEGV, signal.SIGBUS, signal.SIGILL, signal.SIGFPE]:
    server = servers.start("server", f"server --data {number.name}", env=ENV, mappedFileSizeCommitLog=1048576)
    signal_thread(server, "loop-0", number)
    assert server.wait() == -number
    report = report_in(server.log(), number)
    assert "thread: loop-0\n" in report, report
    assert "net_loop_run" in functions_in(report), (report, functions_in(report))

# Under RocketMQ's names the servers log to a file. The line for tests is written as well.
server = servers.spawn("mqnamesrv", "mqnamesrv", env=ENV | {"CROCKET_CRASH_LOG": "crashes"})
will_say("boot success", server.log)
assert server.end(signal.SIGABRT) == -signal.SIGABRT
report = report_in(server.log(), signal.SIGABRT)
assert report == report_in(Path("logs/rocketmqlogs/namesrv.log").read_text(), signal.SIGABRT)
assert Path("crashes").read_text() == f"crocket mqnamesrv (process {server.pid}) ends by SIGABRT\n"

assert "U __assert_fail" not in SYMBOLS, "a failed assertion would be told by the C library, and only to standard error"
