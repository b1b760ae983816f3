"""The functions of libcrocket, as its header declares them: `lib.crocket_send(producer, message)`.

A function whose last parameter is `err` raises Error instead. `quick` has the same functions, but keeps the GIL: it is
for those that never wait, such as those of messages, and take less time than handing the GIL over.
"""

from __future__ import annotations

import ctypes
import re
import threading
from _thread import LockType, allocate_lock
from contextlib import suppress
from decimal import Decimal
from enum import Enum, IntEnum
from numbers import Real
from pathlib import Path
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any

from crocket import extension, green

if TYPE_CHECKING:
    from collections.abc import Callable

FOLDER = Path(__file__).parent
FLUSH_MS = 3_600_000  # of one wait in close(), which then waits again


class NamedNumber(IntEnum):
    """Prints as Cause.INVALID, whereas an IntEnum prints as a number."""

    def __str__(self) -> str:
        return Enum.__str__(self)


class Cause(NamedNumber):
    """What kind of error it is."""

    INVALID = 1
    """An argument, a setting or a message: the program has to change."""
    NOT_FOUND = 2
    """There is no such topic, group or queue."""
    DENIED = 3
    """The access key is wrong, or lacks the permission."""
    REFUSED = 4
    """A server refused for another reason."""
    UNREACHABLE = 5
    """No connection."""
    TIMED_OUT = 6
    """No answer in time."""
    FULL = 7
    """Too many messages are under way."""
    ENDED = 8
    """The producer or consumer is closed, or belongs to the parent process."""
    NO_MEMORY = 9


class Error(Exception):
    """What went wrong. Its text says what happened, to what, and what to do."""

    def __init__(
        self, text: str, cause: Cause, *, code: int = 0, is_temporary: bool = False, is_unsure: bool = False
    ) -> None:
        super().__init__(text)
        self.cause = cause
        self.code = code
        """RocketMQ's response code; 0: no server refused."""
        self.is_temporary = is_temporary
        """The same call may succeed later."""
        self.is_unsure = is_unsure
        """It may have been done all the same: a message that got no answer may be stored."""

    def __reduce__(self) -> tuple[Any, ...]:
        return _error, (str(self), self.cause, self.code, self.is_temporary, self.is_unsure)


def _error(text: str, cause: Cause, code: int, is_temporary: bool, is_unsure: bool) -> Error:
    return Error(text, cause, code=code, is_temporary=is_temporary, is_unsure=is_unsure)


def error_of(error: int) -> Error:
    """Copy an error of the library. Functions of C that its text names have the same name here, without the prefix."""
    text = lib.crocket_error_text(error).decode(errors="replace")
    return _error(
        re.sub(r"\bcrocket_(assign|assignment|consume|flush)\b", r"\1()", text),
        Cause(lib.crocket_error_cause(error)),
        lib.crocket_error_code(error),
        lib.crocket_error_is_temporary(error),
        lib.crocket_error_is_unsure(error),
    )


def expect(what: str, value: object, *types: type) -> None:
    """Raise TypeError unless the value has one of the types. True is no number here."""
    if not isinstance(value, types) or (isinstance(value, bool) and bool not in types):
        raise TypeError(f"{what} must be {' or '.join(one.__name__ for one in types)}, not {type(value).__name__}")


def real_number(what: str, value: Any) -> float:
    """Convert any kind of number, such as the Decimal of a database."""
    if not isinstance(value, (Real, Decimal)) or isinstance(value, bool):
        raise TypeError(f"{what} must be a number, not {type(value).__name__}")
    return float(value)


def whole_number(what: str, value: Any) -> int:
    """Convert any kind of number that has no fraction."""
    if type(value) is not int and not real_number(what, value).is_integer():
        raise TypeError(f"{what} must be a whole number, not {value}")
    return int(value)


def c_text(text: str, what: str = "a name") -> bytes:
    """Encode a text for the library, whose texts end with a NUL byte."""
    if type(text) is not str:
        expect(what, text, str)
    if "\0" in text:
        raise ValueError(f"{what} cannot contain a NUL character: {text!r}")
    return text.encode()


class Handle:
    """Something of the library. Once it was closed, the last one who still uses it frees it."""

    __slots__ = ("__dict__", "_is_open", "_running", "_value", "lock")

    def __init__(self, name: str, value: int, free: Callable[[int], None]) -> None:
        self._name, self._value, self._free = name, value, free
        self.lock = threading.RLock()  # a signal handler may close it
        # Each call holds a lock of its own. A counter would stay too high after an ill-timed KeyboardInterrupt,
        # and close() would then not wait for messages in flight.
        self._calls: set[LockType] = set()
        self._running = 0  # calls of the extension, which no KeyboardInterrupt can cut short
        self._is_open = True
        self._is_freed = False

    def call(self, function: Callable[..., Any], *arguments: Any) -> Any:
        """Call a function whose first parameter it is."""
        running = allocate_lock()
        try:
            with running:
                self._calls.add(running)
                if not self._is_open:
                    raise Error(f"this {self._name} is closed", Cause.ENDED)
                return function(self._value, *arguments)
        finally:
            self._calls.discard(running)
            if not self._is_open:
                self._free_if_unused()

    def call_in_callback(self, function: Callable[..., Any], *arguments: Any) -> Any:
        """Call a function even if it is closed: the library keeps it until its callbacks have returned."""
        return function(self._value, *arguments)

    @property
    def is_open(self) -> bool:
        """It has not been closed."""
        return self._is_open

    @property
    def is_freed(self) -> bool:
        """Nothing is left for close() to do."""
        return self._is_freed

    def _free_if_unused(self) -> None:
        with self.lock:
            if self._is_freed or self._running or any(running.locked() for running in self._calls.copy()):
                return
            self._is_freed = True
        green.run(self._free, self._value)

    def close(self) -> None:
        """Nobody can call functions with it any more."""
        self._is_open = False
        self._free_if_unused()


