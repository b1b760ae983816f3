# label: patient
"""Doctor and metrics name a flood before the disks reach their limit, and each remedy of the advice ends that while producers go on."""

import contextlib
import json
import os
import re
import shutil
import threading
import time

from harness.machines import run, until
from harness.peers import await_in_sync, start_cluster, start_machine
from harness.protocols import Refused
from harness.protocols.frames import Connection
from harness.protocols.remoting import SEND, Remoting
from harness.servers import crocket, lines, output, page, printed, says, servers

MACHINES, MB = (1, 2, 3), 1 << 20
KEYS = dict(
    fileReservedTime=1,
    cleanFileForciblyEnable=False,
    slowMasterStepsAside=False,
    mappedFileSizeTimerLog=MB,
    mappedFileSizeConsumeQueue=60000,
    maxHashSlotNum=10000,
    maxIndexNum=40000,
)


def resize(megabytes):
    for number in MACHINES:
        run("mount", "-o", f"remount,size={megabytes}m", f"data{number}")


def used():
    return max(shutil.disk_usage(f"data{number}").used for number in MACHINES) / MB


def send(topic, megabytes):
    crocket(f"send {topic} -q", input=lines(1, 350 * megabytes, 2800))


def flood(megabytes):
    while used() < megabytes:
        send("clicks", 2)


def warnings():
    return [found for found in json.loads(crocket("doctor --json", check=False).stdout)["findings"] if found["name"] == "disk-will-fill"]


def await_warnings(count):
    """There is one for each disk, and not for each broker."""
    until(lambda: len(warnings()) == count, 180, f"{count} disks will fill")


def metrics():
    return "\n".join(output(page(f"127.0.0.{number}:8080/metrics")) for number in MACHINES if servers[number].poll() is None)


def sizes_are(wanted):
    listed = next(row for row in printed("topics")["topics"] if row["topic"] == "clicks")
    shown = json.loads(crocket("topic clicks --json", check=False).stdout)
    console = json.loads(output(page("127.0.0.2:8080/api/topic?name=clicks")).partition("\n#")[0])
    sizes = [view.get(key) for view in (listed, shown) for key in ("storedBytes", "storedBytesLastHour")] + [console.get("bytes"), console.get("bytesLastHour")]
    sizes += [sum(map(float, re.findall(rf'\ncrocket_topic_{name}_bytes.*"clicks".* (\S+)', metrics()))) for name in ("stored", "last_hour")]
    return all(size is not None and abs(size - wanted) <= wanted / 10 for size in sizes)


class Producer(threading.Thread):
    """Sends about 20 KB a second. It has an address of its own, since the machines of a cluster have no quotas."""

    topic, sent = "clicks", 0

    def send_to(self, address):
        with contextlib.closing(Connection(address, source="127.0.0.9")) as connection:
            for _ in range(5):
                connection.ask(SEND, dict(a="shop", b=self.topic, c="TBW102", d=1, e=0, f=0, g=0, h=0), bytes(1000))
                self.sent += 1
                time.sleep(0.05)

    def run(self):
        names = Remoting(os.environ["NAMESRV_ADDR"])
        for turn in range(10000):
            with contextlib.suppress(OSError, Refused, KeyError):
                self.send_to(names.masters()[f"broker-{'abc'[turn % 3]}"])
            time.sleep(0.05)


for number in MACHINES:
    os.mkdir(f"data{number}")
    run("mount", "-t", "tmpfs", "-o", "size=100m", "tmpfs", f"data{number}")
start_cluster(**KEYS)
for topic in "clicks", "orders":
    crocket(f"create topic {topic}")

print("sizes, also after a failover; a burst is no finding")
send("clicks", 10)
until(lambda: sizes_are(10 * MB), 90, "all show the size")
servers[1].crash()
until(lambda: sizes_are(10 * MB), 90, "the new master shows it")
start_machine(1, **KEYS).wait_until_ready()
await_in_sync()
assert not warnings()

print("a flood, also after a restart")
flood(70)
producer = Producer(daemon=True)
producer.start()
await_warnings(3)
servers[3].crash()
start_machine(3, **KEYS).wait_until_ready()
await_in_sync()
await_warnings(3)
says(r'^crocket_trouble.*within \d+ min; growing: clicks \(\d+ %\).*largest: clicks.*"disk-will-fill"', metrics, 90)
advice = says("will reach its limit.*growing: clicks", "doctor", 90)

print("a larger disk")
assert "enlarge the disk" in advice
resize(200)
await_warnings(0)
resize(100)
await_warnings(3)

print("a quota")
quota = re.search(r"crocket (admin updateBrokerConfig .* -v) BYTES", advice)[1].replace("CLUSTER", "DefaultCluster")
crocket(f"{quota} 500")
await_warnings(0)
sent = producer.sent
until(lambda: producer.sent > sent, 90, "the producer goes on")
crocket(f"{quota} 0")

print("a purge")
producer.topic = "orders"
flood(78)
await_warnings(3)
crocket(re.search(r"crocket (purge topic) TOPIC", advice)[1] + " clicks")
await_warnings(0)
until(lambda: sizes_are(0), 90, "the topic is empty")

print("its room goes to others")
for _ in range(25):
    until(lambda: used() < 86, 120, "the purged messages make room")
    send("orders", 1)
assert all(queue["minOffset"] == 0 for queue in printed("topic orders")["queues"])
