"""Producers and consumers.

Each constructor has two signatures. The first checks the types of settings; only `**dictionary` fits the second, whose
keys and values mypy cannot tell apart.
"""

from __future__ import annotations

import atexit
import ctypes
import json
import os
import threading
import time
import weakref
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any, Callable, Union, overload

from crocket import callbacks, logs, loop_exit
from crocket.callbacks import COMMIT, CONSUMED, LATER, ROLLBACK
from crocket.delivery import Delivery, Loop
from crocket.library import Cause, Error, Handle, c_text, expect, lib, quick
from crocket.logs import log
from crocket.message import Message, Native, Queue, body_bytes, needed, queue_handle, queue_of
from crocket.sending import Batch, Send, Submitted

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence
    from concurrent.futures import Future
    from types import TracebackType

    from typing_extensions import Self, Unpack

    from crocket.settings import FromDictionary, Settings

Setting = Union[str, int, bool]
Handler = Callable[[Message], Any]
Check = Callable[[Message], Union[bool, None]]
SOON_S = 1  # a consumer has its queues by then
SLICE_S = 1  # Python handles no signal while the library waits
DEAD_LETTER, LAST_DELAY_LEVEL = -1, 18

_open: weakref.WeakSet[Client] = weakref.WeakSet()


@atexit.register
def _close_all() -> None:
    """No callback may come when Python has ended."""
    for client in list(_open):
        client.close()
    logs.disconnect()


def _text_of(name: str, value: Any) -> str:
    if isinstance(value, os.PathLike):
        return os.fsdecode(value)
    expect(f"setting {name}", value, str, int, bool)
    return value if isinstance(value, str) else str(value).lower() if isinstance(value, bool) else str(int(value))


def _is_true(name: str, value: Any, *, default: bool) -> bool:
    return default if value is None else _text_of(name, value).strip().lower() == "true"


def milliseconds(timeout: float) -> int:
    """Convert a timeout for the library."""
    expect("timeout", timeout, int, float)
    return round(min(timeout * 1000, 2**62))


class Client:
    """Settings, and questions about topics. Producers and consumers are clients too."""

    @overload
    def __init__(self, **settings: Unpack[Settings]) -> None: ...
    @overload
    def __init__(self, **settings: Unpack[FromDictionary]) -> None: ...
    def __init__(self, **settings: Any) -> None:
        """Make one with settings of docs/c-client-settings.md. tls_enable stands for tls.enable, None for a default."""
        self._handles: list[Handle] = []
        self._numbers: list[int] = []
        logs.connect()
        self._client = self._own(lib.crocket_client_new(), lib.crocket_client_free)
        for name, value in settings.items():
            if value is not None:
                key = name.replace("_", ".") if name.startswith("tls_") else name
                self._client.call(lib.crocket_set, c_text(key), c_text(_text_of(name, value), f"setting {name}"))
        _open.add(self)

    def __reduce__(self) -> tuple[Any, ...]:
        raise TypeError(f"a {type(self).__name__} cannot be copied or pickled: make another with the same settings")

    def _own(self, value: int | None, free: Callable[[int], None]) -> Handle:
        if not value:
            raise Error(f"out of memory for a {type(self).__name__}", Cause.NO_MEMORY, is_temporary=True)
        self._handles.append(Handle(type(self).__name__, value, free))
        return self._handles[-1]

    def _target(self, target: Any) -> int:
        self._numbers.append(callbacks.remember(target))
        return self._numbers[-1]

    def close(self) -> None:
        """End it. Producers wait for messages in flight, consumers for handlers that run."""
        handles, self._handles = self._handles, []  # a handler may do the same now
        for handle in reversed(handles):
            handle.close()
        for number in self._numbers:
            callbacks.forget(number)
        _open.discard(self)

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()

    def __del__(self) -> None:
        if hasattr(self, "_numbers"):
            self.close()

    def stats(self) -> dict[str, Any]:
        """Tell what it has done so far."""
        text = self._client.call(lib.crocket_stats)
        return dict(json.loads(text)) if text else {}

    def queues(self, topic: str, *, for_reading: bool = False) -> list[Queue]:
        """List the queues of a topic, in the order of Java's clients."""
        room, found = 0, 64
        places: Any = None
        while found > room:
            room = found
            places = (ctypes.c_void_p * room)()
            found = self._client.call(lib.crocket_queues, c_text(topic, "topic"), int(for_reading), places, room)
        return [queue_of(place) for place in places[:found]]

    BEGIN = -2
    END = -1

    def find_offset(self, queue: Queue, time_ms: int = END) -> int:
        """Find the first message stored at that time (ms since 1970) or later; BEGIN and END work too."""
        return int(self._client.call(lib.crocket_find_offset, queue_handle(queue), time_ms))

    def create_topic(self, topic: str, queues: int = 8, attributes: str = "") -> None:
        """Create or change it on all brokers. attributes: "+message.type=FIFO"."""
        self._client.call(lib.crocket_create_topic, c_text(topic, "topic"), queues, c_text(attributes) or None)

    def delete_topic(self, topic: str) -> None:
        """Delete it, with its messages."""
        self._client.call(lib.crocket_delete_topic, c_text(topic, "topic"))

    def create_group(self, group: str) -> None:
        """Create a group of consumers on all brokers."""
        self._client.call(lib.crocket_create_group, c_text(group, "group"))

    def delete_group(self, group: str) -> None:
        """Delete it, with its offsets."""
        self._client.call(lib.crocket_delete_group, c_text(group, "group"))


