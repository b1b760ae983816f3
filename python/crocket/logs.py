"""Passes the library's log to `logging`.

The library logs on its event loop, with locks held. A logging handler there would delay all connections, and one that
sends its records with a Producer would deadlock. So the lines go through a pipe to a thread of our own.
"""

from __future__ import annotations

import logging
import os
import selectors
import threading

from crocket.library import lib

log = logging.getLogger("crocket")

_LEVELS = (logging.ERROR, logging.WARNING, logging.INFO, logging.DEBUG)  # in the order of enum crocket_level
_WARN = 1
_END_S = 2  # how long the exit of the program waits for the last lines


class _Pipe:
    """The pipe of one process, and the thread that reads it."""

    def __init__(self) -> None:
        self._read, self.fd = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
        self._thread = threading.Thread(target=self._pass_on, name="crocket-log", daemon=True)
        self._thread.start()

    def _pass_on(self) -> None:
        rest, pid = b"", os.getpid()
        with selectors.DefaultSelector() as waiting:  # a blocking read would stop all greenlets under gevent
            waiting.register(self._read, selectors.EVENT_READ)
            while True:
                waiting.select()
                if os.getpid() != pid:  # under gevent this is a greenlet, which lives on in a forked child
                    return
                *lines, rest = (rest + os.read(self._read, 65536)).split(b"\n")
                for line in lines:
                    if not line:
                        return
                    log.log(_LEVELS[int(line[:1])], "%s", line[2:].decode(errors="replace"))

    def end(self) -> None:
        """Wait until all lines are logged. An empty one marks the end, as a forked child may keep the pipe open."""
        try:
            os.write(self.fd, b"\n")
        except BlockingIOError:  # a logging handler hangs
            return
        self._thread.join(_END_S)


_pipes: dict[int, _Pipe] = {}  # by process id: a forked child has no thread for its parent's pipe
_lock = threading.RLock()


def _renew_lock() -> None:
    global _lock  # noqa: PLW0603 - a thread of the parent may have held it
    _lock = threading.RLock()


os.register_at_fork(after_in_child=_renew_lock)


def connect() -> None:
    """Make the library log through `logging`, with as much detail as the logger wants now."""
    with _lock:
        if os.getpid() not in _pipes:
            try:
                _pipes[os.getpid()] = _Pipe()
            except RuntimeError:  # Python is ending, and starts no thread: the log goes to standard error
                lib.crocket_log(_WARN, None, None)
                return
        level = max([_WARN, *(number for number, level in enumerate(_LEVELS) if log.isEnabledFor(level))])
        lib.crocket_log_to_fd(level, _pipes[os.getpid()].fd)


def disconnect() -> None:
    """Log the lines that are left."""
    pipe = _pipes.pop(os.getpid(), None)
    if pipe:
        lib.crocket_log(_WARN, None, None)
        pipe.end()
