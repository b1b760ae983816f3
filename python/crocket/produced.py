"""The results of Producer.produce(), which has neither a Message nor a future for them."""

from __future__ import annotations

import threading
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Callable, Optional

from crocket.library import Cause, Error, error_of, lib, quick
from crocket.logs import log
from crocket.message import Message, Native, Status

if TYPE_CHECKING:
    from crocket.library import Handle

KEPT_FAILURES = 10000  # a producer that is never flushed must not fill the memory
_UNCONFIRMED = (Status.FLUSH_DISK_TIMEOUT, Status.FLUSH_SLAVE_TIMEOUT)


class SendError(Error):
    """Sends of produce() have failed. The cause is that of the first one."""

    def __init__(self, text: str, first: Error, messages: list[Message]) -> None:
        super().__init__(text, first.cause, code=first.code, is_temporary=first.is_temporary, is_unsure=first.is_unsure)
        self.messages = messages
        """The messages, for sending them again. Only the first 10,000 are kept."""

    def __reduce__(self) -> tuple[Any, ...]:
        first = Error("", self.cause, code=self.code, is_temporary=self.is_temporary, is_unsure=self.is_unsure)
        return SendError, (str(self), first, self.messages)


OnResult = Callable[[Optional[SendError]], object]


class Produced:
    """Passes each result to its callback, and keeps the failures that have none."""

    def __init__(self, producer: Handle, *, stops_until_flush: bool) -> None:
        self._producer, self._stops_until_flush = producer, stops_until_flush
        self.renew()

    def renew(self) -> None:
        """Begin without failures. A forked child needs that, because the failures and the lock are its parent's."""
        self._lock = threading.RLock()  # a signal handler may flush
        self._unreported: SendError | None = None
        self._count = 0

    def end(self, on_result: OnResult | None, handle: int, error: Error | None) -> None:
        """Take the result for a message of the library."""
        if error is None and quick.crocket_message_status(handle) in _UNCONFIRMED:
            text = "the message is stored, but its broker's disk or replicas have not confirmed it: send it again"
            error = Error(text, Cause.TIMED_OUT, is_temporary=True, is_unsure=True)
        if error is None:
            if on_result:
                on_result(None)
            return
        message = Message._received(Native(quick.crocket_message_keep(handle)))
        if on_result is None:
            self._keep(error, message)  # its key stays stopped until flush() tells the application
            return
        stop = quick.crocket_message_stop(handle)
        if stop and not self._stops_until_flush:
            with suppress(Error):  # it is closed
                self._producer.call(lib.crocket_end_stop, stop)
        on_result(SendError(str(error), error, [message]))

    def end_at(self, on_result: OnResult | None, handle: int, error: int) -> None:
        """Take a result from the extension."""
        self.end(on_result, handle, error_of(error) if error else None)

    def _keep(self, error: Error, message: Message) -> None:
        with self._lock:
            failures = self._unreported = self._unreported or SendError(str(error), error, [])
            failures.is_unsure |= error.is_unsure
            self._count += 1
            is_first = self._count == 1
            if len(failures.messages) < KEPT_FAILURES:
                failures.messages.append(message)
        if is_first:
            log.error("a message of produce() has failed, and the next flush() or close() raises that: %s", error)

    def raise_failures(self) -> None:
        """Raise the failures since the last call."""
        with self._lock:
            failures, count, self._unreported, self._count = self._unreported, self._count, None, 0
        if failures and count > 1:
            raise SendError(f"{count} messages have failed. The first one: {failures}", failures, failures.messages)
        if failures:
            raise failures
