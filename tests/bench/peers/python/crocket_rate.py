"""How fast the package crocket sends (kind=async or produce) or receives (kind=receive, loop or handler). Arguments that are settings go to the client."""

import os
from concurrent.futures import Future
from typing import Any

from measure import ARGUMENTS, BODY, FETCHED, TOPIC, Counts, main

import crocket

OWN = ("topic", "kind", "size", "groups", "warm", "patience", "seconds", "count", "server")
SETTINGS: dict[str, Any] = {name: value for name, value in ARGUMENTS.items() if name not in OWN}


def send(counts: Counts) -> None:
    def done(future: Future[crocket.Message]) -> None:
        if error := future.exception():
            counts.fail(error)
        else:
            counts.messages += 1

    producer = crocket.Producer("rate", **SETTINGS)
    while True:
        producer.submit(crocket.Message(TOPIC, BODY)).add_done_callback(done)


def produce(counts: Counts) -> None:
    def done(error: crocket.SendError | None) -> None:
        if error:
            counts.fail(error)
        else:
            counts.messages += 1

    producer = crocket.Producer("rate", **SETTINGS)
    while True:
        producer.produce(TOPIC, BODY, on_result=done)


def new_consumer() -> crocket.Consumer:
    return crocket.Consumer(f"rate-{os.getpid()}", TOPIC, consumeFromWhere="CONSUME_FROM_FIRST_OFFSET", **SETTINGS)


def receive(counts: Counts) -> None:
    consumer = new_consumer()
    while True:
        counts.messages += sum(1 for message in consumer.poll(FETCHED) if message.body)


def loop(counts: Counts) -> None:
    for message in new_consumer():
        counts.add(message.body, message.tag, message.id)


def handler(counts: Counts) -> None:
    consumer = new_consumer()
    consumer.consume(lambda message: counts.add(message.body, message.tag, message.id))
    consumer.wait()


main({"async": send, "produce": produce, "receive": receive, "loop": loop, "handler": handler})
