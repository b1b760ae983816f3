"""When a received message counts as consumed."""

from __future__ import annotations

import time
from contextlib import suppress
from typing import Any

from crocket.callbacks import CONSUMED, LATER, NOT_CONSUMED
from crocket.library import Error, Handle, lib, quick
from crocket.logs import log
from crocket.message import Message, Native

LEFT_S = 1  # how long a thread or task that has left its loop has to show that this was no exception


class Delivery(Native):
    """A message that a consumer has given to the application."""

    __slots__ = ("consumer", "delay_level", "fetch", "is_failed", "is_reported")

    def __init__(self, handle: int, consumer: Handle, fetch: int | None = None) -> None:
        super().__init__(handle)
        self.consumer = consumer
        self.fetch = fetch
        """If it was polled, the number of confirmations before that: the next one includes it."""
        self.is_failed = self.is_reported = False
        self.delay_level: int | None = None

    def decide(self, message: Message, result: int) -> int:
        """Return the final result, and tell the library's message when it should come again."""
        self.is_reported = True
        if result == CONSUMED and not self.is_failed:
            return CONSUMED
        level = message._properties.get(b"DELAY") if self.delay_level is None else b"%d" % self.delay_level
        quick.crocket_message_set(self.handle, b"DELAY", level)
        return LATER

    def report(self, message: Message, result: int) -> None:
        """Tell the library the result, unless it has one."""
        if not self.is_reported:
            with suppress(Error):  # the consumer was closed meanwhile: the message comes again
                self.consumer.call(lib.crocket_consumed, self.handle, self.decide(message, result))


class Loop:
    """A `for` or `async for` with the message that its body has. owner: the thread or task that runs it."""

    def __init__(self, delivery: Delivery, message: Message, owner: Any) -> None:
        self.delivery, self.message, self.owner = delivery, message, owner
        self._cancellations = self._count_cancellations()
        self._left_at: float | None = None
        self._has_failed = False

    def _count_cancellations(self) -> int:
        return int(self.owner.cancelling()) if hasattr(self.owner, "cancelling") else 0  # tasks, since Python 3.11

    def leave(self, *, by_exception: bool) -> None:
        """Note that the iterator is gone. Not every exception is known: see loop_exit."""
        self._left_at = time.monotonic()
        self._has_failed = by_exception or self._count_cancellations() > self._cancellations

    def result(self, caller: Any, *, goes_on: bool, is_end: bool) -> int | None:
        """Judge the message when a thread or task uses the consumer; None: not yet.

        goes_on: it is this loop that asks for the next message. is_end: the consumer's `with` ends normally.
        """
        has_ended = hasattr(self.owner, "done") and self.owner.done()
        if self._has_failed or (has_ended and self.owner.cancelled()):
            return LATER
        if has_ended and self.owner.exception():
            log.error(NOT_CONSUMED, exc_info=self.owner.exception())  # asyncio no longer reports it: we have asked
            return LATER
        if goes_on or caller is self.owner or (has_ended and (is_end or self._left_at is not None)):
            return CONSUMED
        return LATER if self._left_at is not None and time.monotonic() - self._left_at > LEFT_S else None
