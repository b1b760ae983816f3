"""The sends of an aio.Producer on one event loop. Those for which the library has no room wait here, in order."""

from __future__ import annotations

import asyncio
from collections import deque
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

from crocket.client import Producer, kept
from crocket.library import Cause, Error, lib

if TYPE_CHECKING:
    from crocket.message import Message
    from crocket.sending import Send

AGAIN_S = 0.002  # pause if the library is full, but not with sends whose end would wake us
_UNCONFIRMED = Error("it is stored, but disk or replicas have not confirmed it", Cause.TIMED_OUT, is_temporary=True)


class _Entry(NamedTuple):
    number: int
    send: Send
    future: asyncio.Future[Any]
    timeout_ms: int | None  # of a request
    is_oneway: bool


class Sends:
    """Each send costs the same, however many others wait."""

    def __init__(self, producer: Producer, loop: asyncio.AbstractEventLoop) -> None:
        self._producer, self._loop = producer, loop
        self._count = self._in_flight = 0
        self._waiting: deque[_Entry] = deque()
        self._failed: dict[object, tuple[int, Error]] = {}  # by order: sends up to this number waited behind a failure
        self._unreported: dict[object, Error] = {}  # by order: failures that the event loop has not seen yet
        self._ended: deque[tuple[_Entry, Message | None, Error | None]] = deque()  # filled by the library's thread
        self._is_woken = False
        self._timer: asyncio.TimerHandle | None = None
        self._idle = asyncio.Event()
        self._idle.set()

    def add(self, send: Send, timeout_ms: int | None = None, *, is_oneway: bool = False) -> asyncio.Future[Any]:
        """Begin a send as soon as there is room. The future's result is the reply, or None."""
        self._count += 1
        future = self._loop.create_future()
        self._waiting.append(_Entry(self._count, send, future, timeout_ms, is_oneway))
        if len(self._waiting) == 1:
            self._begin_waiting()
        return future

    async def all_begun(self) -> None:
        """Wait until the library has all sends."""
        await self._idle.wait()

    def _begin_waiting(self) -> None:
        while self._waiting:
            entry = self._waiting[0]
            try:
                if not entry.future.cancelled():
                    self._begin(entry)
            except Error as why:
                if why.cause == Cause.FULL:
                    self._idle.clear()
                    if not self._in_flight and not self._timer:
                        self._timer = self._loop.call_later(AGAIN_S, self._try_again)
                    return
                entry.send.end(failed=True)
                entry.future.set_exception(why)
            self._waiting.popleft()
        self._failed.clear()
        self._idle.set()

    def _try_again(self) -> None:
        self._timer = None
        self._begin_waiting()

    def _begin(self, entry: _Entry) -> None:
        if entry.is_oneway:
            entry.send.begin(self._producer._producer, lib.crocket_send_oneway)
            entry.future.set_result(None)
            return
        if self._failed or self._unreported:
            self._expect_turn(entry)
        if entry.timeout_ms is None:
            self._producer._begin(entry.send, partial(self._end, entry), lib.crocket_send_async)
        else:
            self._producer._begin(entry.send, partial(self._end, entry), lib.crocket_request_async, entry.timeout_ms)
        self._in_flight += 1

    def _expect_turn(self, entry: _Entry) -> None:
        """Fail a send behind a failed one. The library does that only for the sends it has, and until it calls _end."""
        last, why = self._failed.get(entry.send.order, (0, None))
        why = self._unreported.get(entry.send.order) or (why if entry.number <= last else None)
        if why:
            is_own_fault = why.cause == Cause.INVALID  # nothing is wrong with this one
            raise Error(
                f"the message was not sent, to keep the order: an earlier one has failed: {why}",
                Cause.REFUSED if is_own_fault else why.cause,
                is_temporary=is_own_fault or why.is_temporary,
            )

    def _end(self, entry: _Entry, handle: int | None, error: Error | None) -> None:
        """Take a result, on the library's thread."""
        entry.send.end(failed=error is not None)
        stop = error or (_UNCONFIRMED if entry.send.is_unconfirmed else None)
        if stop and entry.timeout_ms is None and entry.send.order:
            self._unreported.setdefault(entry.send.order, stop)
        self._ended.append((entry, kept(handle) if handle and entry.timeout_ms is not None else None, error))
        if not self._is_woken:
            self._is_woken = True
            with suppress(RuntimeError):  # the loop has ended, so nobody waits
                self._loop.call_soon_threadsafe(self._take_ended)

    def _take_ended(self) -> None:
        self._is_woken = False
        while self._ended:
            entry, reply, error = self._ended.popleft()
            self._in_flight -= 1
            if (error or entry.send.is_unconfirmed) and (stop := self._unreported.pop(entry.send.order, None)):
                self._failed[entry.send.order] = self._count, stop
            if entry.future.cancelled():
                continue
            if error:
                entry.future.set_exception(error)
            else:
                entry.future.set_result(reply)
        self._begin_waiting()
