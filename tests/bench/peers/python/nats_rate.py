"""The same as crocket_rate.py with nats-py, on the streams that ../nats/main.go makes. One more argument: address=URL,..."""

import asyncio
import itertools

import nats
import uvloop
from measure import ARGUMENTS, BODY, FETCHED, TOPIC, Counts, main
from nats.js import JetStreamContext
from nats.js.api import AckPolicy, ConsumerConfig, PubAck

STREAMS = [f"{TOPIC}-{i}" for i in range(8)]


async def connect() -> JetStreamContext:
    return (await nats.connect(ARGUMENTS["address"].split(","))).jetstream()


async def send(counts: Counts) -> None:
    def done(future: asyncio.Future[PubAck]) -> None:
        if error := future.exception():
            counts.fail(error)
        else:
            counts.messages += 1

    js = await connect()
    for stream in itertools.cycle(STREAMS):
        (await js.publish_async(stream, BODY)).add_done_callback(done)


async def receive(counts: Counts) -> None:
    async def fetch_on(stream: str) -> None:
        subscription = await js.pull_subscribe(stream, stream=stream, config=ConsumerConfig(ack_policy=AckPolicy.ALL, max_ack_pending=-1))
        while True:
            messages = await subscription.fetch(FETCHED, timeout=60)
            counts.messages += sum(1 for message in messages if message.data)
            await messages[-1].ack()

    js = await connect()
    await asyncio.gather(*map(fetch_on, STREAMS))


main({"async": lambda counts: uvloop.run(send(counts)), "receive": lambda counts: uvloop.run(receive(counts))})
