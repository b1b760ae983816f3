"""Receives the tasks of one queue, with a crocket.Worker."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING, Any

from crocket import Error, Message, Worker
from crocket.celery.envelope import Envelope, seconds_to_start, task_id, unpack
from crocket.celery.sender import BrokerUnavailableError, Sender
from crocket.logs import log

if TYPE_CHECKING:
    from collections.abc import Iterator

MOST_AT_ONCE = 1000  # the limit of a Worker
HELD_BY_CELERY_S = 1  # a task that comes earlier than this goes back to the broker


class Receiver:
    """A member of the queue's consumer group, and the messages that it has passed to Celery."""

    def __init__(self, name: str, prefetch_count: int, settings: dict[str, Any], sender: Sender) -> None:
        """Join the group. prefetch_count: 0 means no limit."""
        self._name, self._sender, self._pid = name, sender, os.getpid()
        self._at_once = min(prefetch_count or MOST_AT_ONCE, MOST_AT_ONCE)
        self._unsettled: set[Delivery] = set()
        required: dict[str, Any] = {"explicitAck": True, "consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET"}
        self._worker = Worker(name, name, at_once=self._at_once, **(settings | required))
        self.fd = self._worker.fileno()
        """Readable when receive() may find tasks."""

    def receive(self, *, only_one: bool) -> Iterator[tuple[Delivery, Envelope]]:
        """Return the tasks that have arrived and are due, without waiting."""
        deliveries = [Delivery(message) for message in self._worker.poll(1 if only_one else self._at_once, 0)]
        self._unsettled.update(deliveries)  # close() releases them if the caller stops in the middle
        for delivery in deliveries:
            stored = delivery.message.body
            try:
                envelope = unpack(stored)
            except ValueError as error:
                log.error("message %s of topic %s becomes a dead letter: %s", delivery.message.id, self._name, error)
                self.give_up(delivery, str(error))
                continue
            if (delay_s := seconds_to_start(envelope)) > HELD_BY_CELERY_S:
                self._postpone(delivery, task_id(envelope), delay_s)
            else:
                yield delivery, envelope

    def _postpone(self, delivery: Delivery, key: str | None, delay_s: float) -> None:
        """Send a task again whose start lay beyond the broker's longest delay. That costs no attempt."""
        try:
            self._sender.send(self._name, delivery.message.body, key, delay_s)
        except (Error, BrokerUnavailableError) as error:
            log.warning("task %s is not due, and cannot be delayed again, so it is retried: %s", key, error)
            self.retry(delivery, f"the task is not due, and cannot be delayed again: {error}")
        else:
            self.ack(delivery)

    def _settle(self, delivery: Delivery) -> bool:
        """Return False if close() has given it back. Celery also settles on other threads."""
        try:
            self._unsettled.remove(delivery)
        except KeyError:
            return False
        return True

    def ack(self, delivery: Delivery) -> None:
        """Acknowledge a task."""
        if self._settle(delivery):
            self._worker.ack(delivery.message)

    def retry(self, delivery: Delivery, reason: str) -> None:
        """Let the group retry a task, until it has no attempts left."""
        if self._settle(delivery):
            self._worker.retry(delivery.message, reason=reason)

    def give_up(self, delivery: Delivery, reason: str) -> None:
        """Make a task a dead letter."""
        if self._settle(delivery):
            self._worker.give_up(delivery.message, reason=reason)

    def pause(self) -> None:
        """Fetch no more tasks. Those that still run stay hidden from other workers."""
        self._worker.pause()

    def resume(self) -> None:
        """Fetch tasks again."""
        self._worker.resume()

    def close(self) -> None:
        """Give back the tasks that are not settled. In a forked process they are the parent's."""
        if self._pid == os.getpid():
            for delivery in list(self._unsettled):
                if self._settle(delivery):
                    self._worker.release(delivery.message)
        self._worker.close()


class Delivery:
    """One delivery of a message. Messages cannot stand for it in a set, because two deliveries of one are equal."""

    __slots__ = ("message",)

    def __init__(self, message: Message) -> None:
        self.message = message
