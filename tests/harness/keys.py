"""Where Java's SelectMessageQueueByHash puts a key."""

import ctypes
import functools


def queue_of_key(key: str, brokers: list[str], queues: int) -> tuple[str, int]:
    code = ctypes.c_int32(functools.reduce(lambda before, letter: 31 * before + ord(letter), key, 0)).value
    broker, queue = divmod(abs(code) % (len(brokers) * queues), queues)
    return brokers[broker], queue
