"""libcrocket, through the Python package, with its default settings."""

import functools
import time
from datetime import datetime

import crocket

from . import Message, Refused

OPTIONS = dict(
    at_ms=lambda ms: dict(deliver_at=datetime.fromtimestamp(ms / 1000).astimezone()),
    key=lambda key: dict(keys=key),
    order=lambda key: dict(sharding_key=key),
    priority=lambda number: dict(priority=number),
    half=lambda _: {},
)


def refusing(method):
    @functools.wraps(method)
    def call(*arguments, **more):
        try:
            return method(*arguments, **more)
        except crocket.Error as error:
            raise Refused(str(error)) from error

    return call


def new_message(topic, body, options):
    return crocket.Message(topic, body, **{key: value for name, option in options.items() for key, value in OPTIONS[name](option).items()})


def acknowledged(message):
    if message.status != crocket.Status.SEND_OK:
        raise Refused(str(message.status))
    return message


class Libcrocket:
    def __init__(self, name_servers, in_order=False):
        self.in_order = in_order
        self.settings = dict(namesrvAddr=name_servers)
        self.consumer_settings = dict(consumeFromWhere="CONSUME_FROM_FIRST_OFFSET")
        self.producers, self.consumers = {}, {}
        self.commits = lambda body: None  # not known yet

    def close(self):
        for clients in (self.consumers, self.producers):
            while clients:
                clients.popitem()[1].close()

    def producer(self, topic):
        if topic not in self.producers:
            self.producers[topic] = crocket.Producer(topic, check=lambda half: self.commits(half.body.decode()), **self.settings)
        return self.producers[topic]

    @refusing
    def send(self, topic, body, **options):
        message = new_message(topic, body, options)
        if "half" not in options:
            return Message(topic, body, handle=acknowledged(self.producer(topic).send(message)))
        transaction = self.producer(topic).transaction(message)
        transaction.__enter__()
        transaction.__exit__(KeyboardInterrupt, None, None)  # leaves it to the check, unless end_transaction comes first
        acknowledged(message)
        return Message(topic, body, handle=transaction)

    @refusing
    def submit_all(self, topic, bodies, **options):
        """Sends a message every 25 ms without waiting for the one before. Returns the bodies of those that were acknowledged."""
        futures = {}
        for body in bodies:
            futures[body] = self.producer(topic).submit(new_message(topic, body, options))
            time.sleep(0.025)
        return [body for body, future in futures.items() if not future.exception() and future.result().status == crocket.Status.SEND_OK]

    @refusing
    def send_batch(self, topic, bodies):
        self.producer(topic).send_batch([crocket.Message(topic, body) for body in bodies])

    @refusing
    def recall(self, message):
        self.producer(message.topic).recall(message.handle)

    @refusing
    def end_transaction(self, message, commit):
        message.handle.__exit__(None if commit else ValueError, None, None)

    def answer_checks(self, topic, commits):
        self.commits = commits

    @refusing
    def consume(self, topic, group, most=32):
        if group not in self.consumers:
            self.consumers[group] = crocket.Consumer(group, topic, orderly=self.in_order, **self.consumer_settings, **self.settings)
        consumer, got = self.consumers[group], []
        while len(got) < most and (more := consumer.poll(most - len(got), timeout=0 if got else 0.05)):
            for message in more:  # the next call may be on another thread, and an ordered queue waits for this
                consumer.ack(message)
            got += more
        return [Message(topic, message.body.decode(), int(message.stored.timestamp() * 1000)) for message in got]
