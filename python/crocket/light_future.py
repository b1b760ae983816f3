"""A cheaper Future. The usual Condition would take a quarter of a send, and few futures are ever waited on."""

from __future__ import annotations

import _thread
import threading
from concurrent.futures import Future
from typing import Any, TypeVar

_T = TypeVar("_T")
_RLock: Any = _thread.RLock  # type: ignore[attr-defined, unused-ignore]
_MEMBERS = {"_condition", "_state", "_result", "_exception", "_waiters", "_done_callbacks"}
_IS_AS_KNOWN = set(vars(Future())) == _MEMBERS  # so it is from Python 3.9 to 3.13


class _LazyCondition(_RLock):  # type: ignore[misc]
    """A lock that gets its Condition when a thread first waits. The caller of both methods holds the lock."""

    _condition: threading.Condition | None = None

    def wait(self, timeout: float | None = None) -> bool:
        self._condition = self._condition or threading.Condition(self)
        return self._condition.wait(timeout)

    def notify_all(self) -> None:
        if self._condition:
            self._condition.notify_all()


class LightFuture(Future[_T]):
    """Behaves as a Future, also for concurrent.futures.wait and asyncio.wrap_future."""

    def __init__(self) -> None:
        if not _IS_AS_KNOWN:
            super().__init__()
            return
        members: Any = self
        members._condition, members._state = _LazyCondition(), "PENDING"
        members._result = members._exception = None
        members._waiters, members._done_callbacks = [], []
