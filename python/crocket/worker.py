"""Workers: consumers whose defaults suit tasks."""

from __future__ import annotations

import signal
import threading
from contextlib import suppress
from typing import TYPE_CHECKING, Any, overload

from crocket.consumer import Consumer
from crocket.delivery import UNSEEN
from crocket.library import Error, expect, lib

if TYPE_CHECKING:
    from typing import Unpack

    from crocket.message import Message
    from crocket.settings import FromDictionary, Settings

THREADS_MAX = 1000  # the limit of consumeThreadMax
PREFETCH = 96  # the default of popThresholdForQueue
THRESHOLD_MAX = 65535
DEFAULTS = {
    "popConsumer": True,
    "popInvisibleTime": 30_000,
    "popRenewLimit": 12 * 3_600_000,
    "consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET",  # tasks may be sent before their first worker starts
}


def expect_at_once(at_once: int) -> None:
    """Raise an error unless it is a number of messages."""
    expect("at_once", at_once, int)
    if at_once < 1:
        raise ValueError(f"at_once must be at least 1, not {at_once}")


def already_stopping(*_: object) -> None:
    """Handle a further SIGTERM. Supervisors often send two, to the process and to its group."""


def may_handle_sigterm() -> bool:
    """Tell whether this thread can handle SIGTERM, and the program does not do so itself."""
    is_free = signal.getsignal(signal.SIGTERM) in (signal.SIG_DFL, already_stopping)
    return is_free and threading.current_thread() is threading.main_thread()


class Worker(Consumer):
    """A consumer for tasks, which takes a message only when it can start it soon.

    A message stays hidden from other workers until it has a result, for up to 12 hours. If this process dies, its
    messages come back after 30 s at most.
    """

    @overload
    def __init__(self, group: str, *topics: str, at_once: int = 1, **settings: Unpack[Settings]) -> None: ...
    @overload
    def __init__(self, group: Any, *topics: str, at_once: Any = 1, **settings: Unpack[FromDictionary]) -> None: ...
    def __init__(self, group: str, *topics: str, at_once: int = 1, **settings: Any) -> None:
        """Make a worker that has up to at_once messages at a time, in handlers or from poll()."""
        expect_at_once(at_once)
        sizes = {
            "consumeThreadMax": min(at_once, THREADS_MAX),
            "popThresholdForQueue": min(at_once + PREFETCH, THRESHOLD_MAX),
        }
        given = {name: value for name, value in settings.items() if value is not None}
        super().__init__(group, *topics, **(DEFAULTS | sizes | given))
        if not self._pops:
            self.close()
            raise ValueError("a Worker pops, so it cannot be orderly or broadcast: use a Consumer")
        self._limit(at_once)

    def wait(self, timeout: float | None = None) -> None:
        """Wait until it is closed, or for so many seconds.

        SIGTERM closes it, which lets the running handlers finish, unless the program handles that signal itself.
        """
        if not may_handle_sigterm():
            super().wait(timeout)
            return

        def stop(*_: object) -> None:
            signal.signal(signal.SIGTERM, already_stopping)
            self.close()

        signal.signal(signal.SIGTERM, stop)
        try:
            super().wait(timeout)
        finally:
            if signal.getsignal(signal.SIGTERM) is stop:
                signal.signal(signal.SIGTERM, signal.SIG_DFL)

    def fileno(self) -> int:
        """Return a descriptor for select() and event loops, until the worker is closed.

        It is readable when poll(timeout=0) may return messages, and until that has returned none.
        """
        return int(self._consumer.call(lib.crocket_poll_fd))

    def release(self, message: Message) -> None:
        """Give a message back to the group without spending an attempt. The first result stands."""
        with suppress(Error):  # it is closed, which has given the message back
            self._delivery_of(message).settle(message, UNSEEN)
