"""Loads the extension in C, which has shortcuts for the hot functions. The package does the same without it."""

from __future__ import annotations

import ctypes
import importlib
import sys
from typing import Any

REMEDY = (
    "install a C compiler and the headers of Python (python3-dev), and then the package again; or install its wheel"
)


def address_of(function: Any) -> int:
    """Tell where a function of ctypes is."""
    return ctypes.cast(function, ctypes.c_void_p).value or 0


def load(library: ctypes.CDLL) -> tuple[Any, str]:
    """Return the extension; or None, and a text that says why not."""
    if sys.implementation.name != "cpython" or set(getattr(sys, "abiflags", "")) - {"d"}:
        return None, "it needs CPython with a GIL"
    try:
        module = importlib.import_module("crocket._fast")
        module.bind(lambda name: address_of(getattr(library, name)))
    except ModuleNotFoundError:
        return None, f"it was not built: {REMEDY}"
    except (ImportError, AttributeError) as error:  # a system's library may lack a function
        return None, str(error)
    return module, ""
