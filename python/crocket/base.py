"""What producers and consumers have in common.

Each constructor has two signatures. The first checks the types of settings; only `**dictionary` fits the second, whose
keys and values mypy cannot tell apart.
"""

from __future__ import annotations

import atexit
import ctypes
import json
import os
import threading
import weakref
from contextlib import ExitStack
from numbers import Number
from typing import TYPE_CHECKING, Any, overload

from crocket import callbacks, green, logs, uncollected
from crocket.library import WHY_SLOW, Cause, Error, Handle, c_text, expect, lib, real_number, whole_number
from crocket.message import Queue, queue_handle, queue_of

if TYPE_CHECKING:
    from collections.abc import Callable
    from types import TracebackType
    from typing import Self, Unpack

    from crocket.settings import FromDictionary, Settings

Setting = str | int | bool

_open: weakref.WeakSet[Client] = weakref.WeakSet()


@atexit.register
def _close_all() -> None:
    """No callback may come when Python has ended."""
    if green.hub:
        green.hub.is_ending = True
    with ExitStack() as stack:  # after a KeyboardInterrupt in one close(), the others still wait for their messages
        stack.callback(logs.disconnect)
        stack.callback(uncollected.at_exit)
        for client in list(_open):
            stack.callback(client._close_unattended)


def _renew_all_locks() -> None:
    for client in list(_open):
        client._renew_locks()


os.register_at_fork(after_in_child=_renew_all_locks)


def _text_of(name: str, value: Any) -> str:
    if isinstance(value, os.PathLike):
        return os.fsdecode(value)
    if isinstance(value, Number) and not isinstance(value, bool):
        return str(whole_number(f"setting {name}", value))
    expect(f"setting {name}", value, str, int, bool)
    return value if isinstance(value, str) else str(value).lower()


def is_true(name: str, value: Any, *, default: bool) -> bool:
    """Read a setting as the library does."""
    return default if value is None else _text_of(name, value).strip().lower() == "true"


def milliseconds(timeout: float) -> int:
    """Convert a timeout for the library."""
    if type(timeout) not in (int, float):
        timeout = real_number("timeout", timeout)
    return round(min(timeout * 1000, 2**62))


class Client:
    """Settings, and questions about topics. Producers and consumers are clients too."""

    @overload
    def __init__(self, **settings: Unpack[Settings]) -> None: ...
    @overload
    def __init__(self, **settings: Unpack[FromDictionary]) -> None: ...
    def __init__(self, **settings: Any) -> None:
        """Make one with settings of docs/client-settings.md. tls_enable stands for tls.enable, None for a default."""
        self._handles: list[Handle] = []
        self._numbers: list[int] = []
        green.look()
        logs.connect()
        if WHY_SLOW:
            logs.log.info("crocket is several times slower without its extension, and %s", WHY_SLOW)
        self._client = self._own(lib.crocket_client_new(), lib.crocket_client_free)
        self._client.call(lib.crocket_set, b"language", b"Python")
        for name, value in settings.items():
            if value is not None:
                key = name.replace("_", ".") if name.startswith("tls_") else name
                self._client.call(lib.crocket_set, c_text(key), c_text(_text_of(name, value), f"setting {name}"))
        _open.add(self)

    def __reduce__(self) -> tuple[Any, ...]:
        raise TypeError(f"a {type(self).__name__} cannot be copied or pickled: make another with the same settings")

    def _own(self, value: int | None, free: Callable[[int], None], kind: type[Handle] = Handle) -> Handle:
        if not value:
            raise Error(f"out of memory for a {type(self).__name__}", Cause.NO_MEMORY, is_temporary=True)
        self._handles.append(kind(type(self).__name__, value, free))
        return self._handles[-1]

    def _target(self, target: Any) -> int:
        self._numbers.append(callbacks.remember(target))
        return self._numbers[-1]

    def _renew_locks(self) -> None:
        """Replace those that close() takes. In a forked child, no thread releases what the parent's threads held."""
        for handle in self._handles:
            handle.lock = threading.RLock()

    def close(self) -> None:
        """End it. Producers wait for messages in flight, consumers for handlers that run."""
        # Handles stay until they are freed, for another close() or the exit: this call may be interrupted, or run in a
        # callback or a daemon thread.
        for handle in reversed(self._handles):
            handle.close()
        self._handles = [handle for handle in self._handles if not handle.is_freed]
        for number in self._numbers:
            callbacks.forget(number)
        if not self._handles:
            _open.discard(self)

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()

    def __del__(self) -> None:
        if not hasattr(self, "_numbers") or not self._handles:
            return
        if green.hub and not green.hub.is_ending:  # the collector also runs where none may switch
            _open.add(self)
            green.hub.spawn(self._close_unattended)
        else:
            self._close_unattended()

    def _close_unattended(self) -> None:
        """Close it for a program that has not done so, and cannot catch what this raises."""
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

    def create_topic(self, topic: str, queues: int = 0, attributes: str = "") -> None:
        """Create it on all brokers, by default with 8 queues on each. attributes: "+message.type=FIFO".

        One that exists keeps all that is not named. Where `queues` would hide a queue or move an ordered topic's keys,
        this leaves their number and warns.
        """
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
