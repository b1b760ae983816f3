"""What the library calls, and what the results of the application's functions mean.

The functions for the library are made once and never go. What a call is for is found by a number, since the library may
still call for something that has been closed.
"""

from __future__ import annotations

import atexit
import contextvars
import ctypes
import inspect
import itertools
from collections.abc import AsyncGenerator, Generator
from concurrent.futures import Future
from contextlib import suppress
from functools import partial
from typing import Any

from crocket import thread_state
from crocket.library import error_of, fast
from crocket.logs import log

CONSUMED, LATER, PENDING, NOT_HANDLED = range(4)
UNKNOWN, COMMIT, ROLLBACK = range(3)
NOT_CONSUMED = "a message could not be consumed, and comes again later"
NOT_CHECKED = "it is not known how a transaction ended: the broker will ask again"
_UNFINISHED = (Generator, AsyncGenerator, Future)

# ---- functions of the application ----


def expect_function(what: str, function: Any, *, may_be_async: bool) -> None:
    """Raise TypeError if calling the function would not run its code."""
    if not callable(function):
        raise TypeError(f"{what} must be callable, not {type(function).__name__}")
    while isinstance(function, partial):
        function = function.func
    for called in (function, type(function).__call__):
        if inspect.isgeneratorfunction(called) or inspect.isasyncgenfunction(called):
            raise TypeError(f"{what} is a generator function, so its code would never run: remove the yield")
        if inspect.iscoroutinefunction(called) and not may_be_async:
            raise TypeError(f"{what} is a coroutine function, so its code would never run: use crocket.aio")


def discard(result: object) -> None:
    """Drop a result without Python's warning that it was never awaited."""
    if inspect.iscoroutine(result):
        result.close()


def _expect_finished(what: str, result: object) -> None:
    """Catch what expect_function cannot see, such as a lambda or a decorator around a coroutine function."""
    if result is not None and (inspect.isawaitable(result) or isinstance(result, _UNFINISHED)):
        discard(result)
        raise TypeError(f"{what} has returned a {type(result).__name__} object, so its work has not been done")


def handler_result(result: object) -> int:
    """Tell the library's word for what a handler has returned."""
    _expect_finished("the handler", result)
    return LATER if result is False else CONSUMED


def check_result(result: object) -> int:
    """Tell the library's word for what a check has returned."""
    _expect_finished("check", result)
    return UNKNOWN if result is None else COMMIT if result else ROLLBACK


# ---- functions for the library ----

_numbers = itertools.count(1)
_targets: dict[int, Any] = {}


def remember(target: Any) -> int:
    """Give a target of callbacks its number."""
    number = next(_numbers)
    _targets[number] = target
    return number


def forget(number: int) -> None:
    """Ignore further callbacks with this number."""
    _targets.pop(number, None)


def _done(number: int, message: int | None, error: int | None) -> None:
    _targets.pop(number)(message, error_of(error) if error else None)


def _stored(numbers: Any, count: int) -> None:
    for number in numbers[:count]:
        try:
            _targets.pop(number)(None, None)
        except BaseException as error:  # the other sends still need their results
            _log_failure(error)


def _log_failure(error: BaseException) -> None:
    with suppress(BaseException):  # a logging handler has failed too
        log.error("the callback of a send has failed", exc_info=error)


def _ask(failure: int, text: str, number: int, message: int) -> int:
    """Call a target. No exception may get through: ctypes would return an arbitrary number, perhaps success."""
    try:
        try:
            target = _targets.get(number)
            return int(target(message)) if target else failure
        except BaseException:
            log.exception(text)
    except BaseException:  # noqa: S110 - a logging handler has failed too
        pass
    return failure


def _asking(failure: int, text: str) -> Any:
    def ask(number: int, message: int) -> Any:
        try:
            return thread_state.run(_ask, failure, text, number, message)
        except BaseException:  # as in _ask
            return failure

    return ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p, ctypes.c_void_p)(ask)


DONE = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.c_void_p, ctypes.c_void_p)(partial(thread_state.run, _done))
STORED = ctypes.CFUNCTYPE(None, ctypes.POINTER(ctypes.c_void_p), ctypes.c_size_t)(partial(thread_state.run, _stored))
CONSUME = _asking(LATER, NOT_CONSUMED)
FAST_CONSUME = WITH_GIL = None
CHECK = _asking(UNKNOWN, NOT_CHECKED)
if fast:
    fast.adopt(Context=contextvars.Context, keep_thread_state=thread_state.keep)
    fast.adopt(ask_handler=partial(_ask, LATER, NOT_CONSUMED), log_failure=_log_failure)
    FAST_CONSUME, WITH_GIL = fast.handler_functions() or (None, None)
    atexit.register(fast.before_exit)
