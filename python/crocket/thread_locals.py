"""Drops what a handler has left in threading.local, for the extension, whose threads keep their state.

Older versions of Python keep those values in the dictionary of the state, which the extension clears. In newer ones
each threading.local has a weak reference to a sentinel of the thread, whose callback drops the values when the thread
ends. Neither is documented, so both are tried out first.
"""

from __future__ import annotations

import _thread
import gc
import weakref
from functools import partial
from typing import Any, Callable


def _drop(sentinel: object) -> None:
    reference: Any
    for reference in weakref.getweakrefs(sentinel):
        if reference.__callback__:
            reference.__callback__(reference)


def new_dropper() -> Callable[[], None] | None:
    """Return a function that drops the values of this thread; None if it has no sentinel."""
    probe = _thread._local()
    probe.value = True
    references = [one for part in gc.get_referents(probe) if type(part) is set for one in part]
    for reference in references:
        callback = getattr(reference, "__callback__", None)
        if callback:
            sentinel = reference()
            callback(reference)
            if not hasattr(probe, "value"):
                return partial(_drop, sentinel)
    return None


def can_drop(state: dict[Any, Any] | None) -> bool:
    """Tell whether one of the two ways works. state: the dictionary of this thread's state."""
    before = len(state or ())
    _probe = _thread._local()
    return len(state or ()) > before or new_dropper() is not None
