"""Producers and consumers for asyncio.

    async with aio.Producer() as producer:
        await producer.send(Message("hello", "Hello, world"))

The methods are those of crocket. Those that wait for a server are coroutines; the others are plain functions.
"""

from __future__ import annotations

import asyncio
import contextvars
import inspect
import signal
import threading
import time
from concurrent.futures import Future
from contextlib import suppress
from functools import partial, wraps
from typing import TYPE_CHECKING, Any, cast, overload

import crocket
from crocket import callbacks
from crocket.aio_sends import Sends
from crocket.base import milliseconds
from crocket.callbacks import LATER, PENDING, UNKNOWN
from crocket.delivery import ACKNOWLEDGED, CANCELLED, LEFT_S, UNSEEN, Result, failure_of_handler
from crocket.library import Error, fast, lib
from crocket.logs import log
from crocket.message import needed
from crocket.sending import Batch, Send
from crocket.worker import already_stopping, expect_at_once, may_handle_sigterm

if TYPE_CHECKING:
    from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Iterable, Sequence
    from types import TracebackType
    from typing import Self, Unpack

    from crocket.delivery import Fetch, HandlerDelivery
    from crocket.message import Message, Queue
    from crocket.producer import ExceptionClasses
    from crocket.settings import FromDictionary, Settings

    Check = Callable[[Message], bool | Awaitable[bool | None] | None]

__all__ = ["Client", "Consumer", "Producer", "Transaction", "Worker"]


class Client:
    """Settings, and questions about topics. Producers and consumers are clients too."""

    BEGIN = crocket.Client.BEGIN
    END = crocket.Client.END

    @overload
    def __init__(self, **settings: Unpack[Settings]) -> None: ...
    @overload
    def __init__(self, **settings: Unpack[FromDictionary]) -> None: ...
    def __init__(self, **settings: Any) -> None:
        self._sync = crocket.Client(**settings)

    async def close(self) -> None:
        """End it, as in crocket."""
        await asyncio.to_thread(self._sync.close)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        await self.close()

    def stats(self) -> dict[str, Any]:
        """Tell what it has done so far."""
        return self._sync.stats()

    async def queues(self, topic: str, *, for_reading: bool = False) -> list[Queue]:
        """List the queues of a topic, in the order of Java's clients."""
        return await asyncio.to_thread(self._sync.queues, topic, for_reading=for_reading)

    async def find_offset(self, queue: Queue, time_ms: int = END) -> int:
        """Find the first message stored at that time (ms since 1970) or later; BEGIN and END work too."""
        return await asyncio.to_thread(self._sync.find_offset, queue, time_ms)

    async def create_topic(self, topic: str, queues: int = 0, attributes: str = "") -> None:
        """Create it on all brokers. One that exists keeps all that is not named, as in crocket."""
        await asyncio.to_thread(self._sync.create_topic, topic, queues, attributes)

    async def delete_topic(self, topic: str) -> None:
        """Delete it, with its messages."""
        await asyncio.to_thread(self._sync.delete_topic, topic)

    async def create_group(self, group: str) -> None:
        """Create a group of consumers on all brokers."""
        await asyncio.to_thread(self._sync.create_group, group)

    async def delete_group(self, group: str) -> None:
        """Delete it, with its offsets."""
        await asyncio.to_thread(self._sync.delete_group, group)


class _Checks:
    """Runs the checks of a producer. The library's thread does not wait for them: it also reports the ends of sends."""

    def __init__(self, producer: crocket.Producer, check: Check) -> None:
        self._producer, self._check = producer._producer, check
        self._tasks: set[asyncio.Task[None]] = set()
        self.loop: asyncio.AbstractEventLoop | None = None
        with suppress(RuntimeError):  # made outside of a loop: its first use will tell
            self.loop = asyncio.get_running_loop()

    def ask(self, message: Message) -> int:
        result = self._check(message)
        if not inspect.isawaitable(result):
            return callbacks.check_result(result)
        with suppress(RuntimeError):  # the loop has ended
            if self.loop:
                self.loop.call_soon_threadsafe(self._begin, message, result)
                return UNKNOWN
        callbacks.discard(result)
        log.warning("%s: the producer has no event loop for its check; use `async with`", callbacks.NOT_CHECKED)
        return UNKNOWN

    def _begin(self, message: Message, result: Awaitable[bool | None]) -> None:
        task = asyncio.ensure_future(self._answer(message, result))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _answer(self, message: Message, result: Awaitable[bool | None]) -> None:
        try:
            how = callbacks.check_result(await result)
            self._producer.call(lib.crocket_end_transaction, needed(message._native).handle, how)
        except Exception:
            log.exception(callbacks.NOT_CHECKED)

    def cancel(self) -> None:
        for task in self._tasks - {asyncio.current_task()}:
            task.cancel()


