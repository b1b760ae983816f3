"""Tells whether a `for` statement has ended by an exception.

Python tells an iterator only that it is dropped. But CPython drops it at the instruction that ends the loop, which for
`break` and `return` is one that cannot fail. If in doubt, the answer is no.
"""

from __future__ import annotations

import dis
import inspect
import sys
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from types import FrameType

_LOOPING = {"FOR_ITER", "GET_AITER"}
_ORDERLY = ("POP_", "FOR_ITER", "END_", "RETURN_", "DELETE_", "STORE_FAST", "STORE_NAME", "STORE_GLOBAL", "STORE_DEREF")
_GENERATORS = inspect.CO_GENERATOR | inspect.CO_ASYNC_GENERATOR  # closing one is an exception, too


def _caller() -> FrameType | None:
    """Find the frame that has called the iterator's method, which has called this module."""
    try:
        return sys._getframe(3) if sys.implementation.name == "cpython" else None
    except ValueError:  # the interpreter is ending
        return None


def _instruction(frame: FrameType) -> str:
    """Find the name of the instruction that runs. The position can be that of a cache entry behind it."""
    code, at = frame.f_code.co_code, frame.f_lasti
    while at > 0 and dis.opname[code[at]] == "CACHE":
        at -= 2
    return dis.opname[code[at]]


def statement() -> int | None:
    """Identify the `for` that has called our caller. None: it is no `for`."""
    frame = _caller()
    if frame is None or frame.f_code.co_flags & _GENERATORS or _instruction(frame) not in _LOOPING:
        return None
    return id(frame)


def is_exception(of_statement: int | None) -> bool:
    """Tell whether that `for` is ending by an exception. Our caller finalizes its iterator."""
    frame = _caller()
    return frame is not None and id(frame) == of_statement and not _instruction(frame).startswith(_ORDERLY)
