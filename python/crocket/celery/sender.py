"""Sends tasks."""

from __future__ import annotations

import os
from typing import Any

from crocket import Cause, Error, Message, Producer

MESSAGE_ILLEGAL = 13  # RocketMQ's response code, also for a delay above timerMaxDelaySec
SHORTEST_LIMIT_S = 1  # every broker accepts this delay


class BrokerUnavailableError(ConnectionError):
    """A failure after which Celery tries again. It raises kombu's OperationalError when it gives up."""


class Sender:
    """The producer of one connection. A forked process gets its own when it first sends."""

    def __init__(self, settings: dict[str, Any]) -> None:
        self._settings = settings
        self._producer, self._pid = Producer("celery", **settings), os.getpid()

    def _own_producer(self) -> Producer:
        if self._pid != os.getpid():
            self._producer, self._pid = Producer("celery", **self._settings), os.getpid()
        return self._producer

    def close(self) -> None:
        """End the producer."""
        self._producer.close()

    def check_connection(self, topic: str) -> None:
        """Raise an error unless a name server responds. The topic need not exist."""
        try:
            self._own_producer().queues(topic)
        except Error as error:
            if error.cause in (Cause.UNREACHABLE, Cause.TIMED_OUT):
                raise BrokerUnavailableError(str(error)) from error

    def send(self, topic: str, body: bytes, key: str | None, delay_s: float) -> None:
        """Wait until the message is stored.

        If the broker refuses the delay, the message gets a shorter one, and a worker then sends it again for the rest.
        """
        while True:
            message = Message(topic, body, keys=key or (), delay=delay_s if delay_s > 0 else None)
            try:
                self._own_producer().send(message)
            except Error as error:
                if error.code == MESSAGE_ILLEGAL and delay_s > SHORTEST_LIMIT_S:
                    delay_s /= 2
                    continue
                if error.is_temporary:
                    raise BrokerUnavailableError(str(error)) from error
                raise
            return
