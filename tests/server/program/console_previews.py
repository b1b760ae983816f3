"""The console's previews refuse what the change would, and its events are about what a user has changed."""

import json
import os

from harness.brokers import SMALL
from harness.protocols import now_ms
from harness.servers import NAMES, crocket, page, says, servers, will_say


def console(call, **body):
    return page(f"127.0.0.1:8080/api/{call}", json.dumps(body) if body else "")


os.environ["NAMESRV_ADDR"] = NAMES
servers.start("a", "server --data a", **SMALL, brokerName="broker-a")
crocket("create topic orders --queues 16")
servers.start("b", f"broker --data b -n {NAMES}", **SMALL, brokerName="broker-b", listenPort=10921)
will_say("broker-b", console("cluster"))
says(r'"next":1024,"nextPart":98\.', console("share", broker="broker-b", topic="orders", part=99, preview=True))

crocket("create group billing")
for rate, status in {"abc": 400, "0": 400, "-1": 400, "20/min": 200, "": 200}.items():
    says(f"# status {status}", console("group/change", name="billing", attributes={"consume.rate": rate}, preview=True))

for key, value, warning in ("fileReservedTime", "abc", "abc"), ("listenPort", "1234", "listens on the old port"):
    says(f'"warnings":.*{warning}', console("broker/configure", name="broker-a", key=key, value=value, preview=True))
assert "warnings" not in console("broker/configure", name="broker-a", key="fileReservedTime", value="48", preview=True)()

says("# status 200", console("scale", topic="orders", brokers="broker-a,broker-b"))
events = will_say('"broker":"broker-b"[^}]*topic orders', console(f"events?from={now_ms() - 600000}&to={now_ms() + 600000}"))
assert "move.step" not in events, events
