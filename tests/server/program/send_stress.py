"""Three threads of libcrocket send through a kill, a cut link and a slow link. Every result is true, and each key keeps its order."""

# label: patient

import json
import os
import random
import subprocess
import time
from collections import Counter
from pathlib import Path

from harness.servers import CROCKET, crocket, servers
from server.program.support import shard_machines as machines

SEED = int(os.environ.get("SEED", "1"))
PLAIN = dict(authenticationEnabled="false", authorizationEnabled="false", mappedFileSizeCommitLog=16 << 20, controllerHeartBeatTimeoutMills=2000)
choose = random.Random(SEED)


def kill(number):
    servers[number].crash()
    time.sleep(choose.uniform(1, 4))
    machines.start(number, machines.FIRST, **PLAIN).wait_until_ready()


def cut_link(number):
    machines.hosts[number].unplug()
    time.sleep(choose.uniform(1, 5))
    machines.hosts[number].plug_in()


def slow_link(number):
    machines.hosts[number].limit_speed("500kbit")
    time.sleep(choose.uniform(2, 4))
    machines.hosts[number].limit_speed(None)


def send_through_faults():
    with open("results", "w") as results:
        command = [Path(CROCKET).parent / "tests/cluster_senders", "orders", str(SEED)]
        senders = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=results, stderr=subprocess.PIPE, text=True)
    for fault in choose.sample([kill, cut_link, slow_link], 3):
        time.sleep(1)
        fault(choose.choice(machines.FIRST))
        machines.await_in_sync(machines.FIRST)
    said = senders.communicate("")[1]
    assert senders.returncode == 0, said[-3000:]
    assert '"packed":0' not in said
    return [line.split() for line in Path("results").read_text().splitlines()]


machines.begin(3)
machines.start_all(machines.FIRST, **PLAIN)
machines.await_in_sync(machines.FIRST)
crocket("create topic orders")
results = send_through_faults()
outcomes = {body: outcome for body, outcome, *_ in results}
assert len(outcomes) == len(results), "a send has two results"

stored = [json.loads(line) for line in crocket("tail orders --from-beginning --end --json", seconds=120).stdout.splitlines()]
places = {(m["brokerName"], m["queueId"], m["queueOffset"]): m["body"] for m in stored}
for body, outcome, *place in results:
    assert outcome != "stored" or places.get((place[0], int(place[1]), int(place[2]))) == body, f"{body} is not at {place}"
assert not [body for body in places.values() if outcomes[body] == "failed"]

newest = {}
for body in dict.fromkeys(places[place] for place in sorted(places)):
    _, number, key = map(int, body.split("-"))
    if key and outcomes[body] == "stored":
        assert number > newest.get(key, -1), f"{body} was overtaken"
        newest[key] = number
counts = Counter(outcomes.values())
print(f"seed {SEED}: {dict(counts)}, {len(stored)} in the topic")
assert counts["stored"] > len(results) / 2