class ProducerHandle(Handle):
    """Each close() waits for messages in flight itself: the thread that frees it may be a daemon thread."""

    _is_flushed = False

    def close(self) -> None:
        """Refuse new calls, and wait for messages in flight. A callback cannot wait, so it leaves that to a thread."""
        self._is_open = False
        if not self._flush_and_free():
            with suppress(RuntimeError):  # Python is ending, and closes it again
                threading.Thread(target=self._flush_and_free, name="crocket-close", daemon=False).start()

    def _flush_and_free(self) -> bool:
        """Return False in a callback."""
        running = allocate_lock()
        try:
            with running:
                self._calls.add(running)
                while not self._is_flushed:
                    try:
                        lib.crocket_flush(self._value, FLUSH_MS)
                    except Error as error:
                        if error.cause == Cause.TIMED_OUT:
                            continue
                        if error.cause == Cause.INVALID:
                            return False
                    self._is_flushed = True  # also in a forked child: the messages are the parent's
            return True
        finally:
            self._calls.discard(running)
            self._free_if_unused()

    def _free_if_unused(self) -> None:
        if self._is_flushed:
            super()._free_if_unused()


def _type(declaration: str) -> Any:
    """Find the type of a result or parameter. Structs, functions and places for results are pointers."""
    if re.match(r"const char \*(?!\*)", declaration):
        return ctypes.c_char_p
    if "*" in declaration:
        return ctypes.c_void_p
    types = {"bool": ctypes.c_bool, "int64_t": ctypes.c_int64, "size_t": ctypes.c_size_t, "void": None}
    return types.get(declaration.partition(" ")[0], ctypes.c_int)  # the others are int and enums


def _raising(function: Callable[..., Any]) -> Callable[..., Any]:
    def call(*arguments: Any) -> Any:
        if green.hub and green.hub.can_switch():  # an error belongs to the thread that has failed, so it is read there
            return green.hub.wait_for(call, *arguments)
        error = ctypes.c_void_p()
        try:
            result = function(*arguments, ctypes.byref(error))
        except ctypes.ArgumentError as why:
            raise TypeError(f"{function.__name__}: {why}") from None
        if error.value:
            raise error_of(error.value)
        return result

    return call


def _open(kind: type[ctypes.CDLL]) -> ctypes.CDLL:
    own = FOLDER / "libcrocket.so"
    return kind(str(own) if own.exists() else "libcrocket.so.1")


def _load(library: ctypes.CDLL) -> Any:
    header = re.sub(r"/\*.*?\*/", "", (FOLDER / "crocket.h").read_text(), flags=re.DOTALL)
    functions = SimpleNamespace()
    for result, name, text in re.findall(
        r"^CROCKET_API (.*?)(crocket_\w+)\((.*?)\);", header, re.DOTALL | re.MULTILINE
    ):
        parameters = [] if text == "void" else re.split(r",\s*", text)
        function = getattr(library, name, None)
        if function is None:
            raise ImportError(f"the installed libcrocket lacks {name}: install the one of this package's release")
        function.restype = _type(result)
        function.argtypes = [_type(parameter) for parameter in parameters]
        can_fail = bool(parameters) and parameters[-1].endswith("**err")
        setattr(functions, name, _raising(function) if can_fail else function)
    return functions


def _use_getters(functions: SimpleNamespace) -> None:
    """Let the extension call those that only read a message."""
    codes = {ctypes.c_char_p: "s", ctypes.c_void_p: "P", ctypes.c_int: "i", ctypes.c_int64: "q"}
    for name, function in list(vars(functions).items()):
        has_one_pointer = getattr(function, "argtypes", None) == [ctypes.c_void_p]
        if name.startswith("crocket_message_") and has_one_pointer and function.restype in codes:
            setattr(functions, name, fast.getter(codes[function.restype], extension.address_of(function)))


lib: Any = _load(_open(ctypes.CDLL))
quick: Any = _load(_open(ctypes.PyDLL))
fast, WHY_SLOW = extension.load(_open(ctypes.CDLL))
if fast:
    fast.adopt(Handle=Handle)
    _use_getters(quick)


def version() -> str:
    """Tell the version of the library."""
    return str(lib.crocket_version().decode())
