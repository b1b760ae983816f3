"""One send of a message. The Message may be changed and sent again while this one is in flight."""

from __future__ import annotations

import copy
import ctypes
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any, Callable

from crocket.library import Error, expect, lib, quick
from crocket.message import RESERVED, SHARDING_KEY, Message, Native, Receipt, kind_of, needed, queue_handle

if TYPE_CHECKING:
    from collections.abc import Sequence

    from crocket.library import Handle


class Send:
    """A message of the library with the contents that a Message has now, and the receipt for it."""

    __slots__ = ("_message", "_native", "_properties", "_receipt", "stop")

    def __init__(self, message: Message) -> None:
        expect("message", message, Message)
        earlier = message._receipt
        self._message, self._properties = message, message._properties
        try:
            native = earlier.failed.pop()
        except IndexError:
            native = Native(needed(quick.crocket_message_new(message._topic, message._body, len(message._body))))
        else:
            for name in native.properties():
                quick.crocket_message_set(native.handle, name, None)
        for name, value in self._properties.items():
            if kind_of(name) != RESERVED:
                quick.crocket_message_set(native.handle, name, value)  # if this fails, the send says why
        if message._chosen_queue:
            quick.crocket_message_set_queue(native.handle, queue_handle(message._chosen_queue))
        if message._flag:
            quick.crocket_message_set_flag(native.handle, message._flag)
        self._native: Native | None = native
        self.stop = 0
        """The library's number for the stop of its key, if it has caused one or run into one."""
        self._receipt = message._receipt = Receipt(
            queue=message._chosen_queue, store_ms=earlier.store_ms, reconsume_times=earlier.reconsume_times
        )

    @property
    def native(self) -> Native:
        """The library's message, until the send has ended."""
        return needed(self._native)

    @property
    def order(self) -> object:
        """What the sends have in common that must keep their order with this one; None if there are none."""
        key = self._properties.get(SHARDING_KEY) or self._properties.get(b"__LITE_TOPIC")
        return self._message._chosen_queue or (key and (self._message._topic, key))

    def begin(self, producer: Handle, function: Callable[..., Any], *arguments: Any) -> Any:
        """Pass it to the library. An error does not end it, so it can begin again."""
        native = self.native
        try:
            return producer.call(function, native.handle, *arguments)
        finally:
            self._receipt.id = quick.crocket_message_id(native.handle)

    def end(self, *, failed: bool) -> None:
        """Fill in the receipt."""
        native, receipt, self._native = self.native, self._receipt, None
        receipt.read(native.handle)
        receipt.status = quick.crocket_message_status(native.handle)
        receipt.recall_handle = quick.crocket_message_recall_handle(native.handle)
        self.stop = quick.crocket_message_stop(native.handle)
        if failed:
            receipt.failed.append(native)

    def run(self, producer: Handle, function: Callable[..., Any], *arguments: Any) -> Any:
        """Send it with a function that waits."""
        try:
            result = self.begin(producer, function, *arguments)
        except Error:
            self.end(failed=True)
            raise
        self.end(failed=False)
        return result

    def message(self) -> Message:
        """Return the Message, or a copy that tells about this send if it has been sent again since."""
        if self._message._receipt is self._receipt:
            return self._message
        message = copy.copy(self._message)
        message._properties, message._receipt = self._properties, self._receipt
        return message


class Batch(Send):
    """One send of several messages."""

    __slots__ = ("_sends",)

    def __init__(self, messages: Sequence[Message]) -> None:
        self._sends = [Send(message) for message in messages]
        handles = (ctypes.c_void_p * len(self._sends))(*(send.native.handle for send in self._sends))
        self._native = Native(lib.crocket_batch_new(handles, len(self._sends)))
        self._receipt, self.stop = Receipt(), 0

    @property
    def order(self) -> object:
        """What all its messages have in common, as for a Send."""
        orders = {send.order for send in self._sends}
        return orders.pop() if len(orders) == 1 else None

    def end(self, *, failed: bool) -> None:
        """Fill in the receipts of its messages."""
        super().end(failed=failed)
        for send in self._sends:
            send.end(failed=False)  # the library gives a message of a batch a new id in any case
            send._receipt.status = self._receipt.status


class Submitted(Future[Message]):
    """The future of a send. seen: called when the application has its result, or has dropped it."""

    def __init__(self, send: Send, seen: Callable[[Send], None]) -> None:
        super().__init__()
        self._send, self._seen = send, seen
        self.set_running_or_notify_cancel()  # it cannot be cancelled

    def result(self, timeout: float | None = None) -> Message:
        """Wait until the message is stored."""
        self.exception(timeout)
        super().result()
        return self._send.message()

    def exception(self, timeout: float | None = None) -> BaseException | None:
        """Wait until the send has ended, and return its error."""
        error = super().exception(timeout)
        self._seen(self._send)
        return error

    def __del__(self) -> None:
        self._seen(self._send)

    def end(self, _: int | None, error: Error | None) -> None:
        """Take the library's result."""
        self._send.end(failed=error is not None)
        if error:
            self.set_exception(error)
        else:
            self.set_result(self._send.message())
