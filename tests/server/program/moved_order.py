"""An ordered topic that has moved keeps its order after a reset, and the commands show it as healthy."""

import json
import os
import time

from harness.brokers import start_broker
from harness.machines import until
from harness.protocols.remoting import Remoting
from harness.servers import NAMES, START_S, crocket, exits, page, printed, says, screen, servers

BODIES = [str(number) for number in range(8)]
client = Remoting(NAMES)


def read(count):
    """Takes one message from each queue in turn, as an ordered consumer with several threads does."""
    got, end = [], time.monotonic() + START_S
    while len(got) < count and time.monotonic() < end:
        assert client.lock("rows", "index", client.id)
        got += [message.body for message in client.consume("rows", "index", most=1)]
    return got


os.environ["NAMESRV_ADDR"] = NAMES
servers.start("names", "namesrv --data names --console-port 8080")
start_broker("b", "b")
crocket("create topic rows --ordered --queues 1")
crocket("create topic wide --ordered --queues 2")
until(lambda: client.brokers("rows"), START_S, "the route")
for body in BODIES[:4]:
    client.send("rows", body)
start_broker("a", "a", 10921)  # by their names, tools reset the later messages first
crocket("admin scale rows --brokers a -w 0")
until(lambda: len(client.brokers("rows")) == 2, START_S, "the new route")
for body in BODIES[4:]:
    client.send("rows", body)
assert read(len(BODIES)) == BODIES

crocket("reset group index --topic rows --to 1h")
assert read(len(BODIES)) == BODIES

crocket("admin scale wide --brokers a,b -w 0")
until(lambda: len(client.brokers("wide")) == 2, START_S, "the new route")
shown = screen("topic wide")
assert "differ" not in shown, shown
says(r"^ *queues +2$", lambda: shown)
says("2 queues: 1 on a, 1 on b", lambda: shown)
assert {topic["topic"]: topic["queueCount"] for topic in printed("topics")["topics"]} == dict(rows=1, wide=2)
listed = json.loads(page("127.0.0.1:8080/api/topics?sort=-queues")().partition("\n#")[0])["items"]
assert [(topic["name"], topic["queues"]) for topic in listed] == [("wide", 2), ("rows", 1)], listed
exported = crocket("export topics")
assert exported.stderr == "" and "queues: 2" in exported.stdout, exported
exits(0, "^0 changed", "apply -f -", input=exported.stdout)
before = crocket("admin topicRoute -t wide").stdout
exits(0, "^1 changed", "apply -f -", input="topics: {wide: {ordered: true, queues: 2, retention: 30d}}")
assert crocket("admin topicRoute -t wide").stdout == before
