"""The HTTP SDKs for Python, Node and Java, at a cluster without users."""

import hashlib
import time

from applications import SDKS, Sdk, failure_of
from worlds import expect, gather

from harness.protocols import now_ms

BODIES = ("plain", "<a href=\"x\">&amp; 'b'</a>", " two\r\nlines\t\n", "hällo 你好 \U0001f600", '{"a": [[1]], "b": "]]"}', "x" * 300000)


def md5(body):
    return hashlib.md5(body.encode()).hexdigest().upper()


def drain(sdk, count, **how):
    """Receives and acknowledges."""

    def receive():
        messages = sdk.receive(**how)
        if messages:
            expect(sdk.acknowledge(*(message["handle"] for message in messages)), {}, sdk.name)
        return messages

    return gather(receive, count)


def each_sdk_receives_what_each_has_sent(world):
    for consumer in world.sdks("bodies"):
        sent = {}
        for producer in (Sdk(world.application(name), consumer.given["url"], consumer.topic) for name in SDKS):
            for body in BODIES:
                result = producer.send(body)
                expect(result["md5"], md5(body), producer.name)
                sent[result["id"]] = body
        got = drain(consumer, len(SDKS) * len(BODIES))
        expect({m["id"]: (m["body"], m["md5"], m["attempt"]) for m in got}, {id: (body, md5(body), 1) for id, body in sent.items()}, consumer.name)
        expect(consumer.receive(), [])


def sdks_keep_tag_key_and_properties(world):
    for sdk in world.sdks("fields"):
        before, properties = now_ms(), {"color": "grün und blau", "part": "100%"}
        sdk.send("paid", tag="paid", key="order-17", properties=properties)
        (got,) = drain(sdk, 1)
        expect((got["tag"], got["properties"]), ("paid", properties | {"KEYS": "order-17"}), sdk.name)
        assert before <= got["sentAt"] <= now_ms() and before <= got["visibleAt"] - 300000 <= now_ms(), got


def sdks_filter_by_tag(world):
    for sdk in world.sdks("tags"):
        for tag in "a", "b", "c":
            sdk.send(tag, tag=tag)
        expect(sorted(message["body"] for message in drain(sdk, 2, tag="a || c")), ["a", "c"], sdk.name)
        expect(sdk.receive(tag="a || c"), [])


def sdks_delay_a_message(world):
    for sdk in world.sdks("delayed", "DELAY"):
        due = now_ms() + 3000
        sdk.send("later", at=due)
        (got,) = drain(sdk, 1, wait=20)
        assert now_ms() >= due - 1000, f"{sdk.name}: {due - now_ms()} ms early"  # timerPrecisionMs
        expect(got["properties"].get("__STARTDELIVERTIME"), str(due), sdk.name)


def sdks_keep_the_order_of_a_sharding_key(world):
    for sdk in world.sdks("ordered", "FIFO"):
        for number in range(12):
            sdk.send(str(number), shardingKey="customer")
        held = gather(lambda sdk=sdk: sdk.receive(ordered=True, max=1), 1)
        expect(sdk.receive(ordered=True), [], f"{sdk.name}, while the first is in flight")
        assert 0 < held[0]["visibleAt"] - now_ms() <= 60000, held
        expect(sdk.acknowledge(held[0]["handle"]), {})
        got = [(message["body"], message["properties"]["__SHARDINGKEY"]) for message in held + drain(sdk, 11, ordered=True, max=4)]
        expect(got, [(str(number), "customer") for number in range(12)], sdk.name)


def sdks_use_a_namespace(world):
    for name in SDKS:
        world.create(f"red%{name}")
        sdk = Sdk(world.application(name), f"http://{world.machines[1]}", name, ns="red")
        sdk.send("in red")
        expect(world.stored(f"red%{name}"), ["in red"])
        expect(drain(sdk, 1)[0]["body"], "in red")


def sdks_work_through_a_proxy(world):
    for name in SDKS:
        sdk = Sdk(world.application(name), f"http://{world.proxy}", world.create(f"proxied-{name}"))
        sent = {sdk.send(str(number))["id"] for number in range(10)}
        expect({message["id"] for message in drain(sdk, 10)}, sent, name)


def sdks_learn_which_handles_have_failed(world):
    client = world.client()
    for sdk in world.sdks("handles"):
        sdk.send("late")
        (late,) = gather(lambda sdk=sdk: client.take(sdk.topic, sdk.topic, invisible=1, wait=1), 1)
        (again,) = gather(sdk.receive, 1)
        expect(again["attempt"], 2)
        failed = sdk.acknowledge("nonsense", again["handle"], late["handle"])
        expect(failed, {"nonsense": "ReceiptHandleError", late["handle"]: "MessageNotExist"}, sdk.name)


def sdks_understand_errors(world):
    """The one for Node takes any response for a success unless it is an error in XML."""
    for sdk in world.sdks("errors"):
        failures = {
            "a missing topic": (failure_of(sdk.receive, topic="nowhere"), "TopicNotExist", "nowhere"),
            "too many messages": (failure_of(sdk.receive, max=17), "InvalidArgument", "numOfMessages"),
            "a transaction": (failure_of(sdk.send, "x", checkAfter=10), "InvalidArgument", "ransaction"),
            "a large message": (failure_of(sdk.send, "x" * (4 * 2**20 + 1)), "TooLarge", "4194304"),
            "a large request": (failure_of(sdk.send, "x" * (9 * 2**20)), "TooLarge", ""),
        }
        for what, (failure, code, text) in failures.items():
            assert failure.code == code and text in failure.text and failure.request, f"{sdk.name}, {what}: {failure}"
        expect(world.stored(sdk.topic), [])


def java_does_not_wait_for_100_continue(world):
    """It asks for that before each body, and goes on after 3 s."""
    sdk = Sdk(world.application("java"), f"http://{world.machines[0]}", world.create("continue"))
    sdk.send("first")
    began = time.monotonic()
    for _ in range(5):
        sdk.send("x")
    assert time.monotonic() - began < 10


CHECKS = (
    each_sdk_receives_what_each_has_sent,
    sdks_keep_tag_key_and_properties,
    sdks_filter_by_tag,
    sdks_delay_a_message,
    sdks_keep_the_order_of_a_sharding_key,
    sdks_use_a_namespace,
    sdks_work_through_a_proxy,
    sdks_learn_which_handles_have_failed,
    sdks_understand_errors,
    java_does_not_wait_for_100_continue,
)
