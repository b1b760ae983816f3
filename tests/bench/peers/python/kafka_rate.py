"""The same as crocket_rate.py with confluent-kafka. More arguments: address=HOST:PORT,... linger=MS."""

import uuid
from typing import Optional

from confluent_kafka import Consumer, KafkaError, Message, Producer
from measure import ARGUMENTS, BODY, FETCHED, TOPIC, Counts, main

SERVERS = {"bootstrap.servers": ARGUMENTS["address"]}


def send(counts: Counts) -> None:
    def done(error: Optional[KafkaError], message: Message) -> None:
        if error:
            counts.fail(error)
        else:
            counts.messages += 1

    producer = Producer({**SERVERS, "linger.ms": ARGUMENTS.get("linger", 5)})
    while True:
        try:
            producer.produce(TOPIC, BODY, on_delivery=done)
            producer.poll(0)
        except BufferError:
            producer.poll(0.1)


def receive(counts: Counts) -> None:
    # By default librdkafka stops fetching for a second whenever it holds 64 MiB, and that pause would be what is measured.
    consumer = Consumer({**SERVERS, "group.id": f"rate-{uuid.uuid4()}", "auto.offset.reset": "earliest", "fetch.queue.backoff.ms": 10})
    consumer.subscribe([TOPIC])
    while True:
        counts.messages += sum(1 for message in consumer.consume(FETCHED, 1) if not message.error() and message.value())


main({"async": send, "receive": receive})
