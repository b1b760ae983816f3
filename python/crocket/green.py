"""Lets other greenlets run while the library waits, in a program whose threads gevent has replaced.

All code of the application and the package then stays on the main thread, to which its sockets and locks belong. A call
that may wait goes to a real thread, and a callback of the library comes to a new greenlet. The library's thread makes
the calls of that greenlet meanwhile, so the library still knows which of them come from a callback.
"""

from __future__ import annotations

import os
import sys
import threading
from concurrent.futures import Future
from functools import partial
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Callable

_IDLE_THREADS = 32

hub: Hub | None = None
"""None unless gevent has patched `threading`."""


class _Call:
    """A call that one thread makes for another."""

    def __init__(self, function: Callable[..., Any], arguments: tuple[Any, ...]) -> None:
        self._function, self._arguments = function, arguments
        self._result: Any = None
        self._errors: list[BaseException] = []

    def make(self, then: Callable[[], object]) -> None:
        try:
            self._result = self._function(*self._arguments)
        except BaseException as error:
            self._errors.append(error)
        then()

    def result(self) -> Any:
        if self._errors:
            raise self._errors.pop()  # its traceback refers to this object
        return self._result


def _work(jobs: Any) -> None:
    """Do the jobs of a queue until it has None."""
    while job := jobs.get():
        job()
        del job  # an idle thread must not keep a client alive


class Hub:
    """The event loop of gevent on the main thread, and the real threads that wait for its greenlets."""

    def __init__(self, gevent: Any) -> None:
        self._gevent, self._hub = gevent, gevent.get_hub()
        self._start, self._ident = gevent.monkey.get_original("_thread", ["start_new_thread", "get_ident"])
        self._new_queue = gevent.monkey.get_original("queue", "SimpleQueue")
        self._main = self._ident()
        self._idle: list[Any] = []  # the queues of threads without work
        self._lent: dict[object, Any] = {}  # by the greenlet of a callback: the queue of the library's thread
        self.is_ending = False

    def can_switch(self) -> bool:
        """Tell whether the caller is a greenlet that can let others run."""
        return self._ident() == self._main and not sys.is_finalizing() and self._gevent.getcurrent() is not self._hub

    def wait_for(self, function: Callable[..., Any], *arguments: Any) -> Any:
        """Make a call on a real thread. There is one for each call, since a call may wait for another."""
        lent = self._lent.get(self._gevent.getcurrent())
        jobs = lent or self._take_thread()
        call, done = _Call(function, arguments), self._gevent.event.Event()
        interruptions: list[BaseException] = []
        with self._hub.loop.async_() as watcher:
            watcher.start(done.set)
            jobs.put(partial(call.make, watcher.send))
            while not done.is_set():
                try:
                    done.wait()
                except BaseException as error:  # kill() or a Timeout; the call still uses its arguments
                    interruptions.append(error)
            watcher.stop()
        if not lent:
            self._give_back(jobs)
        if interruptions:
            raise interruptions.pop(0)
        return call.result()

    def _take_thread(self) -> Any:
        if self._idle:
            return self._idle.pop()
        jobs = self._new_queue()
        self._start(_work, (jobs,))
        return jobs

    def _give_back(self, jobs: Any) -> None:
        if len(self._idle) < _IDLE_THREADS:
            self._idle.append(jobs)
        else:
            jobs.put(None)

    def call_back(self, callback: Callable[..., Any], *arguments: Any) -> Any:
        """Run a callback in a greenlet, and wait for it. For the library's threads."""
        call, jobs = _Call(callback, arguments), self._new_queue()

        def run() -> None:
            self._lent[self._gevent.getcurrent()] = jobs
            call.make(lambda: self._lent.pop(self._gevent.getcurrent()).put(None))

        self.spawn(run)
        _work(jobs)
        return call.result()

    def spawn(self, function: Callable[[], object]) -> None:
        """Run a function in a new greenlet. Any thread may call this."""
        self._hub.loop.run_callback_threadsafe(self._gevent.spawn, function)

    def as_future(self, returned: object) -> object:
        """Turn a greenlet that a handler has returned into a future. Anything else stays as it is."""
        if not isinstance(returned, self._gevent.Greenlet):
            return returned
        future: Future[object] = Future()

        def end(greenlet: Any) -> None:
            if not greenlet.successful():
                future.set_exception(greenlet.exception)
            elif isinstance(greenlet.value, self._gevent.GreenletExit):  # it was killed
                future.cancel()
            else:
                future.set_result(greenlet.value)

        returned.link(end)
        return future


def look() -> None:
    """Look for gevent, whenever a client is made: gunicorn patches its workers after it has imported the program."""
    global hub  # noqa: PLW0603 - the patches are the process's too
    monkey = sys.modules.get("gevent.monkey")
    if hub is None and monkey and monkey.is_module_patched("threading") and threading.get_native_id() == os.getpid():
        __import__("gevent.event")
        hub = Hub(sys.modules["gevent"])


def run(function: Callable[..., Any], *arguments: Any) -> Any:
    """Call a function of the library that may wait, or that asks which thread calls it."""
    return hub.wait_for(function, *arguments) if hub and hub.can_switch() else function(*arguments)


def is_alive(thread: threading.Thread) -> bool:
    """Like Thread.is_alive, which does not notice the end of a greenlet that gevent.spawn has started."""
    return thread in threading.enumerate() if hub else thread.is_alive()


def _forget() -> None:
    global hub  # noqa: PLW0603 - a forked child has none of its threads
    hub = None


os.register_at_fork(after_in_child=_forget)
