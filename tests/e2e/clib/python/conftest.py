"""A time limit for every test of these suites, so that no wait needs one of its own.

A test that exceeds it fails, and is the last. Its child processes are aborted, which ends the waits for them, and those in
Python write their stacks to stderr. If the test still does not end, pytest exits with the stacks of its own threads.
"""

import faulthandler
import os
import signal
import threading
import time
from contextlib import suppress
from pathlib import Path

import pytest

LIMIT_S = float(os.environ.get("CROCKET_E2E_TEST_SECONDS", "400"))
UNCAPTURED = pytest.StashKey[int]()
expired = threading.Event()


def descendants(parent):
    """The youngest first: a worker shows where it hangs before it loses its server."""
    children = []
    for path in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):  # it has ended
            fields = path.read_bytes().rpartition(b")")[2].split()
            if int(fields[1]) == parent:
                children.append((int(fields[19]), int(path.parent.name)))
    return [pid for _, child in sorted(children, reverse=True) for pid in (*descendants(child), child)]


def expire():
    expired.set()
    os.write(2, f"The test has not ended in {LIMIT_S:g} s. The threads of pytest:\n".encode())
    faulthandler.dump_traceback(2)
    for pid in descendants(os.getpid()):
        with suppress(OSError):
            os.write(2, b"Aborting %d: %.200s\n" % (pid, Path(f"/proc/{pid}/cmdline").read_bytes().replace(b"\0", b" ")))
            os.kill(pid, signal.SIGABRT)
            os.kill(pid, signal.SIGCONT)
            time.sleep(1)  # keeps their stacks apart


def exit_if_stuck(config):
    """Works even if a thread never releases the GIL."""
    faulthandler.dump_traceback_later(1.25 * LIMIT_S + 10, exit=True, file=config.stash[UNCAPTURED])


def pytest_configure(config):
    os.environ["PYTHONFAULTHANDLER"] = "1"
    config.stash[UNCAPTURED] = os.dup(2)


def pytest_unconfigure(config):
    exit_if_stuck(config)  # open clients are closed when Python ends


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item):
    exit_if_stuck(item.config)
    timer = threading.Timer(LIMIT_S, expire)
    timer.start()
    try:
        return (yield)
    finally:
        timer.cancel()
        timer.join()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    report = yield
    if expired.is_set() and not item.session.shouldfail:
        item.session.shouldfail = f"{item.nodeid} has not ended in {LIMIT_S:g} s"
        report.outcome, report.longrepr = "failed", report.longrepr or item.session.shouldfail
    return report


@pytest.hookimpl(trylast=True)
def pytest_exception_interact(node):
    exit_if_stuck(node.config)  # pytest cancels it after a failure
