"""The results of Producer.produce(), which has neither a Message nor a future for them."""

from __future__ import annotations

import ctypes
import threading
from collections.abc import Callable
from contextlib import suppress
from functools import cache
from typing import TYPE_CHECKING, Any

from crocket import uncollected
from crocket.library import Cause, Error, error_of, lib, quick
from crocket.logs import log
from crocket.message import Message, Native, Status, needed

if TYPE_CHECKING:
    from collections.abc import Sequence

    from crocket.library import Handle

KEPT_FAILURES, KEPT_BYTES = 10000, 64 << 20  # a producer that is never flushed must not fill the memory
_IN_FLIGHT_MS = 60_000


class SendError(Error):
    """Sends of produce() have failed. The cause is that of the first one."""

    def __init__(self, text: str, first: Error, messages: list[Message]) -> None:
        super().__init__(text, first.cause, code=first.code, is_temporary=first.is_temporary, is_unsure=first.is_unsure)
        self.messages = messages
        """The messages, for sending them again. Each message is in one SendError only."""

    def __reduce__(self) -> tuple[Any, ...]:
        first = Error("", self.cause, code=self.code, is_temporary=self.is_temporary, is_unsure=self.is_unsure)
        return SendError, (str(self), first, self.messages)


OnResult = Callable[[SendError | None], object]


def _size_of(native: Native) -> int:
    """Count the bytes of the body and the properties, without a copy of the body."""
    body = ctypes.c_size_t()
    quick.crocket_message_body(native.handle, ctypes.byref(body))
    return body.value + sum(len(name) + len(value) for name, value in native.properties().items())


class Failures:
    """A producer's failures that have no callback, until a call raises them."""

    def __init__(self) -> None:
        self._lock = threading.RLock()  # a signal handler may flush
        self._kept: SendError | None = None
        self._bytes = 0
        self._stops: set[int] = set()  # the library's numbers for the stops of their keys
        self._holder = object()
        self.is_full = False

    def keep(self, caller: Produced, error: Error, message: Message) -> None:
        """Keep a failure for the next flush() of any thread, and remember it for the thread that sent the message."""
        native = needed(message._native)
        size, stop = _size_of(native), quick.crocket_message_stop(native.handle)
        with self._lock:
            kept = self._kept = self._kept or SendError(str(error), error, [])
            kept.is_unsure |= error.is_unsure
            kept.messages.append(message)
            self._bytes += size
            if stop:
                self._stops.add(stop)
            uncollected.add(self._holder, str(error))
            self.is_full = len(kept.messages) >= KEPT_FAILURES or self._bytes >= KEPT_BYTES
            is_first = len(kept.messages) == 1
            caller.own_failure = SendError(str(error), kept, [])
        if is_first:
            log.error("a message of produce() has failed, and the next flush() or close() raises that: %s", error)

    def raise_for(self, caller: Produced, unsent: Sequence[Message], *, ends_stops: bool) -> None:
        """Raise the kept failures. Raise also if another thread has taken those of the caller's thread."""
        with self._lock:
            kept, own, stops = self._kept, caller.own_failure, self._stops
            self._kept, self.is_full, caller.own_failure = None, False, None
            self._bytes, self._stops = 0, set()
            uncollected.remove(self._holder)
        for stop in stops if ends_stops else ():
            caller.end_stop(stop)
        if kept:
            messages = [*kept.messages, *unsent]
            text = f"{len(messages)} messages have failed. The first one: {kept}" if len(messages) > 1 else str(kept)
            raise SendError(text, kept, messages)
        if own:
            text = f"messages of this thread have failed, and another thread's SendError has them: {own}"
            raise SendError(text, own, list(unsent))


class Produced:
    """Takes the results of one thread's messages, and passes each to its callback or to the failures."""

    def __init__(self, producer: Handle, failures: Failures, *, stops_until_flush: bool) -> None:
        self._producer, self._stops_until_flush = producer, stops_until_flush
        self.failures = failures
        self.own_failure: SendError | None = None

    def end(self, on_result: OnResult | None, handle: int, error: Error | None) -> None:
        """Take the result for a message of the library."""
        if error is None and quick.crocket_message_status(handle) != Status.SEND_OK:
            text = "the message is stored, but its broker's disk or replicas have not confirmed it: send it again"
            error = Error(text, Cause.TIMED_OUT, is_temporary=True, is_unsure=True)
        if error is None:
            if on_result:
                on_result(None)
            return
        message = Message._received(Native(quick.crocket_message_keep(handle)))
        if on_result is None:
            self.failures.keep(self, error, message)  # its key stays stopped until the application is told
            return
        stop = quick.crocket_message_stop(handle)
        if stop and not self._stops_until_flush:
            self.end_stop(stop)
        on_result(SendError(str(error), error, [message]))

    def end_stop(self, stop: int) -> None:
        """Let a key go on, if that stop of it still lasts."""
        with suppress(Error):  # it is closed
            self._producer.call(lib.crocket_end_stop, stop)

    def end_at(self, on_result: OnResult | None, handle: int, error: int) -> None:
        """Take a result from the extension."""
        self.end(on_result, handle, error_of(error) if error else None)

    def raise_failures(self) -> None:
        """Raise what this thread has to know after a flush."""
        self.failures.raise_for(self, (), ends_stops=True)

    def raise_too_many(self, unsent: Message) -> None:
        """Raise the same from produce(), with its message, unless another thread has taken all of it."""
        if not self._stops_until_flush:
            # Messages in flight behind a stop belong into this error, or those that are sent again would pass them.
            with suppress(Error):  # a callback cannot wait
                self._producer.call(lib.crocket_flush, _IN_FLIGHT_MS)
        self.failures.raise_for(self, [unsent], ends_stops=not self._stops_until_flush)


class ForEachThread:
    """Gives each thread its own Produced. Python runs the constructor again in each thread, with the same arguments."""

    def __init__(self, producer: Handle, failures: Failures, *, stops_until_flush: bool) -> None:
        self.produced = Produced(producer, failures, stops_until_flush=stops_until_flush)


@cache
def _with_base(local: type) -> type[ForEachThread]:
    return type("ForEachThread", (ForEachThread, local), {})


def for_each_thread(producer: Handle, failures: Failures, *, stops_until_flush: bool) -> ForEachThread:
    """Make one as the threading.local of this moment, which gevent may have replaced since the import."""
    return _with_base(threading.local)(producer, failures, stops_until_flush=stops_until_flush)
