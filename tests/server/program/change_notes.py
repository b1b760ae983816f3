"""The history and the audit log name each item of a list with its new values, and sum up the end of a long list."""

import json
import os
from pathlib import Path

from harness.protocols.frames import Connection
from harness.servers import NAMES, crocket, printed, says, servers, will_say

UPDATE_TOPICS, DELETE_TOPICS = 18, 5002
EVENTS = "history --events --last 1h"
os.environ["NAMESRV_ADDR"] = NAMES


def set_rates(rates: dict[str, int]) -> None:
    Path("groups.json").write_text(json.dumps({"groups": {name: {"rate": f"{rate}/s"} for name, rate in rates.items()}}))
    crocket("apply -f groups.json")


def lists_of_topics() -> None:
    server = servers.start("open", "server --data open")
    broker = Connection("127.0.0.1:10911")
    for queues in dict(a=1, b=1), dict(a=1, b=2):
        topics = [dict(topicName=name, readQueueNums=2, writeQueueNums=n, perm=6) for name, n in queues.items()]
        broker.ask(UPDATE_TOPICS, {}, json.dumps({"topicConfigList": topics}).encode())
    broker.ask(DELETE_TOPICS, {}, b'{"topicList":["a","b"]}')
    will_say("deleted topic b$", EVENTS)
    changes = [event for event in printed(EVENTS)["events"] if event["event"] == "changed"]
    assert sorted(event["text"].split(" ", 1)[1] + event["mend"] for event in changes) == [
        "changed topic b: writeQueueNums=2",
        "created topic a: readQueueNums=2, writeQueueNums=1",
        "created topic b: readQueueNums=2, writeQueueNums=1",
        "deleted topic a",
        "deleted topic b",
    ], changes
    server.end()


def with_users() -> None:
    os.environ.update(CROCKET_ADMIN="admin:unsaid-1", ROCKETMQ_ACCESS_KEY="admin", ROCKETMQ_SECRET_KEY="unsaid-1")
    server = servers.start("users", "server --data users")
    set_rates(dict(billing=1, shipping=1))
    set_rates(dict(billing=7, shipping=8))
    for change in "group billing: consume.rate=7/s$", "group shipping: consume.rate=8/s$":
        will_say(f"admin .* changed {change}", EVENTS)
        will_say(f"audit +admin .* {change}", server.log)
    crocket("create user shop --secret unsaid-2 --produce orders")
    crocket("set user shop --secret unsaid-3 --consume prices")
    assert "unsaid" not in will_say("changed permissions of User:shop: .*Topic:prices=Allow Sub", EVENTS) + server.log()

    Path("list.json").write_text(json.dumps({"groupConfigList": [{"groupName": f"many{i}"} for i in range(1000)]}))
    crocket("admin updateSubGroupList -c DefaultCluster -f list.json")
    will_say("group many100, .* many109 and 890 more: created or changed$", server.log)
    assert says("group many99: created", server.log).count(": group many") == 101


lists_of_topics()
with_users()
