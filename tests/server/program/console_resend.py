"""The console resends the dead letter that it shows, also if another one has the same id."""

from harness.protocols.frames import properties_text
from harness.protocols.remoting import SEND
from harness.servers import crocket
from server.program.support.console_user import Console, start_server
from server.tenants.clients import Remoting

ID = "0A" * 16


def messages(topic):
    return {message["text"]: message for message in console(f"messages?topic={topic.replace('%', '%25')}")["items"]}


def resend(letter, status=200, **more):
    place = {key: letter[key] for key in ("id", "broker", "queue", "offset")}
    return console("dead-letter/resend", status, group="mail", **place | more)


start_server()
console, broker = Console("admin"), Remoting(10911, "admin")
crocket("create group mail")
for topic in "orders", "%DLQ%mail", "%RETRY%mail":
    console("topic/create", name=topic, queues=1)
for body in b"v1", b"v2":
    broker.ask(SEND, dict(a="p", b="%DLQ%mail", c="TBW102", d=1, e=0, f=0, g=0, h=0, j=0, i=properties_text(dict(UNIQ_KEY=ID, RETRY_TOPIC="orders"))), body)
letters = messages("%DLQ%mail")

resend(letters["v1"], 404, offset=7)
resend(letters["v1"], 400, queue="first")
resend(letters["v1"], 400, body="")
assert not resend(letters["v1"], once=True)["again"]
assert set(messages("%RETRY%mail")) == {"v1"}
assert "resent already" in resend(letters["v1"], 404, once=True)["error"]
assert not resend(letters["v2"], once=True, body="v3")["again"]
assert set(messages("%RETRY%mail")) == {"v1", "v3"}