class Producer(Client):
    """Sends messages."""

    _sync: crocket.Producer

    @overload
    def __init__(self, group: str = ..., *, check: Check | None = None, **settings: Unpack[Settings]) -> None: ...
    @overload
    def __init__(self, group: Any = ..., *, check: Any = None, **settings: Unpack[FromDictionary]) -> None: ...
    def __init__(self, group: str = "crocket_producer", *, check: Check | None = None, **settings: Any) -> None:
        """Make a producer, as in crocket.

        check: a coroutine function runs on the producer's event loop, a plain one on a thread of the library.
        """
        if check is not None:
            callbacks.expect_function("check", check, may_be_async=True)
        if settings.get("blockWhenFull") is None:
            settings["blockWhenFull"] = False
        self._sync = crocket.Producer(group, **settings)
        self._sends: dict[asyncio.AbstractEventLoop, Sends] = {}
        self._checks = None if check is None else _Checks(self._sync, check)
        if self._checks:
            self._sync._on_check(self._checks.ask)

    def _use_loop(self) -> Sends:
        loop = asyncio.get_running_loop()
        if loop not in self._sends:
            running = {other: sends for other, sends in self._sends.items() if not other.is_closed()}
            self._sends = {**running, loop: Sends(self._sync, loop)}
            if self._checks:
                self._checks.loop = loop
        return self._sends[loop]

    async def __aenter__(self) -> Self:
        self._use_loop()
        return self

    async def close(self) -> None:
        """Wait for the sends that have begun, then end. Checks that run are cancelled: the broker asks again."""
        if self._checks:
            self._checks.cancel()
        try:
            await self._use_loop().all_begun()
        finally:
            await super().close()

    async def send(self, message: Message) -> Message:
        """Send it and wait until it is stored. It then knows its id, queue and offset.

        When too many messages are in flight, it waits for its turn. If this is cancelled, it may still be stored.
        """
        send = Send(message)
        await self._use_loop().run(send)
        return send.message()

    async def send_oneway(self, message: Message) -> None:
        """Send it without asking for an answer: it may be lost."""
        await self._use_loop().run(Send(message), is_oneway=True)

    async def request(self, message: Message, timeout: float = 3) -> Message:
        """Send a request and wait for the reply of a consumer."""
        reply: Message = await self._use_loop().run(Send(message), milliseconds(timeout))
        return reply

    async def send_batch(self, messages: Sequence[Message]) -> None:
        """Send many in one request, as in crocket."""
        await self._use_loop().run(Batch(messages))

    async def flush(self, timeout: float = 60) -> None:
        """Wait for the sends that began before this call."""
        timeout = milliseconds(timeout) / 1000
        end = time.monotonic() + timeout
        with suppress(asyncio.TimeoutError):  # the library is still full then, and says so below
            await asyncio.wait_for(self._use_loop().earlier_begun(), timeout)
        await asyncio.to_thread(self._sync.flush, end - time.monotonic())

    async def reply(self, request: Message, body: bytes | str) -> None:
        """Answer a request that a consumer got."""
        await asyncio.to_thread(self._sync.reply, request, body)

    async def recall(self, message: Message) -> None:
        """Take back a delayed message that was not delivered yet."""
        await asyncio.to_thread(self._sync.recall, message)

    def transaction(self, message: Message, *, check_after: ExceptionClasses = ()) -> Transaction:
        """Begin a transaction, as in crocket, but with `async with`."""
        with suppress(RuntimeError):  # no loop runs yet
            self._use_loop()
        return Transaction(self._sync.transaction(message, check_after=check_after))


class Transaction:
    """Made by Producer.transaction."""

    def __init__(self, transaction: crocket.Transaction) -> None:
        self._sync = transaction

    async def __aenter__(self) -> Message:
        return await asyncio.to_thread(self._sync.__enter__)

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        # If a cancellation kept this from running, the transaction would stay open, and nobody would answer its checks.
        await asyncio.shield(asyncio.get_running_loop().run_in_executor(None, self._sync.__exit__, kind, error, trace))


