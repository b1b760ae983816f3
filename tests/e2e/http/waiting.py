"""A waiting receive holds no thread."""

import os
import re
import time
from pathlib import Path

from worlds import expect

from harness.protocols import is_readable
from harness.protocols.http_api import target

RECEIVES, AT_ONCE = 5000, 250


def threads_and_kib(process):
    return len(os.listdir(f"/proc/{process.pid}/task")), int(re.search(r"RssAnon:\s+(\d+)", Path(f"/proc/{process.pid}/status").read_text())[1])


def five_thousand_receives_wait_on_one_server(world):
    topic, process = world.create("crowded"), world.cluster[1].process
    threads, kib = threads_and_kib(process)
    clients = [world.client() for _ in range(RECEIVES)]
    for client in clients:
        client.begin("POST", target(topic, "/receive", consumer=topic, wait=30, invisible=600))
    other = world.create("beside")
    time.sleep(2)
    early = [client for client in clients if is_readable(client.connection.sock)]
    assert not early, f"{len(early)} do not wait: {early[0].response()}"
    threads_now, kib_now = threads_and_kib(process)
    assert threads_now <= threads + 2, f"{threads_now} threads instead of {threads}"  # the server's own periodic work may add some
    world.client().post(other, dict(body="served meanwhile"))
    expect(world.client().take(other, other, wait=5)[0]["body"], "served meanwhile")
    for first in range(0, RECEIVES, AT_ONCE):
        world.client().post(topic, [dict(body=str(first + number)) for number in range(AT_ONCE)])
    got = [int(message["body"]) for client in clients for message in client.response().good().json()["messages"]]
    for client in clients:
        client.close()
    expect(len(got), RECEIVES, "receives that get a message")
    expect(sorted(got), list(range(RECEIVES)))
    return f"{threads} threads before, {threads_now} meanwhile; {(kib_now - kib) / RECEIVES:.1f} KiB for each"


CHECKS = (five_thousand_receives_wait_on_one_server,)
