"""A push consumer of the Python SDK never sees a message whose digest the SDK writes otherwise than the server. Uses the topic digests_normal."""

import asyncio
import os
import zlib

from rocketmq import Producer
from suite import Collector, configuration, expect, message, run


def bodies_arrive(producer: Producer) -> None:
    by_digits: dict[int, list[str]] = {}
    for body in (f"body {i}" for i in range(200000)):
        by_digits.setdefault(len(f"{zlib.crc32(body.encode()):X}"), []).append(body)
    sent = by_digits[8][:200] + by_digits[7][:20] + by_digits[6][:10] + by_digits[5][:5] + by_digits[4][:1]
    for body in sent:
        producer.send(message("digests_normal", body))
    expect(sorted(sent), sorted(Collector(len(sent)).collect("digests_normal", "digests_push", "*").get(None, [])))


asyncio.set_event_loop(asyncio.new_event_loop())  # the SDK may run the callback for a route on this thread
sender = Producer(configuration(), ["digests_normal"])
sender.startup()
os._exit(0 if run("Python takes bodies with any CRC32", bodies_arrive, sender) else 1)  # the SDK leaves threads behind
