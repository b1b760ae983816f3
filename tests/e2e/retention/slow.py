"""Slow consumers of a topic whose messages expire, for parts/retention.sh. A body is "NUMBER:TIME"; consumers print "got TIME BODY".

slow.py bodies SECONDS        prints 100 bodies a second
slow.py sdk|http TOPIC GROUP  takes 20 messages a second, for ten minutes
slow.py check LOG SECONDS     the consumer got messages all the time, but none older than this retention
"""

import json
import os
import sys
import time
import urllib.request

HANDLE_S, LONGEST_S = 0.05, 600
PAUSE_MS = 5000  # half of what Java's client 4.9 waits after PULL_OFFSET_MOVED
EXACT_MS = 10000


def now_ms() -> int:
    return int(time.time() * 1000)


def bodies(seconds: str) -> None:
    for number in range(int(seconds) * 100):
        print(f"{number}:{now_ms()}", flush=True)
        time.sleep(0.01)


def handle(body: str) -> None:
    print(f"got {now_ms()} {body}", flush=True)
    time.sleep(HANDLE_S)


def sdk(topic: str, group: str) -> None:
    from rocketmq import ClientConfiguration, Credentials, FilterExpression, SimpleConsumer  # only in the SDK's environment

    configuration = ClientConfiguration(os.environ["CROCKET_E2E_GRPC"], Credentials(), request_timeout=15)
    consumer = SimpleConsumer(configuration, group, {topic: FilterExpression()}, await_duration=5)
    consumer.startup()
    print("started", flush=True)
    end = time.monotonic() + LONGEST_S
    while time.monotonic() < end:
        for one in consumer.receive(4, 30) or []:
            handle(one.body.decode())
            consumer.ack(one)


def http(topic: str, group: str) -> None:
    def call(method: str, path: str, body: dict) -> dict:
        url = f"{os.environ['CROCKET_E2E_HTTP']}/topics/{topic}/messages{path}"
        request = urllib.request.Request(url, json.dumps(body).encode() if body else None, {"Content-Type": "application/json"}, method=method)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as answer:
            return json.loads(answer.read() or "{}")

    print("started", flush=True)
    end = time.monotonic() + LONGEST_S
    while time.monotonic() < end:
        for one in call("POST", f"/receive?consumer={group}&wait=5", {}).get("messages", ()):
            handle(one["body"])
            call("DELETE", f"?consumer={group}", {"handles": [one["handle"]]})


def check(log: str, seconds: str) -> None:
    with open(log, encoding="utf-8") as file:
        got = [[int(word) for word in line.replace(":", " ").split()[1:]] for line in file if line.startswith("got ")]
    retention_ms = int(seconds) * 1000
    pause = max(after[0] - before[0] for before, after in zip(got, got[1:], strict=False))
    oldest = max(at - sent for at, _, sent in got)
    numbers = sorted({number for _, number, _ in got})
    passed = [(before, after) for before, after in zip(numbers, numbers[1:], strict=False) if after > before + 1]
    taken = {number: at - sent for at, number, sent in got}
    print(f"{len(got)} messages, {len(passed)} floors passed, longest pause {pause} ms, oldest {oldest} ms")
    assert pause < PAUSE_MS, "it has paused"
    assert oldest < retention_ms + EXACT_MS, "it got an expired message"
    assert len(passed) >= 3, "it was not behind the floor"
    assert all(taken[after] > retention_ms - 1000 for _, after in passed), "messages were passed over before their time"


{"bodies": bodies, "sdk": sdk, "http": http, "check": check}[sys.argv[1]](*sys.argv[2:])
