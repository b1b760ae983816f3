"""The names that Celery's queues have in Crocket. Different queues never get the same name."""

from __future__ import annotations

import re
from functools import lru_cache

DEFAULT_PREFIX = "celery"
LONGEST_NAME = 120  # of a consumer group; a topic's may be longer

# A hyphen stays only before a letter, digit or underscore, so two hyphens always begin an escape.
_ESCAPED = re.compile(rb"[^\w-]|-(?!\w)")


def prefix_of(virtual_host: str | None) -> str:
    """Turn the path of the broker's URL into the beginning of all names. It has no hyphen, which ends it."""
    if not virtual_host or virtual_host == "/":
        return DEFAULT_PREFIX
    if not re.fullmatch(r"\w+", virtual_host, re.ASCII):
        raise ValueError(f"the path of a crocket:// URL may have only letters, digits and _, unlike {virtual_host!r}")
    return virtual_host


@lru_cache(maxsize=1024)
def name_of(prefix: str, queue: str) -> str:
    """Name the topic and the consumer group of a queue."""
    escaped = _ESCAPED.sub(lambda found: b"--%02X" % found[0][0], queue.encode())
    name = f"{prefix}-{escaped.decode()}"
    if len(name) > LONGEST_NAME:
        raise ValueError(
            f"the name of queue {queue!r} is too long for Crocket: {name} has more than {LONGEST_NAME} characters"
        )
    return name
