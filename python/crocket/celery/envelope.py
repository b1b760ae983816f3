"""How a message of kombu is stored: a line of JSON with its headers and properties, and then its body, unchanged."""

from __future__ import annotations

import json
import time
from datetime import UTC, datetime
from typing import Any

from kombu.utils.json import JSONEncoder, object_hook

Envelope = dict[str, Any]
"""A message in the form of kombu's virtual transports."""

_encode = JSONEncoder(separators=(",", ":")).encode
_decode = json.JSONDecoder(object_hook=object_hook).decode


def pack(envelope: Envelope) -> bytes:
    """Make the body of Crocket's message."""
    head = envelope.copy()
    body = head.pop("body")
    return b"%b\n%b" % (_encode(head).encode(), body.encode() if isinstance(body, str) else body)


def unpack(stored: bytes) -> Envelope:
    """Read the body of Crocket's message. Raises ValueError if another kind of program has sent it."""
    head, _, body = stored.partition(b"\n")
    try:
        envelope = _decode(head.decode())
    except Exception as error:  # applications can register their own decoders with kombu
        raise ValueError(f"this is no message of Celery: {error!r}") from error
    match envelope:
        case {"headers": dict(), "properties": {"delivery_info": dict()}}:
            return {**envelope, "body": body}
    raise ValueError("this is no message of Celery: it has no headers and properties")


def task_id(envelope: Envelope) -> str | None:
    """Return the id of its task, if that can be a search key."""
    found = envelope["headers"].get("id")
    return found if isinstance(found, str) and found.isprintable() else None


def seconds_to_start(envelope: Envelope) -> float:
    """Tell how long its task has to wait. A time that cannot be read is left to Celery, which reports it."""
    eta = envelope["headers"].get("eta")
    if not eta:
        return 0
    try:
        start = datetime.fromisoformat(eta)
    except TypeError, ValueError:
        return 0
    return (start if start.tzinfo else start.replace(tzinfo=UTC)).timestamp() - time.time()  # UTC, as in Celery
