"""A dead letter that was resent and consumed is no longer said to be dead."""

import contextlib
import os

from harness.machines import until
from harness.protocols.http_api import PORT, Connection, target
from harness.servers import NAMES, crocket, printed, servers


def call(method, action, body=None, **query):
    with contextlib.closing(Connection(f"127.0.0.1:{PORT}", 60)) as connection:
        return connection.call(method, target("orders", action, **query), body).good()


def receive():
    messages = []
    until(lambda: messages.extend(call("POST", "/receive", consumer="mail", wait=1).json()["messages"]) or messages, 90, "the group gets the message")
    return dict(handles=[messages[0]["handle"]])


def state():
    (group,) = printed("where order-17 -t orders")["messages"][0]["groups"]
    return group["state"]


os.environ["NAMESRV_ADDR"] = NAMES
servers.start("server", f"server --data data --http-port {PORT}")
crocket("create topic orders --queues 1")
crocket("create group mail --retries 1")
crocket("send orders -m x --key order-17")
for _ in range(2):
    call("PATCH", "", receive(), consumer="mail", invisible=0)
until(lambda: call("POST", "/receive", consumer="mail") and state() == "deadLetter", 90, "it becomes a dead letter")
crocket("resend group mail")
call("POST", "/ack", receive(), consumer="mail")
until(lambda: state() == "consumed", 60, "it is consumed")
