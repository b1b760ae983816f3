"""HTTP on one side, and Java's client of the Remoting protocol on the other."""

import base64
import time
import urllib.parse

from vendors import drain
from worlds import curl, expect, gather

from harness.protocols.http_api import target

BINARY = bytes(range(256))
COMPRESSED = "Java compresses bodies above 4 KiB. " * 1000


def encoded(data):
    return base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


def curl_sends_and_javas_push_consumer_consumes(world):
    java, topic = world.application("remoting"), world.create("to-java")
    java.ask("subscribe", topic=topic, group="java")
    url = f"http://{world.machines[0]}{target(topic)}"
    status, one = curl(url, message=dict(body="hällo", tag="paid", keys=["order-17", "shop"], properties={"link": "http://a|b"}))
    expect(status, 201)
    status, many = curl(url, message=[dict(bodyBase64=encoded(BINARY)), *(dict(body=str(number)) for number in range(30))])
    expect(status, 201)
    got = {message["id"]: message for message in gather(lambda: time.sleep(0.1) or java.ask("consumed"), 32)}
    first = got[one["id"]]
    expect((first["body"], first["tag"]), (encoded("hällo"), "paid"))
    expect((first["properties"]["KEYS"], first["properties"]["link"]), ("order-17 shop", "http://a|b"))
    expect([got[result["id"]]["body"] for result in many["results"]], [encoded(BINARY), *(encoded(str(number)) for number in range(30))])
    expect({message["broker"] for message in got.values()}, {"broker-a", "broker-b", "broker-c"}, "sends are spread")


def java_sends_and_curl_receives(world):
    java, topic = world.application("remoting"), world.create("from-java")
    fields = dict(tag="paid", key="order-17 shop", properties={"link": "http://a|b"})
    sent = [java.ask("send", topic=topic, body=encoded(body), **fields)["id"] for body in ("hällo", COMPRESSED, BINARY)]
    url = f"http://{world.machines[1]}{target(topic, '/receive', consumer=topic, max=16, wait=5)}"
    got = {message["id"]: message for message in gather(lambda: curl(url, "-X", "POST")[1]["messages"], 3)}
    expect([got[sent[0]]["body"], got[sent[1]]["body"], got[sent[2]]["bodyBase64"]], ["hällo", COMPRESSED, encoded(BINARY)])
    for message in got.values():
        expect((message["tag"], message["keys"], message["properties"]), ("paid", ["order-17", "shop"], fields["properties"]))
    handles = dict(handles=[message["handle"] for message in got.values()])
    expect(curl(f"http://{world.machines[1]}{target(topic, consumer=topic)}", "-X", "DELETE", message=handles), (204, None))


def decoded(message):
    """Returns body, tag and properties of a message in XML, by the rules of the manual."""
    properties = dict(message["properties"])
    body = base64.b64decode(message["body"]) if properties.pop("__BODY_ENCODING", "") == "base64" else message["body"].encode()
    plain = urllib.parse.unquote if properties.pop("__PERCENT_ENCODED", "") == "true" else str
    return body, plain(message["tag"]), {plain(name): plain(value) for name, value in properties.items()}


def what_xml_cannot_carry_spoils_no_other_message(world):
    messages = [
        (b"good", "", {}),
        (BINARY, "", {}),
        (COMPRESSED.encode(), "", {}),
        ("not in XML: \ufffe \x1b".encode(), "", {}),
        (b"]]> \r\n", "<tag>", {"link": "http://a|KEYS:forged", "escape": "\x1b 100%"}),
        (b"good, too", "paid", {"part": "100%"}),
    ]
    java = world.application("remoting")
    for sdk in world.sdks("binary", queues=1):
        sent = {java.ask("send", topic=sdk.topic, body=encoded(m[0]), tag=m[1], properties=m[2])["id"]: m for m in messages}
        got = drain(sdk, len(messages))
        expect({message["id"]: decoded(message) for message in got}, sent, sdk.name)
        assert {"good", "good, too", COMPRESSED} <= {message["body"] for message in got}, "texts come as they are"


def a_group_that_pulls_cannot_receive(world):
    java, topic = world.application("remoting"), world.create("pulled")
    java.ask("subscribe", topic=topic, group="pulling")
    java.ask("send", topic=topic, body=encoded("x"))
    gather(lambda: time.sleep(0.1) or java.ask("consumed"), 1)
    for server in *world.machines, world.proxy:
        response = world.client(server).call("POST", target(topic, "/receive", consumer="pulling"))
        assert response.status == 409 and "pull" in response.error()[1], f"{server}: {response}"


CHECKS = (
    curl_sends_and_javas_push_consumer_consumes,
    java_sends_and_curl_receives,
    what_xml_cannot_carry_spoils_no_other_message,
    a_group_that_pulls_cannot_receive,
)
