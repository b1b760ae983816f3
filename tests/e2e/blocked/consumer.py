"""Consumes in order, and prints each body. Fails on "poison" until a file exists. Arguments: topic and group in one, the file."""

import os
import sys
import time
from pathlib import Path

import crocket

name, mended = sys.argv[1:]


def handle(message):
    if message.body == b"poison" and not Path(mended).exists():
        return False
    if message.body == b"slow":
        time.sleep(3)
    os.write(1, b"consumed %s\n" % message.body)  # an unbuffered print() writes word by word, and the log would get in between
    return True


with crocket.Consumer(name, orderly=True) as consumer:
    consumer.subscribe(name, "wanted")
    consumer.consume(handle)
    consumer.wait()
