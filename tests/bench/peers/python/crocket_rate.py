"""How fast the package crocket sends (kind=async) or receives (kind=receive). Arguments that are settings go to the client."""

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


def receive(counts: Counts) -> None:
    consumer = crocket.Consumer(f"rate-{os.getpid()}", TOPIC, consumeFromWhere="CONSUME_FROM_FIRST_OFFSET", **SETTINGS)
    while True:
        counts.messages += sum(1 for message in consumer.poll(FETCHED) if message.body)


main({"async": send, "receive": receive})
