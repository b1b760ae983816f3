"""Lets each thread of the library keep its Python thread state, and so its threading.local, until it ends.

Python makes a state for a callback on such a thread, and drops it when each PyGILState_Ensure has had its
PyGILState_Release. So the first callback calls the one once more, and the end of the thread the other.
"""

from __future__ import annotations

import atexit
import ctypes
from contextvars import Context
from typing import TYPE_CHECKING, Any

from crocket import green
from crocket.library import lib, quick

if TYPE_CHECKING:
    from collections.abc import Callable

_LOCKED = 0  # PyGILState_LOCKED: the thread had the GIL already
# Only CPython has these states.
_CAN_KEEP = hasattr(getattr(ctypes, "pythonapi", None), "PyGILState_Ensure")


def _function(name: str, *types: Any) -> Any:
    """Find a function of Python's C API. The attributes of pythonapi have the types that other packages gave them."""
    return ctypes.PYFUNCTYPE(*types)((name, ctypes.pythonapi))


def _release() -> None:
    _function("PyGILState_Release", None, ctypes.c_int)(_LOCKED)


_RELEASE = ctypes.CFUNCTYPE(None)(_release)


def keep() -> None:
    """Keep the state of this thread, if it is the library's. Further calls do nothing."""
    if _CAN_KEEP and quick.crocket_at_thread_end(_RELEASE):
        _function("PyGILState_Ensure", ctypes.c_int)()


def run(callback: Callable[..., Any], *arguments: Any) -> Any:
    """Run a callback of the library. Context variables belong to a piece of work, so it begins without any."""
    keep()
    if green.hub:
        return green.hub.call_back(callback, *arguments)
    return Context().run(callback, *arguments)


@atexit.register
def _before_exit() -> None:
    """Python frees the states itself now, while the threads of a client that a callback has closed may still end."""
    if _CAN_KEEP:
        lib.crocket_cancel_thread_ends()
