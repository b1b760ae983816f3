"""New queues are readable before they get messages, in every way to add them."""

import json
import os
import re
import signal
import sys
from pathlib import Path

from harness.machines import run, until
from harness.protocols import frames
from harness.protocols.remoting import Remoting
from harness.servers import CROCKET, NAMES, START_S, crocket, exits, page, says, servers

BROKER, GET_TOPIC_CONFIG = "127.0.0.1:10911", 351
LIBRARY = str(Path(CROCKET).parent / "libcrocket.so")
CREATE_TOPIC = """
import ctypes, sys
library = ctypes.CDLL(sys.argv[1])
library.crocket_client_new.restype = ctypes.c_void_p
library.crocket_create_topic(ctypes.c_void_p(library.crocket_client_new()), b"prices", 9, None, None)
"""
client = Remoting(NAMES)


def queues(topic):
    config = frames.loads(client.ask(BROKER, GET_TOPIC_CONFIG, dict(topic=topic))[2])
    return config["readQueueNums"], config["writeQueueNums"]


def console(call, **given):
    return json.loads(page(f"127.0.0.1:8080/api/{call}", json.dumps(given))().partition("\n# status")[0])


def waiting(command):
    """Starts a command, and returns when it waits."""
    started = servers.spawn("command", command)
    until(lambda: "waiting" in started.log() or started.poll() is not None, START_S, f"{command} waits")
    return started


servers.start("server", "server --data data")
for topic in "fresh", "orders", "prices":
    crocket(f"create topic {topic} --queues 1")
    until(lambda topic=topic: client.brokers(topic), START_S, "the route")
client.send("orders", "lamp")
client.join("prices", "caches", model="BROADCASTING")

assert "waiting" not in crocket("set topic fresh --queues 2").stdout and queues("fresh") == (2, 2)
crocket("set topic orders --queues 2 --dry-run")
assert queues("orders") == (1, 1)

Path("shop.yml").write_text("topics: {orders: {queues: 3}}")
for count, command in (2, "set topic orders --queues 2"), (3, "apply -f shop.yml"):
    for _ in "first", "repeated":
        started = waiting(command)
        assert "waiting 35 s" in started.log() and queues("orders") == (count, count - 1), started.log()
        started.crash()
    exits(0, "waiting 1 s", f"{command} --wait 1")
    assert queues("orders") == (count, count)

started = waiting("set topic orders --queues 4 --wait 4")
started.send_signal(signal.SIGSTOP)
crocket("pause topic orders")
started.send_signal(signal.SIGCONT)
assert started.wait() == 1 and "has changed" in started.log() and queues("orders") == (4, 3), started.log()
crocket("resume topic orders")

assert console("topic/change", name="orders", writeQueues=5, step="open")["wait"] == 35 and queues("orders") == (5, 3)
assert "wait" not in console("topic/change", name="fresh", writeQueues=3, step="open") and queues("fresh") == (3, 3)
assert "caches broadcasts" in console("topic/change", name="prices", writeQueues=2)["error"] and queues("prices") == (1, 1)
assert console("topic/change", name="prices", writeQueues=2, step="open")["wait"] == 55 and queues("prices") == (2, 1)
console("topic/change", name="prices", writeQueues=2, step="switch")
assert queues("prices") == (2, 2)

move = dict(topic="prices", brokers=client.brokers("prices")[0].name, queues="3")
assert "caches broadcasts" in console("scale", **move)["topics"][0]["error"] and queues("prices") == (2, 2)
assert console("scale", **move, step="open")["wait"] == 55 and queues("prices") == (3, 2)
console("scale", **move, step="switch")
assert queues("prices") == (3, 3)

sanitizer = re.findall(r"/\S*san\.so\S*", run("ldd", LIBRARY).stdout)
environment = dict(os.environ, LD_PRELOAD=" ".join(sanitizer), ASAN_OPTIONS="detect_leaks=0")
assert "broadcasting group" in run(sys.executable, "-c", CREATE_TOPIC, LIBRARY, env=environment).stderr and queues("prices") == (3, 3)
says("caches broadcasts", "admin updateTopic -c DefaultCluster -t prices -r 4 -w 4")
