"""A worker that runs a program with start() and place(), for transactions_suite.py.

usage: transaction_worker.py PROGRAM [MOMENT]

With a moment it places one order, and its database stalls then until a line comes: "fail" for an error, any other to go on.
"""

import functools
import os
import runpy
import select
import signal
import sqlite3
import sys
import threading

program, moment = (*sys.argv[1:], None)[:2]
placing = False


def say(word):
    os.write(1, f"{word}\n".encode())  # with PYTHONUNBUFFERED, print() writes the newline apart, and threads mix their lines


def next_line():
    while not select.select([sys.stdin], [], [], 0.1)[0]:
        pass  # a signal that comes just before a blocking read is not handled until that returns
    return input()


def reach(name):
    global placing
    if name == moment and placing and threading.current_thread() is threading.main_thread():
        placing = False
        say("stalls")
        if next_line() == "fail":
            raise sqlite3.OperationalError("disk I/O error")


class Stalling(sqlite3.Connection):
    def execute(self, *arguments):
        reach("before the work")
        if threading.current_thread() is not threading.main_thread():
            say("asked")
        return super().execute(*arguments)

    def __exit__(self, kind, *error):
        reach("before the commit")
        super().__exit__(kind, *error)
        reach("after the commit")


signal.signal(signal.SIGINT, signal.default_int_handler)  # a shell ignores it in background jobs
sqlite3.connect = functools.partial(sqlite3.connect, factory=Stalling)
shop = runpy.run_path(program)
with shop["start"]() as producer:
    say("ready")
    if moment:
        placing = True
        try:
            shop["place"](producer, "a lamp")
            say("placed")
        except sqlite3.Error:
            say("failed")
    sys.stdin.read()
