"""A cheaper Future. The usual Condition would take a quarter of a send, and few futures are ever waited on."""

from __future__ import annotations

import _thread
import threading
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any, TypeVar

if TYPE_CHECKING:
    from collections.abc import Callable

_T = TypeVar("_T")
_RLock: Any = _thread.RLock  # type: ignore[attr-defined, unused-ignore]
_MEMBERS = {"_condition", "_state", "_result", "_exception", "_waiters", "_done_callbacks"}
IS_AS_KNOWN = set(vars(Future())) == _MEMBERS  # a later Python may have others


class _LazyCondition(_RLock):  # type: ignore[misc]
    """A lock that gets its Condition when a thread first waits. The caller of both methods holds the lock."""

    _condition: threading.Condition | None = None

    def wait(self, timeout: float | None = None) -> bool:
        self._condition = self._condition or threading.Condition(self)
        return self._condition.wait(timeout)

    def notify_all(self) -> None:
        if self._condition:
            self._condition.notify_all()


class _Sleeper:
    """A thread that waits for a future, among its waiters like those of concurrent.futures.wait."""

    def __init__(self) -> None:
        self.lock = _thread.allocate_lock()
        self.lock.acquire()

    def add_result(self, _: object) -> None:
        self.lock.release()

    add_exception = add_result


class _OnDemand:
    """A member that the extension leaves out of a future. It ends one without a lock unless _is_watched is set."""

    def __init__(self, name: str, make: Callable[[], object]) -> None:
        self._name, self._make = name, make

    def __get__(self, future: Any, _: object = None) -> Any:
        if future is None:
            return self
        future._is_watched = True
        return vars(future).setdefault(self._name, self._make())  # another thread may be faster


class LightFuture(Future[_T]):
    """Behaves as a Future, also for concurrent.futures.wait and asyncio.wrap_future."""

    _condition: Any = _OnDemand("_condition", _LazyCondition)
    _waiters: Any = _OnDemand("_waiters", list)

    def __init__(self) -> None:
        if not IS_AS_KNOWN:
            super().__init__()
            return
        members: Any = self
        members._condition, members._state = _LazyCondition(), "PENDING"
        members._result = members._exception = None
        members._waiters, members._done_callbacks = [], []

    def _wait_unlocked(self, timeout: float | None) -> float | None:
        """Wait for its end, and return the timeout that is left. Not for a future that can be cancelled.

        A signal handler may run at any point, and close() there waits for the thread that needs the lock to end this.
        """
        if not IS_AS_KNOWN or (timeout is not None and timeout <= 0):
            return timeout
        members: Any = self
        sleeper = _Sleeper()
        members._waiters.append(sleeper)  # the state changes before the waiters are told, so one of the two is seen
        if members._state == "PENDING" and not sleeper.lock.acquire(timeout=-1 if timeout is None else timeout):
            with members._condition:
                members._waiters.remove(sleeper)
        return 0
