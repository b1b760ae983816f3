"""With a broadcasting group connected, new queues get messages only after the 50 s that Java's and Go's clients can need."""
# label: patient

import time
from concurrent.futures import ThreadPoolExecutor

from harness.brokers import start_broker, start_name_server
from harness.machines import until
from harness.protocols.remoting import Remoting
from harness.servers import NAMES, START_S, crocket

COMMANDS = {
    "grown": "set topic grown --queues 2",
    "scaled": "admin scale scaled --brokers a,b",
    "shared": "admin share b=50% --topic shared",
    "plain": "set topic plain --queues 2",
}


def timed(command):
    began = time.monotonic()
    return crocket(command).stdout, time.monotonic() - began


start_name_server()
start_broker("a", "a")
client = Remoting(NAMES)
for topic in COMMANDS:
    crocket(f"create topic {topic} --queues 1")
    until(lambda topic=topic: client.brokers(topic), START_S, "the route")
    client.join(topic, f"of-{topic}", model="CLUSTERING" if topic == "plain" else "BROADCASTING")
start_broker("b", "b", 10921)

with ThreadPoolExecutor(len(COMMANDS)) as pool:
    for topic, (said, seconds) in zip(COMMANDS, pool.map(timed, COMMANDS.values()), strict=True):
        if topic == "plain":
            assert seconds >= 35 and "s more" not in said, said
        else:
            assert seconds >= 55 and f"group of-{topic} broadcasts" in said, (seconds, said)