class _KnowingCaller:
    """Lets a coroutine method know which task has called it: wait_for, gather and shield may run it in another one."""

    def __init__(self, method: Any) -> None:
        self._method = method

    def __get__(self, consumer: Consumer | None, _: object = None) -> Any:
        if consumer is None:
            return self._method
        method = self._method.__get__(consumer)

        async def run(caller: object, /, *arguments: Any, **keywords: Any) -> Any:
            consumer._callers[asyncio.current_task()] = caller
            return await method(*arguments, **keywords)

        return wraps(method)(lambda *arguments, **keywords: run(_current_task(), *arguments, **keywords))


def _knowing_caller[Method](method: Method) -> Method:
    return cast("Method", _KnowingCaller(method))


def _current_task() -> object:
    try:
        return asyncio.current_task()
    except RuntimeError:  # no event loop runs in this thread
        return None


class Consumer(Client):
    """A member of a group. Either a handler gets the messages, or poll() or `async for message in consumer` does."""

    _sync: crocket.Consumer

    @overload
    def __init__(self, group: str, *topics: str, **settings: Unpack[Settings]) -> None: ...
    @overload
    def __init__(self, group: Any, *topics: str, **settings: Unpack[FromDictionary]) -> None: ...
    def __init__(self, group: str, *topics: str, **settings: Any) -> None:
        """Make a consumer of these topics, as in crocket."""
        self._wrap(crocket.Consumer(group, *topics, **settings))

    def _wrap(self, consumer: crocket.Consumer) -> None:
        self._sync = consumer
        self._tasks: set[asyncio.Task[Any]] = set()  # of handlers, except those that close the consumer
        self._closing = self._closed = False
        self._fetching: set[asyncio.Future[None]] = set()  # one for each task that waits for a message
        self._waiting: set[asyncio.Future[None]] = set()  # one for each task in wait()
        self._callers: dict[object, object] = {}  # by the task that is about to run poll() or commit()
        self._stop_reading: Callable[[], object] | None = None

    async def close(self) -> None:
        """Wait for handlers that run, save the offsets, then end. What waits for a handler comes again elsewhere."""
        self._closing = True
        if self._sync._pops:  # or it would take messages from the group for as long as its last handler runs
            with suppress(Error):
                self._sync.pause()
        self._wake()
        self._tasks.discard(needed(asyncio.current_task()))
        try:
            while self._tasks:  # look again, as a handler may come here too
                await asyncio.wait(self._tasks, timeout=1)
        finally:
            try:
                await asyncio.to_thread(self._sync.close)
            finally:
                self._closed = True
                _resolve(self._waiting)

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._sync._note_end(error)
        await self.close()

    async def wait(self, timeout: float | None = None) -> None:
        """Wait until it is closed, or for so many seconds, while the handler gets messages."""
        if not self._closed:
            await _wait_among(self._waiting, timeout)

    def subscribe(self, topic: str, tags: str = "*", *, sql: str = "") -> None:
        """Choose among the messages of a topic, as in crocket. With sql, this blocks while a broker checks it."""
        self._sync.subscribe(topic, tags, sql=sql)

    def unsubscribe(self, topic: str) -> None:
        """Give up a topic."""
        self._sync.unsubscribe(topic)

    async def consume(self, handler: Callable[[Message], Any], at_once: int = 100) -> None:
        """Await the handler for each message from now on, for so many of them at a time.

        If it returns False, raises an exception or is cancelled, the group gets the message again later. This returns
        at once: wait() keeps a program running that has nothing else to do.
        """
        callbacks.expect_function("the handler", handler, may_be_async=True)
        expect_at_once(at_once)
        if not self._sync._is_explicit:  # otherwise messages outlast their handlers
            self._sync._limit(at_once)
        loop, room, context = asyncio.get_running_loop(), threading.Semaphore(at_once), contextvars.copy_context()

        def begin(delivery: HandlerDelivery, message: Message) -> None:
            if not self._closing:
                task = loop.create_task(_handle(self._sync, handler, message))
                self._tasks.add(task)
                task.add_done_callback(partial(end, delivery, message))
            elif self._sync._pops:
                self._sync._end_later(delivery, message, UNSEEN)

        def end(delivery: HandlerDelivery, message: Message, task: asyncio.Task[Result | None]) -> None:
            self._tasks.discard(task)
            room.release()
            error = None if task.cancelled() else task.exception()
            outcome = CANCELLED if task.cancelled() else Result(LATER, reason=error) if error else task.result()
            self._sync._end_later(delivery, message, outcome)

        def take(delivery: HandlerDelivery, message: Message) -> int:
            # Those that wait stay with the library, which gives them to another member if their queue moves.
            while not (self._closing or loop.is_closed() or room.acquire(timeout=1)):
                pass
            try:
                loop.call_soon_threadsafe(begin, delivery, message, context=context)
            except RuntimeError:  # the loop has ended: other members of the group get the messages
                self._sync.close()
            return PENDING

        await asyncio.to_thread(self._sync._begin, take)

    def ack(self, message: Message) -> None:
        """Acknowledge a message that was handled: in any order, and from any task or thread."""
        self._sync.ack(message)

    def retry(
        self,
        message: Message,
        delay_level: int | None = None,
        *,
        after: float | None = None,
        reason: str | BaseException | None = None,
    ) -> None:
        """Fail a message, so that it comes again later, as in crocket."""
        self._sync.retry(message, delay_level, after=after, reason=reason)

    def give_up(self, message: Message, *, reason: str | BaseException | None = None) -> None:
        """Like retry(), but the message goes to the dead letters of the group now."""
        self._sync.give_up(message, reason=reason)

    # ---- fetching ----

    def _caller(self) -> object:
        task = asyncio.current_task()
        return self._callers.pop(task, None) or task

    @_knowing_caller
    async def poll(self, most: int = 32, timeout: float = 1) -> list[Message]:
        """Fetch messages, as soon as there is one. With autoCommit this acknowledges the task's previous list."""
        caller, end = self._caller(), time.monotonic() + milliseconds(timeout) / 1000
        if self._closing:
            raise Error("this Consumer is closed", crocket.Cause.ENDED)
        self._sync._fetches.before_fetch(caller)
        await asyncio.sleep(0)
        while not self._closing:
            messages, left = self._sync._poll(caller, most, 0), end - time.monotonic()
            if messages or left <= 0:
                return messages
            await self._wait_for_message(left)
        return []

    def __aiter__(self) -> AsyncIterator[Message]:
        """Return all messages until it is closed. With autoCommit, asking for one acknowledges the one before."""
        return _Iterator(self)

    async def _wait_for_message(self, timeout: float) -> None:
        """Wait until there may be a message, or the consumer is being closed. This takes no thread."""
        if not self._stop_reading:
            loop, ready = asyncio.get_running_loop(), self._sync._consumer.call(lib.crocket_poll_fd)
            loop.add_reader(ready, self._wake)
            self._stop_reading = partial(loop.remove_reader, ready)
        try:
            await _wait_among(self._fetching, min(timeout, LEFT_S))  # the message of another loop may have failed
        finally:
            if not self._fetching:
                self._wake()
        if not self._closing:
            self._sync._fetches.before_fetch(
                caller=self
            )  # nobody has asked anew: only others' messages can have failed

    def _wake(self) -> None:
        stop_reading, self._stop_reading = self._stop_reading, None
        if stop_reading:
            stop_reading()
        _resolve(self._fetching)

    @_knowing_caller
    async def commit(self) -> None:
        """Acknowledge what was fetched so far, and save the offsets, as in crocket."""
        self._sync._fetches.commit(self._caller())
        await asyncio.to_thread(self._sync._save_offsets)

    # ---- queues and offsets ----

    def assign(self, queues: Iterable[Queue]) -> None:
        """Poll exactly these queues, whatever other members of the group do."""
        self._sync.assign(queues)

    def assignment(self) -> list[Queue]:
        """List the queues that this member has now."""
        return self._sync.assignment()

    async def seek(self, queue: Queue, offset: int) -> None:
        """Choose the next message to come from the queue; BEGIN and END work too."""
        await asyncio.to_thread(self._sync.seek, queue, offset)

    async def committed(self, queue: Queue) -> int:
        """Tell the offset that the group has saved; -1: none."""
        return await asyncio.to_thread(self._sync.committed, queue)

    def pause(self, queue: Queue | None = None) -> None:
        """Fetch nothing more from a queue, or from all, until resume."""
        self._sync.pause(queue)

    def resume(self, queue: Queue | None = None) -> None:
        """Fetch again."""
        self._sync.resume(queue)


