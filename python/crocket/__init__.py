"""Producers and consumers for Crocket and Apache RocketMQ.

    with crocket.Producer() as producer:
        producer.send(crocket.Message("hello", "Hello, world"))

All classes can be used by several threads at a time. crocket.aio has the same for asyncio.
"""

from crocket.base import Client
from crocket.consumer import Consumer
from crocket.delivery import Retry
from crocket.library import Cause, Error, version
from crocket.message import Message, Queue, Status
from crocket.produced import SendError
from crocket.producer import Producer, Transaction
from crocket.settings import Settings
from crocket.worker import Worker

__version__ = version()
__all__ = [
    "Cause",
    "Client",
    "Consumer",
    "Error",
    "Message",
    "Producer",
    "Queue",
    "Retry",
    "SendError",
    "Settings",
    "Status",
    "Transaction",
    "Worker",
    "__version__",
]
