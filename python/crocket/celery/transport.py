"""The transport for kombu. Each queue is a topic and a consumer group; exchanges exist only in the sending process."""

# kombu's methods have no annotations.
# mypy: allow-untyped-calls

from __future__ import annotations

import itertools
import selectors
import time
from typing import TYPE_CHECKING, Any

from kombu.transport import virtual

from crocket.celery.address import DEFAULT_PORT, settings_of
from crocket.celery.envelope import Envelope, pack, seconds_to_start, task_id
from crocket.celery.names import name_of, prefix_of
from crocket.celery.receiver import Delivery, Receiver
from crocket.celery.sender import BrokerUnavailableError, Sender
from crocket.library import version

if TYPE_CHECKING:
    from collections.abc import Callable

TRANSIENT = 1  # AMQP's delivery mode
# A retry goes to its task's exchange, whose bindings a worker may not know. Celery copies this header to the retry.
ROUTE_HEADER = "crocket_route"


def _unsupported(what: str) -> NotImplementedError:
    return NotImplementedError(f'Crocket does not support {what}: see "crocket help celery"')


def _is_event(envelope: Envelope) -> bool:
    """Recognize what workers publish for monitors. Their exchange can have any name."""
    is_transient: bool = envelope["properties"].get("delivery_mode") == TRANSIENT
    return is_transient and set(envelope["headers"]) == {"hostname"}


class Channel(virtual.Channel):
    """Declares queues, and sends and receives their tasks."""

    def __init__(self, connection: Transport, **options: Any) -> None:
        super().__init__(connection, **options)
        self._prefetch_count = 0
        self._receivers: dict[str, Receiver] = {}  # by queue; they outlive their consumers, for tasks that still run
        self._consumed: dict[str, Receiver] = {}  # by consumer tag
        self._deliveries: dict[int, tuple[Receiver, Delivery]] = {}  # by delivery tag
        self._tags = itertools.count(1)

    # ---- declaring ----

    def exchange_declare(self, exchange: str | None = None, type: str = "direct", *more: Any, **options: Any) -> None:  # noqa: A002
        """Note an exchange in this process."""
        if type == "fanout":
            raise _unsupported(f"fanout exchanges such as {exchange}, which remote control and broadcasts need")
        super().exchange_declare(exchange, type, *more, **options)

    def queue_declare(self, queue: str | None = None, passive: bool = False, **options: Any) -> Any:
        """Check a queue, whose first task creates its topic. That of a temporary queue would stay for ever."""
        if not queue or options.get("auto_delete") or options.get("exclusive"):
            raise _unsupported(
                f"temporary queues such as {queue}, which remote control, events and the result backend rpc:// need"
            )
        name = self._name(queue)
        if passive:
            raise _unsupported(f'counting the tasks of a queue by Celery; use "crocket group {name}"')
        return super().queue_declare(queue, **options)

    def _name(self, queue: str) -> str:
        return name_of(self.connection.prefix, queue)

    def _purge(self, queue: str) -> int:
        name = self._name(queue)
        raise _unsupported(f'purging a queue by Celery; use "crocket reset group {name} --topic {name} --to end"')

    def queue_delete(self, queue: str, *_arguments: Any, **_options: Any) -> None:
        """Refuse: only an operator deletes messages."""
        raise _unsupported(f'deleting a queue by Celery; use "crocket delete topic {self._name(queue)}"')

    # ---- sending ----

    def basic_publish(self, message: Envelope, exchange: str, routing_key: str, **_options: Any) -> None:
        """Return when each queue that the message is routed to has stored it."""
        *came_by, came_from = message["headers"].pop(ROUTE_HEADER, [None])
        queues = [came_from] if came_by == [exchange, routing_key] else self._lookup(exchange, routing_key)
        if not any(queues):
            if _is_event(message):  # nobody can listen to them
                return
            raise LookupError(
                f"no queue that this process has declared is bound to exchange {exchange!r} "
                f"with the routing key {routing_key!r}: name the task's queue"
            )
        message["properties"]["delivery_info"].update(exchange=exchange, routing_key=routing_key)
        body, key, delay_s = pack(message), task_id(message), seconds_to_start(message)
        for queue in queues:
            self.connection.sender.send(self._name(queue), body, key, delay_s)

    # ---- receiving ----

    def basic_qos(self, prefetch_size: int = 0, prefetch_count: int = 0, apply_global: bool = False) -> None:  # noqa: ARG002
        """Limit the unacknowledged tasks of each queue that is consumed from now on."""
        self._prefetch_count = prefetch_count

    def basic_consume(
        self, queue: str, no_ack: bool, callback: Callable[[Any], object], consumer_tag: str, **_options: Any
    ) -> None:
        """Pass the queue's tasks to the callback, whenever the connection's events are handled."""
        transport = self.connection
        receiver = self._receivers.get(queue)
        if receiver is None:
            receiver = Receiver(self._name(queue), self._prefetch_count, transport.settings, transport.sender)
            self._receivers[queue] = receiver
        else:
            receiver.resume()
        self._consumed[consumer_tag] = receiver
        transport.watch(receiver.fd, lambda: self._deliver(queue, callback, no_ack))

    def _deliver(self, queue: str, callback: Callable[[Any], object], no_ack: bool) -> bool:
        """Return whether there was a task."""
        receiver, has_delivered = self._receivers[queue], False
        # Without an event loop the callback waits for the pool, and Celery looks for a shutdown only after this call.
        for delivery, envelope in receiver.receive(only_one=not self.connection.has_event_loop):
            tag = envelope["properties"]["delivery_tag"] = next(self._tags)
            info = envelope["properties"]["delivery_info"]
            info["redelivered"] = delivery.message.reconsume_times > 0
            if info.get("exchange"):
                envelope["headers"][ROUTE_HEADER] = [info["exchange"], info.get("routing_key"), queue]
            if no_ack:
                receiver.ack(delivery)
            else:
                self._deliveries[tag] = receiver, delivery
            callback(self.Message(envelope, channel=self))
            has_delivered = True
        return has_delivered

    def basic_cancel(self, consumer_tag: str) -> None:
        """Stop fetching. A warm shutdown calls this first, and acknowledges the running tasks afterwards."""
        if receiver := self._consumed.pop(consumer_tag, None):
            self.connection.unwatch(receiver.fd)
            receiver.pause()

    def basic_get(self, queue: str, *_arguments: Any, **_options: Any) -> None:
        """Refuse: Celery's workers do not use it."""
        raise _unsupported(f"getting single messages from a queue such as {queue} without a consumer")

    def basic_ack(self, delivery_tag: int, multiple: bool = False) -> None:
        """Acknowledge a task; with `multiple` also all earlier ones."""
        tags = [tag for tag in list(self._deliveries) if tag <= delivery_tag] if multiple else [delivery_tag]
        for tag in tags:
            if found := self._deliveries.pop(tag, None):
                receiver, delivery = found
                receiver.ack(delivery)

    def basic_reject(self, delivery_tag: int, requeue: bool = False) -> None:
        """Fail a task. To requeue it costs an attempt, so that a task that kills its process does not run for ever."""
        if found := self._deliveries.pop(delivery_tag, None):
            receiver, delivery = found
            if requeue:
                receiver.retry(delivery, "Celery has requeued the task")
            else:
                receiver.give_up(delivery, "Celery has rejected the task")

    def basic_recover(self, requeue: bool = False) -> None:  # noqa: ARG002
        """Refuse: Celery's workers do not use it."""
        raise _unsupported("recovering messages; close the channel instead")

    def close(self) -> None:
        """Give back the unacknowledged tasks, which costs them no attempt."""
        for consumer_tag in list(self._consumed):
            self.basic_cancel(consumer_tag)
        self._deliveries.clear()
        while self._receivers:
            self._receivers.popitem()[1].close()
        super().close()