class Producer(Client):
    """Sends messages."""

    @overload
    def __init__(self, group: str = ..., *, check: Check | None = None, **settings: Unpack[Settings]) -> None: ...
    @overload
    def __init__(self, group: Any = ..., *, check: Any = None, **settings: Unpack[FromDictionary]) -> None: ...
    def __init__(self, group: str = "crocket_producer", *, check: Check | None = None, **settings: Any) -> None:
        """Make a producer.

        group: only matters for transactions and to operators.
        check: for transactions. Called with a message when its broker has not heard how the transaction ended. Returns
        True if the work was done, False if not, and None if that is not known yet.
        """
        if check is not None:
            callbacks.expect_function("check", check, may_be_async=False)
        self._stops_until_flush = _is_true("stopUntilFlush", settings.get("stopUntilFlush"), default=False)
        super().__init__(**{**settings, "stopUntilFlush": True})  # the library cannot know when a failure is seen
        self._producer = self._own(
            self._client.call(lib.crocket_producer_new, c_text(group, "group")), lib.crocket_producer_free
        )
        self._checks = False
        if check is not None:
            self._on_check(lambda message: callbacks.check_result(check(message)))

    def _on_check(self, check: Callable[[Message], int]) -> None:
        number = self._target(lambda handle: check(kept(handle)))
        self._producer.call(lib.crocket_on_check, callbacks.CHECK, number)
        self._checks = True

    def send(self, message: Message) -> Message:
        """Send it and wait until it is stored. It then knows its id, queue and offset."""
        send = Send(message)
        self._run(send, lib.crocket_send)
        return send.message()

    def _run(self, send: Send, function: Callable[..., Any], *arguments: Any) -> Any:
        try:
            return send.run(self._producer, function, *arguments)
        finally:
            self._seen(send)

    def _seen(self, send: Send) -> None:
        """Let the key of a failed send go on: the application knows now, and what it sends next is its decision."""
        if send.stop and not self._stops_until_flush:
            stop, send.stop = send.stop, 0
            with suppress(Error):  # it is closed
                self._producer.call(lib.crocket_end_stop, stop)

    def submit(self, message: Message) -> Future[Message]:
        """Send it without waiting. When too many messages are in flight, this waits for room.

        The message may be changed and submitted again at once. Each future tells about its own send.
        """
        send = Send(message)
        future = Submitted(send, self._seen)
        try:
            self._begin(send, future.end, lib.crocket_send_async)
        except Error:
            send.end(failed=True)
            raise
        return future

    def _begin(self, send: Send, done: Callable[..., None], function: Callable[..., Any], *more: int) -> None:
        number = callbacks.remember(done)
        try:
            send.begin(self._producer, function, *more, callbacks.DONE, number)
        except Error:  # after a KeyboardInterrupt the message may be in flight
            callbacks.forget(number)
            raise

    def send_oneway(self, message: Message) -> None:
        """Send it without asking for an answer: it may be lost."""
        Send(message).begin(self._producer, lib.crocket_send_oneway)

    def send_batch(self, messages: Sequence[Message]) -> None:
        """Send many in one request, to the same queue. They need the same topic, and may not be delayed."""
        self._run(Batch(messages), lib.crocket_send)

    def flush(self, timeout: float = 60) -> None:
        """Wait until nothing is in flight."""
        self._producer.call(lib.crocket_flush, milliseconds(timeout))

    def transaction(self, message: Message) -> Transaction:
        """Send a message that consumers get only if the work that belongs to it succeeds.

        with producer.transaction(message):
            save_order()  # an exception rolls back
        """
        if not self._checks:
            raise Error(
                "a transaction needs a producer that can tell how it ended, if the broker asks: "
                "Producer(group, check=function)",
                Cause.INVALID,
            )
        return Transaction(self, message)

    def request(self, message: Message, timeout: float = 3) -> Message:
        """Send a request and wait for the reply of a consumer."""
        reply = self._run(Send(message), lib.crocket_request, milliseconds(timeout))
        return Message._received(Native(reply))

    def reply(self, request: Message, body: bytes | str) -> None:
        """Answer a request that a consumer of this process got."""
        expect("request", request, Message)
        data = body_bytes(body)
        handle = request._native and quick.crocket_reply_new(request._native.handle, data, len(data))
        if not handle:
            raise ValueError("this message is not a request that a consumer of this process has received")
        reply = Native(handle)
        self._producer.call(lib.crocket_send, reply.handle)

    def recall(self, message: Message) -> None:
        """Take back a delayed message that was not delivered yet."""
        expect("message", message, Message)
        if not message.can_be_recalled:
            raise ValueError("this message is not delayed, or its broker does not recall messages")
        self._producer.call(lib.crocket_recall, c_text(message.topic), message._receipt.recall_handle)


