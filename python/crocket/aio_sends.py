"""The sends of an aio.Producer on one event loop. Those for which the library has no room wait here, in order."""

from __future__ import annotations

import asyncio
from collections import deque
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

from crocket.library import Cause, Error, lib
from crocket.producer import Producer, kept

if TYPE_CHECKING:
    from crocket.message import Message
    from crocket.sending import Send

AGAIN_S = 0.002  # pause if the library is full, but not with sends whose end would wake us


class _Entry(NamedTuple):
    send: Send
    future: asyncio.Future[Any] | None  # None: the application has seen that this send has failed
    timeout_ms: int | None = None  # of a request
    is_oneway: bool = False


class Sends:
    """Each send costs the same, however many others wait."""

    def __init__(self, producer: Producer, loop: asyncio.AbstractEventLoop) -> None:
        self._producer, self._loop = producer, loop
        self._in_flight = 0
        self._waiting: deque[_Entry] = deque()
        # By order: sends that the library has not even taken, so it lets those behind them pass.
        self._refused: dict[object, tuple[Send, Error]] = {}
        self._ended: deque[tuple[_Entry, Message | None, Error | None]] = deque()  # filled by the library's thread
        self._is_woken = False
        self._timer: asyncio.TimerHandle | None = None
        self._passed = 0  # entries that have left the line
        self._flushes: deque[tuple[int, asyncio.Future[None]]] = deque()  # each with the count that it waits for
        self._idle = asyncio.Event()
        self._idle.set()

    async def run(self, send: Send, timeout_ms: int | None = None, *, is_oneway: bool = False) -> Any:
        """Begin a send as soon as there is room, and wait for its end. Returns the reply, or None."""
        future = self._loop.create_future()
        self._add(_Entry(send, future, timeout_ms, is_oneway))
        try:
            if self._refused and future.done():
                await asyncio.sleep(0)  # the other sends of a gather are behind this one, and have not begun yet
            return await future
        finally:
            if send.stop or self._refused:
                self._add(_Entry(send, None))  # those that wait already have not seen the failure

    def _add(self, entry: _Entry) -> None:
        self._waiting.append(entry)
        if len(self._waiting) == 1:
            self._begin_waiting()

    async def all_begun(self) -> None:
        """Wait until the library has all sends."""
        await self._idle.wait()

    async def earlier_begun(self) -> None:
        """Wait until the library has the sends that wait now."""
        if self._waiting:
            future = self._loop.create_future()
            self._flushes.append((self._passed + len(self._waiting), future))
            await future

    def _begin_waiting(self) -> None:
        while self._waiting:
            entry = self._waiting[0]
            if entry.future is None:
                self._seen(entry.send)
            elif not entry.future.cancelled() and not self._try_to_begin(entry, entry.future):
                self._idle.clear()
                if not self._in_flight and not self._timer:
                    self._timer = self._loop.call_later(AGAIN_S, self._try_again)
                return
            self._waiting.popleft()
            self._passed += 1
            while self._flushes and self._flushes[0][0] <= self._passed:
                _, future = self._flushes.popleft()
                if not future.cancelled():
                    future.set_result(None)
        self._idle.set()

    def _try_again(self) -> None:
        self._timer = None
        self._begin_waiting()

    def _seen(self, send: Send) -> None:
        self._producer._seen(send)
        if send.order in self._refused and self._refused[send.order][0] is send:
            del self._refused[send.order]

    def _try_to_begin(self, entry: _Entry, future: asyncio.Future[Any]) -> bool:
        """Return False if the library has no room."""
        try:
            self._begin(entry)
        except Error as why:
            if why.cause == Cause.FULL:
                return False
            if entry.send.order and entry.timeout_ms is None and not entry.is_oneway:
                self._refused.setdefault(entry.send.order, (entry.send, why))
            entry.send.end(failed=True)
            future.set_exception(why)
        else:
            if entry.is_oneway:
                future.set_result(None)
        return True

    def _begin(self, entry: _Entry) -> None:
        if self._refused and entry.send.order in self._refused:
            why = self._refused[entry.send.order][1]
            text = f"the message must not pass an earlier one with the same key or queue, which has failed: {why}"
            raise Error(text, Cause.REFUSED, is_temporary=True)
        if entry.is_oneway:
            entry.send.begin(self._producer._producer, lib.crocket_send_oneway)
            return
        self._producer._begin(entry.send, partial(self._end, entry), entry.timeout_ms)
        self._in_flight += 1

    def _end(self, entry: _Entry, handle: int | None, error: Error | None) -> None:
        """Take a result, on the library's thread."""
        if error or entry.timeout_ms is not None:
            entry.send.end(failed=error is not None)
        else:
            entry.send.end_unread()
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
            if entry.future is None or entry.future.cancelled():
                self._waiting.append(_Entry(entry.send, None))  # nobody will look
            elif error:
                entry.future.set_exception(error)
            else:
                entry.future.set_result(reply)
        self._begin_waiting()