class Worker(Consumer):
    """A consumer for tasks, as in crocket."""

    _sync: crocket.Worker

    @overload
    def __init__(self, group: str, *topics: str, at_once: int = 1, **settings: Unpack[Settings]) -> None: ...
    @overload
    def __init__(self, group: Any, *topics: str, at_once: Any = 1, **settings: Unpack[FromDictionary]) -> None: ...
    def __init__(self, group: str, *topics: str, at_once: int = 1, **settings: Any) -> None:
        """Make a worker that has up to at_once messages at a time, in handlers or from poll()."""
        if settings.get("consumeThreadMax") is None:
            settings["consumeThreadMax"] = 1  # it only starts tasks
        self._wrap(crocket.Worker(group, *topics, at_once=at_once, **settings))
        self._at_once = at_once

    async def consume(self, handler: Callable[[Message], Any], at_once: int | None = None) -> None:
        """Await the handler for each message from now on, by default for as many at a time as the worker has."""
        await super().consume(handler, self._at_once if at_once is None else at_once)

    async def wait(self, timeout: float | None = None) -> None:
        """Wait until it is closed, or for so many seconds. SIGTERM closes it, as in crocket."""
        if not may_handle_sigterm():
            await super().wait(timeout)
            return
        loop = asyncio.get_running_loop()
        closing: list[asyncio.Task[None]] = []

        def stop() -> None:
            if not closing:
                closing.append(loop.create_task(self.close()))

        loop.add_signal_handler(signal.SIGTERM, stop)
        try:
            await super().wait(timeout)
        finally:
            loop.remove_signal_handler(signal.SIGTERM)
            if closing:
                signal.signal(signal.SIGTERM, already_stopping)
        await asyncio.gather(*closing)

    def release(self, message: Message) -> None:
        """Give a message back to the group without spending an attempt."""
        self._sync.release(message)