def kept(handle: int) -> Message:
    """Read a message that a callback was given."""
    return Message._received(Native(quick.crocket_message_keep(handle)))


class Transaction:
    """Made by Producer.transaction: commits at the end of the `with`, or rolls back if that ends with an exception."""

    def __init__(self, producer: Producer, message: Message) -> None:
        self._producer, self._run = producer._producer, producer._run
        self._message = message
        self._half: Native | None = None

    def __enter__(self) -> Message:
        send = Send(self._message)
        self._half = send.native
        self._run(send, lib.crocket_send_half)
        return send.message()

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        try:
            how = COMMIT if kind is None else ROLLBACK
            self._producer.call(lib.crocket_end_transaction, needed(self._half).handle, how)
        except Error as why:  # the broker will ask
            log.warning("a broker has not heard how a transaction ended: %s", why)


class Consumer(Client):
    """A member of a group that shares the messages of its topics.

    Either a handler gets the messages (consume), or the program fetches them (poll, or `for message in consumer`).
    """

    @overload
    def __init__(self, group: str, *topics: str, **settings: Unpack[Settings]) -> None: ...
    @overload
    def __init__(self, group: Any, *topics: str, **settings: Unpack[FromDictionary]) -> None: ...
    def __init__(self, group: str, *topics: str, **settings: Any) -> None:
        """Make a consumer of these topics. subscribe() can choose among their messages."""
        self._began = 0.0  # when consume was called; 0: it was not
        self._ended = threading.Event()
        if settings.get("pollRetryTopic") is None:
            settings["pollRetryTopic"] = True
        super().__init__(**settings)
        self._consumer = self._own(
            self._client.call(lib.crocket_consumer_new, c_text(group, "group")), lib.crocket_consumer_free
        )
        self._commits = _is_true("autoCommit", settings.get("autoCommit"), default=True)
        self._polled = False
        self._confirmations = 0  # how often the library has confirmed all that was polled
        self._loops: set[Loop] = set()  # those whose message has no result yet
        for topic in topics:
            self.subscribe(topic)

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        """Close it. What was fetched counts as consumed, unless an exception ended the block."""
        if kind is None:
            self._judge_loops(threading.current_thread(), is_end=True)
        self._end(confirm=kind is None)

    def _end(self, *, confirm: bool) -> None:
        try:
            if confirm and self._polled and self._commits:
                with suppress(Error):  # it may be closed
                    self._commit()
        finally:
            self.close()

    def close(self) -> None:
        """Wait for handlers that run, save the offsets, then end."""
        if self._began and not self._ended.is_set() and time.monotonic() - self._began < SOON_S:
            with suppress(Error):
                if not self.assignment():
                    log.warning("a consumer was closed before its handler got anything: call wait() after consume()")
        self._ended.set()
        super().close()

    def subscribe(self, topic: str, tags: str = "*", *, sql: str = "") -> None:
        """Ask for messages that have one of these tags, "a || b", or for which a condition in SQL92 is true."""
        function = lib.crocket_subscribe_sql if sql else lib.crocket_subscribe
        self._consumer.call(function, c_text(topic, "topic"), c_text(sql or tags, "tags or sql"))

    def unsubscribe(self, topic: str) -> None:
        """Give up a topic."""
        self._consumer.call(lib.crocket_unsubscribe, c_text(topic, "topic"))

    def consume(self, handler: Handler) -> None:
        """Call the handler for each message from now on, on threads of the library.

        If it returns False or raises an exception, the group gets the message again later. This returns at once: wait()
        keeps a program running that has nothing else to do.
        """
        callbacks.expect_function("the handler", handler, may_be_async=False)
        self._begin(partial(_handle, handler))
        self._began = time.monotonic()

    def _begin(self, take: Callable[[Delivery, Message], int]) -> None:
        def deliver(handle: int) -> int:  # keeps the consumer, even if the program does not
            delivery = Delivery(quick.crocket_message_keep(handle), self._consumer)
            return take(delivery, Message._received(delivery))

        self._consumer.call(lib.crocket_consume, callbacks.CONSUME, self._target(deliver))

    def wait(self, timeout: float | None = None) -> None:
        """Wait until it is closed, or for so many seconds, while the handler gets messages."""
        self._ended.wait(timeout)

    # ---- failing a message ----

    def retry(self, message: Message, delay_level: int | None = None) -> None:
        """Fail a message, so that it comes again later. Call it before the handler ends, or before the next fetch.

        delay_level: from 1 (1 s) to 18 (2 h). By default the delay grows with each attempt.
        """
        if delay_level is not None:
            expect("delay_level", delay_level, int)
            if not 1 <= delay_level <= LAST_DELAY_LEVEL:
                raise ValueError(f"delay_level must be from 1 to {LAST_DELAY_LEVEL}, not {delay_level}")
        self._fail(message, delay_level)

    def give_up(self, message: Message) -> None:
        """Like retry(), but the message goes to the dead letters of the group now."""
        self._fail(message, DEAD_LETTER)

    def _fail(self, message: Message, delay_level: int | None) -> None:
        expect("message", message, Message)
        delivery = message._native
        if not isinstance(delivery, Delivery) or delivery.consumer is not self._consumer:
            raise ValueError("this consumer has not received the message; a pickled copy does not count")
        if delivery.is_reported or delivery.fetch not in (None, self._confirmations):
            raise Error(
                f"message {message.id} has been confirmed or failed already: "
                "call retry() or give_up() once, before the handler ends and before the next fetch or commit",
                Cause.INVALID,
            )
        delivery.is_failed, delivery.delay_level = True, delay_level
        if self._polled:  # with a handler, its end reports the result
            delivery.report(message, LATER)

    # ---- fetching ----

    def poll(self, most: int = 32, timeout: float = 1) -> list[Message]:
        """Fetch messages, as soon as there is one. With autoCommit, those of earlier calls now count as consumed."""
        end = time.monotonic() + milliseconds(timeout) / 1000
        while True:
            left = end - time.monotonic()
            self._judge_loops(threading.current_thread())
            messages = self._poll(most, max(min(left, SLICE_S), 0))
            if messages or left <= SLICE_S:
                return messages

    def _poll(self, most: int, timeout: float) -> list[Message]:
        expect("most", most, int)
        places: Any = (ctypes.c_void_p * most)()
        self._confirmations += self._commits
        found = self._consumer.call(lib.crocket_poll, places, most, milliseconds(timeout))
        self._polled = True
        return [Message._received(Delivery(place, self._consumer, self._confirmations)) for place in places[:found]]

    def __iter__(self) -> Iterator[Message]:
        """Return all messages, one after the other, until it is closed. Asking for one confirms the one before."""
        loop, statement = None, loop_exit.statement()
        try:
            while True:
                self._judge_loops(threading.current_thread(), loop)
                try:
                    message, loop = self._next(threading.current_thread(), SLICE_S)
                except Error:
                    if self._consumer.is_open:
                        raise
                    return
                if message is not None:
                    yield message
        finally:
            if loop:
                loop.leave(by_exception=loop_exit.is_exception(statement))

    def _next(self, owner: Any, timeout: float) -> tuple[Message | None, Loop | None]:
        """Fetch a message for a loop, in a way that the fetches of other loops do not confirm it."""
        if not self._commits:
            return next(iter(self._poll(1, timeout)), None), None
        self._confirmations += 1
        handle = self._consumer.call(lib.crocket_take, milliseconds(timeout))
        self._polled = True
        if not handle:
            return None, None
        delivery = Delivery(handle, self._consumer)
        loop = Loop(delivery, Message._received(delivery), owner)
        self._loops.add(loop)
        return loop.message, loop

    def _judge_loops(self, caller: Any, going_on: Loop | None = None, *, is_end: bool = False) -> None:
        for loop in self._loops.copy():
            result = loop.result(caller, goes_on=loop is going_on, is_end=is_end)
            if result is None:
                continue
            try:
                self._loops.remove(loop)
            except KeyError:  # another thread was faster
                continue
            if result == CONSUMED or not is_end:  # in the end it keeps its place, for the next member
                loop.delivery.report(loop.message, result)

    def commit(self) -> None:
        """Save the offsets of what was fetched so far."""
        self._judge_loops(threading.current_thread())
        self._commit()

    def _commit(self) -> None:
        self._confirmations += 1
        self._consumer.call(lib.crocket_commit_offsets)

    # ---- queues and offsets ----

    def assign(self, queues: Iterable[Queue]) -> None:
        """Poll exactly these queues, whatever other members of the group do."""
        handles = [queue_handle(queue) for queue in queues]
        self._consumer.call(lib.crocket_assign, (ctypes.c_void_p * len(handles))(*handles), len(handles))

    def assignment(self) -> list[Queue]:
        """List the queues that this member has now."""
        room = self._consumer.call(lib.crocket_assignment, None, 0)
        places: Any = (ctypes.c_void_p * room)()
        found = self._consumer.call(lib.crocket_assignment, places, room)
        return [queue_of(place) for place in places[: min(found, room)]]

    def seek(self, queue: Queue, offset: int) -> None:
        """Choose the next message to come from the queue; BEGIN and END work too."""
        self._consumer.call(lib.crocket_seek, queue_handle(queue), offset)

    def committed(self, queue: Queue) -> int:
        """Tell the offset that the group has saved; -1: none."""
        return int(self._consumer.call(lib.crocket_committed, queue_handle(queue)))

    def pause(self, queue: Queue | None = None) -> None:
        """Fetch nothing more from a queue, or from all, until resume."""
        self._consumer.call(lib.crocket_pause, queue_handle(queue) if queue is not None else None)

    def resume(self, queue: Queue | None = None) -> None:
        """Fetch again."""
        self._consumer.call(lib.crocket_resume, queue_handle(queue) if queue is not None else None)


def _handle(handler: Handler, delivery: Delivery, message: Message) -> int:
    result = LATER
    try:
        result = callbacks.handler_result(handler(message))
    finally:
        result = delivery.decide(message, result)
    return result
