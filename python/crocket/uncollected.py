"""Failures of produce() of which the program has not learned. If any are left at its end, its exit code is 1."""

from __future__ import annotations

import ctypes
import os

from crocket.logs import log

_failures: dict[object, str] = {}  # what has failed, by whoever can still tell the program
_is_ending = False

os.register_at_fork(after_in_child=_failures.clear)  # they are the parent's


def add(holder: object, text: str) -> None:
    """Note a failure. One for each holder is enough."""
    _failures.setdefault(holder, text)


def remove(holder: object) -> None:
    """Note that the program has learned of the holder's failures."""
    _failures.pop(holder, None)


def at_exit() -> None:
    """Decide on the exit code, now that all clients are closed."""
    global _is_ending  # noqa: PLW0603 - there is one exit
    _is_ending = True
    after_close()


def after_close() -> None:
    """Decide again after the exit has begun: a later exit handler can have a producer of its own."""
    if not (_is_ending and _failures):
        return
    _, text = _failures.popitem()
    _failures.clear()
    _exit_with_1_at_last()
    log.error("the exit code is 1, because sends have failed and the program has not learned of it: %s", text)


def _exit_with_1_at_last() -> None:
    """Leave that to the C library: Python ignores the exceptions of exit handlers, and os._exit would skip the rest."""
    libc = ctypes.CDLL(None)
    register = libc["__cxa_atexit"]
    register.argtypes = [ctypes.c_void_p] * 3
    # Only glibc allows a second exit(), which goes on with the remaining handlers of C.
    register(libc["exit" if hasattr(libc, "gnu_get_libc_version") else "_exit"], 1, None)