class _Iterator:
    """Not an asynchronous generator: that would learn only later that its loop was left, and not who is asking."""

    def __init__(self, consumer: Consumer) -> None:
        self._consumer = consumer
        self._fetch: Fetch | None = None

    def __aiter__(self) -> Self:
        return self

    def __anext__(self) -> Coroutine[Any, Any, Message]:
        return self._next(_current_task())

    async def _next(self, caller: object) -> Message:
        consumer, caller = self._consumer, caller or asyncio.current_task()
        previous, self._fetch = self._fetch, None
        if previous and fast and consumer._sync._fetches.is_alone(caller, previous):
            message = await self._advance(previous)
            if message is not None:
                return message
        else:
            with suppress(Error):  # it is closed
                consumer._sync._fetches.before_fetch(caller, previous)
            await asyncio.sleep(0)  # or a backlog would keep other tasks from running
        while not consumer._closing:
            message, fetch = consumer._sync._next(caller, 0)
            if message is not None:
                self._fetch = fetch
                return message
            await consumer._wait_for_message(LEFT_S)
        raise StopAsyncIteration

    async def _advance(self, fetch: Fetch) -> Message | None:
        """Do the same with the loop's last fetch, which ends if the library has no message now."""
        message = None
        try:
            previous: Any = fetch.messages.pop()
            with suppress(Error):
                previous._native.settle(previous, ACKNOWLEDGED)
            await asyncio.sleep(0)
            message = None if self._consumer._closing else fetch.advance(fetch.messages)
        finally:
            if message is None:
                self._consumer._sync._fetches.remove(fetch)
            else:
                self._fetch = fetch
        return message

    async def aclose(self) -> None:
        self._leave()

    def _leave(self) -> None:
        fetch, self._fetch = self._fetch, None
        if fetch:
            fetch.leave()

    def __del__(self) -> None:
        self._leave()


async def _handle(consumer: crocket.Consumer, handler: Callable[[Message], Any], message: Message) -> Result | None:
    try:
        result = handler(message)
        if inspect.isawaitable(result):
            result = await result
        while result is not None and (isinstance(result, Future) or asyncio.isfuture(result)):
            result = await asyncio.wrap_future(result)
        return consumer._outcome(result)
    except Exception as error:
        return failure_of_handler(error)


async def _wait_among(waiters: set[asyncio.Future[None]], timeout: float | None) -> None:
    future = asyncio.get_running_loop().create_future()
    waiters.add(future)
    try:
        await asyncio.wait([future], timeout=timeout)
    finally:
        waiters.discard(future)


def _resolve(waiters: set[asyncio.Future[None]]) -> None:
    while waiters:
        waiters.pop().set_result(None)
