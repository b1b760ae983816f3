"""Runs a function in network, mount and process namespaces of its own: whatever it starts reaches nothing else, and ends with it."""

import contextlib
import os
import pickle
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import traceback
from collections.abc import Callable
from pathlib import Path
from typing import Any, NoReturn

ALONE: tuple[str, ...] = ("setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc")
ALONE += ("--map-root-user",) if os.geteuid() else ()  # who is not root may be it in a user namespace
MISSED = 75  # exit code if only a time or a rate was not as promised: see tests/harness/runner/judge
CANNOT = 77  # exit code on a machine that does not allow that


class Aborted(Exception):
    """The function has raised an exception, or its process has died."""


class SanitizerReport(Aborted):
    """A sanitizer has found something in a program that the function has started."""


def skip(reason: str) -> NoReturn:
    print(f"skipped: {reason}")
    sys.exit(CANNOT)


def can_isolate() -> bool:
    return bool(shutil.which("ip")) and subprocess.run([*ALONE, "nft", "list", "ruleset"], capture_output=True).returncode == 0


def sanitizer_options(reports: str) -> dict[str, str]:
    """Sanitizers report into files, so that no report is lost with a server that is killed."""
    options = {
        "ASAN_OPTIONS": "verify_asan_link_order=0 handle_abort=1",  # the preloaded clock comes before its library
        "UBSAN_OPTIONS": "abort_on_error=1",  # beside ASan, that of gcc writes to the standard error: ASan then reports the abort
        "TSAN_OPTIONS": "",
    }
    return {name: f"{own} {os.environ.get(name, '')} log_path={reports}" for name, own in options.items()}


def steady() -> tuple[str, ...]:
    """Sanitizers need a smaller randomisation of addresses than some kernels use."""
    with contextlib.suppress(OSError):
        if int(Path("/proc/sys/vm/mmap_rnd_bits").read_text()) > 28:
            return ("setarch", os.uname().machine, "-R")
    return ()


def isolated[Result](function: Callable[..., Result], *arguments: Any, own_session: bool = False) -> Result:
    """The function, its arguments and its result have to be picklable. own_session: Ctrl-C does not reach it."""
    with tempfile.TemporaryDirectory() as folder:
        outcome = Path(folder, "outcome")
        outcome.touch()
        done = subprocess.run(
            [*steady(), *ALONE, sys.executable, "-B", "-m", __name__, outcome],
            input=pickle.dumps((function, arguments)),
            env={**os.environ, **sanitizer_options(f"{folder}/report")},
            start_new_session=own_session,
        )
        if reports := sorted(Path(folder).glob("report.*"), key=os.path.getmtime):
            lines = reports[0].read_text(errors="replace").strip().splitlines()
            raise SanitizerReport("\n      ".join([f"sanitizer reports: {len(reports)}; the first:", *lines]))
        if done.returncode:
            raise Aborted(outcome.read_text(errors="replace")[-2000:] or f"it ended with {done.returncode}")
        result: Result = pickle.loads(outcome.read_bytes())
        return result


def end_all_processes() -> None:
    """For the first process of a namespace. The kernel would end the others too, but their processor time would then count for no test."""
    if os.getpid() != 1:
        return
    with contextlib.suppress(ProcessLookupError, ChildProcessError):
        while True:  # a thread may still start one
            os.kill(-1, signal.SIGKILL)
            if os.waitpid(-1, os.WNOHANG)[0] == 0:
                time.sleep(0.01)


def main() -> None:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)  # for the connections of clients
    try:
        function, arguments = pickle.load(sys.stdin.buffer)
        outcome, code = pickle.dumps(function(*arguments)), 0
    except Exception:
        outcome, code = traceback.format_exc().encode(), 1
    with open(sys.argv[1], "wb") as file:
        file.write(outcome)
    sys.stdout.flush()
    end_all_processes()
    os._exit(code)  # threads of clients may still run; they end with the namespace


if __name__ == "__main__":
    main()
