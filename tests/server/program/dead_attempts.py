"""A dead letter shows as many attempts as there were deliveries, however its group consumes."""

import contextlib
import json

from harness.machines import until
from harness.protocols.http_api import PORT, Connection, target
from harness.servers import crocket, page, printed, servers, will_say


def call(method, action, body=None, **query):
    with contextlib.closing(Connection(f"127.0.0.1:{PORT}", 60)) as connection:
        return connection.call(method, target("orders", action, **query), body).good()


def dead_letters():
    return {g["group"]: g["attempts"] for g in printed("where order-17 -t orders")["messages"][0]["groups"] if g["state"] == "deadLetter"}


def fail_over_http(group):
    """Returns the number of deliveries."""
    handles = []

    def is_dead():
        for message in call("POST", "/receive", consumer=group, wait=1).json()["messages"]:
            handles.append(message["handle"])
            call("PATCH", "", dict(handles=handles[-1:]), consumer=group, invisible=0)
        return group in dead_letters()

    until(is_dead, 90, f"group {group} gives up")
    return len(handles)


servers.start("server", f"server --data data --http-port {PORT}", timerPrecisionMs=100)
crocket("create topic orders --queues 1")
for group in "http", "ordered --ordered", "pulls", "pops":
    crocket(f"create group {group} --retries 1 --retry-delays 100ms")
crocket("send orders -m x --key order-17")
servers.spawn("pulls", "consume orders -g pulls --fail")
servers.spawn("pops", "consume orders -g pops --fail --pop")
assert fail_over_http("http") == fail_over_http("ordered") == 2
until(lambda: len(dead_letters()) == 4, 90, "all groups give up")
assert set(dead_letters().values()) == {2}, dead_letters()

# The console agrees, and programs read the number that RocketMQ stores.
will_say('"attempts":2,', page("http://127.0.0.1:8080/api/messages?topic=%25DLQ%25http"))
assert json.loads(crocket("tail %DLQ%http --from-beginning --end --json").stdout)["reconsumeTimes"] == 3