class Transport(virtual.Transport):
    """A connection. It is never lost, because the library reconnects and follows failovers by itself."""

    Channel = Channel
    client: Any
    driver_type = driver_name = "crocket"
    # Without "fanout", Celery's workers start no remote control.
    implements = virtual.Transport.implements.extend(asynchronous=True, exchange_type=frozenset({"direct", "topic"}))
    connection_errors = recoverable_connection_errors = (BrokerUnavailableError,)
    recoverable_channel_errors = ()

    def __init__(self, client: Any, **options: Any) -> None:
        super().__init__(client, **options)
        self._hub: Any = None
        self._readers: dict[int, Callable[[], bool]] = {}

    @property
    def default_connection_params(self) -> dict[str, Any]:
        """Name no host, so that the variable NAMESRV_ADDR applies to a URL without one."""
        return {"port": DEFAULT_PORT}

    def driver_version(self) -> str:
        """Tell the version of the library."""
        return version()

    def establish_connection(self) -> Any:
        """Check the settings, and that a name server responds."""
        self.prefix, self.settings = prefix_of(self.client.virtual_host), settings_of(self.client)
        self.sender = Sender(self.settings)
        self.sender.check_connection(name_of(self.prefix, "celery"))
        return self

    def close_connection(self, connection: Any) -> None:
        """Close the channels, and then the producer, which they use."""
        super().close_connection(connection)
        self.sender.close()

    # ---- waiting for tasks ----

    @property
    def has_event_loop(self) -> bool:
        """Tell whether a worker's event loop waits for tasks, instead of drain_events()."""
        return self._hub is not None

    def watch(self, fd: int, read: Callable[[], bool]) -> None:
        """Call a function whenever a descriptor is readable. It returns whether it has delivered a task."""
        self._readers[fd] = read
        if self._hub:
            self._hub.add_reader(fd, read)

    def unwatch(self, fd: int) -> None:
        """Undo watch()."""
        if self._readers.pop(fd, None) and self._hub:
            self._hub.remove(fd)

    def register_with_event_loop(self, _connection: Any, loop: Any) -> None:
        """Let the event loop of a Celery worker wait for tasks."""
        self._hub = loop
        for fd, read in self._readers.items():
            loop.add_reader(fd, read)

    def drain_events(self, connection: Any, timeout: float | None = None, **_options: Any) -> None:  # noqa: ARG002
        """Wait for tasks and deliver them, in workers without that event loop, such as those with gevent."""
        end = None if timeout is None else time.monotonic() + timeout
        with selectors.DefaultSelector() as selector:
            for fd, read in self._readers.items():
                selector.register(fd, selectors.EVENT_READ, read)
            while True:
                ready = selector.select(None if end is None else max(end - time.monotonic(), 0))
                if sum(key.data() for key, _ in ready if key.fd in self._readers):
                    return
                if end is not None and time.monotonic() >= end:
                    raise TimeoutError
