"""The sweep of the HTTP port: each call in both dialects, with each of its fields in turn pointing at the bank."""

import base64
import struct
from xml.sax.saxutils import escape

from harness.protocols.http_api import XML, Connection, target
from harness.users import secret_of

from .clients import PATIENCE_S
from .deployment import HTTP_PORTS
from .tables import Field, Row
from .tenant import MARKS

TOPIC, GROUP, HANDLE, NS, TAG, KEY, SHARDING_KEY, PROPERTIES = (
    Field(name, name, "STR", False) for name in ("topic", "group", "receipt_handle", "ns", "tag", "key", "shardingKey", "properties")
)
SENDS, CONSUMES = "Topic:T=Pub", "Topic:T=Sub Group:G=Sub"


def java_hash(text):
    return sum(ord(letter) * 31**power for power, letter in enumerate(reversed(text)))


def full(values, member):
    return f"{values['ns']}%{values[member]}" if "ns" in values else values[member]


def handle(values):
    """Anybody can make the hash in a handle fit the names of a request."""
    names = (java_hash(full(values, "topic")) * 1000003 + java_hash(full(values, "group"))) % 2**32
    return base64.urlsafe_b64encode(struct.pack(">I", names) + values["receipt_handle"].encode()).decode().rstrip("=")


def path(values, action="", **query):
    query |= {name: values[key] for key, name in (("group", "consumer"), ("ns", "ns")) if key in values}
    return target(values["topic"], action, **query).replace("%25", "%")  # as the SDKs write names


def properties(values):
    return dict(pair.split("\1") for pair in values["properties"].split("\2") if pair)


def send(values):
    texts = {name: values[name] for name in ("tag", "shardingKey") if name in values}
    return "POST", path(values), dict(texts, body=MARKS["shop"], keys=[values["key"]], properties=properties(values))


def send_plain(values):
    texts = {name: values[name] for name in ("tag", "key", "shardingKey") if name in values}
    return "POST", path(values, "/plain", **texts), MARKS["shop"].encode()


def send_xml(values):
    pairs = "".join(f"{name}:{value}|" for name, value in (properties(values) | {"KEYS": values["key"]}).items())
    body = f"<Message><MessageBody>{MARKS['shop']}</MessageBody><Properties>{escape(pairs)}</Properties></Message>"
    return "POST", path(values), body.encode(), XML


def acknowledge_xml(values):
    return "DELETE", path(values), f"<ReceiptHandles><ReceiptHandle>{handle(values)}</ReceiptHandle></ReceiptHandles>".encode(), XML


# Name, permissions, fields besides topic and namespace, and the request for their values.
CALLS = (
    ("send", SENDS, (TAG, KEY, SHARDING_KEY, PROPERTIES), send),
    ("send a plain body", SENDS, (TAG, KEY, SHARDING_KEY), send_plain),
    ("send in XML", SENDS, (KEY, PROPERTIES), send_xml),
    ("receive", CONSUMES, (GROUP,), lambda values: ("POST", path(values, "/receive", max=16))),
    ("receive in order", CONSUMES, (GROUP,), lambda values: ("POST", path(values, "/receive", order=True))),
    ("receive in XML", CONSUMES, (GROUP,), lambda values: ("GET", path(values, numOfMessages=16), None, XML)),
    ("change", CONSUMES, (GROUP, HANDLE), lambda values: ("PATCH", path(values, invisible=0), dict(handles=[handle(values)]))),
    ("acknowledge", CONSUMES, (GROUP, HANDLE), lambda values: ("DELETE", path(values), dict(handles=[handle(values)]))),
    ("acknowledge by POST", CONSUMES, (GROUP, HANDLE), lambda values: ("POST", path(values, "/ack"), dict(handles=[handle(values)]))),
    ("acknowledge in XML", CONSUMES, (GROUP, HANDLE), acknowledge_xml),
)


def sweep_http(sweep):
    """Has to run before the shop's group has pulled, as it cannot receive after that."""
    for place, port in HTTP_PORTS.items():
        connection = Connection(f"127.0.0.1:{port}", PATIENCE_S, keys=("shop", secret_of("shop")))
        for name, needs, fields, request in CALLS:
            row, where = Row("http", name, needs), f"{name} over HTTP at the {place}"
            for what, values, foreign in sweep.variants(row, [TOPIC, NS, *fields]):
                response = connection.call(*request(values))
                is_served = response.status < 300 or response.error()[0] == "MessageNotExist"
                if not foreign and not is_served:
                    sweep.judge.fail(f"{where}, {what}", f"is not served: {response}")
                sweep.verdict(f"{where}, {what}", row, foreign, 0 if is_served else None, False, response.data)
            sweep.judge.after(where)
        connection.close()
