"""The same as crocket_rate.py with confluent-kafka. More arguments: address=HOST:PORT,... linger=MS."""

import uuid

from confluent_kafka import Consumer, KafkaError, Message, Producer
from measure import ARGUMENTS, BODY, FETCHED, TOPIC, Counts, main

SERVERS = {"bootstrap.servers": ARGUMENTS["address"]}


def send(counts: Counts) -> None:
    def done(error: KafkaError | None, message: Message) -> None:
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


def new_consumer() -> Consumer:
    # By default librdkafka stops fetching for a second whenever it holds 64 MiB, and that pause would be what is measured.
    consumer = Consumer({**SERVERS, "group.id": f"rate-{uuid.uuid4()}", "auto.offset.reset": "earliest", "fetch.queue.backoff.ms": 10})
    consumer.subscribe([TOPIC])
    return consumer


def receive(counts: Counts) -> None:
    consumer = new_consumer()
    while True:
        counts.messages += sum(1 for message in consumer.consume(FETCHED, 1) if not message.error() and message.value())


def loop(counts: Counts) -> None:
    """Kafka has neither tags nor ids, so the key and the position stand for them."""
    consumer = new_consumer()
    while True:
        message = consumer.poll(1)
        if message is not None and not message.error():
            counts.add(message.value(), message.key(), (message.partition(), message.offset()))


# The client has no handlers: a program calls its own from the loop.
main({"async": send, "produce": send, "receive": receive, "loop": loop, "handler": loop})
