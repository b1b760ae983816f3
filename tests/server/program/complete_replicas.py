"""What outlives the commit log reaches a replaced machine: the keys of a compaction topic, a long-lived topic, dead letters, and where
queues without messages continue. A replica gets back a queue that it has lost. Then it deletes log files that the master still
promises. That is a finding; as master it reads them from the former master, and its consumers wait while that one is away.
"""

import re
import shutil
from pathlib import Path

from harness.brokers import CONTROLLER, ELECTED, FIRST_LOG, await_in_sync, await_master, create_topic, spawn_broker, start_name_server, stored
from harness.machines import run, until
from harness.servers import crocket, exits, lines, says, will_say

PORTS = {1: 11911, 2: 12911, 3: 13911, 4: 14911}


def start(number, hours=72):
    return spawn_broker(f"data{number}", "b", PORTS[number], **ELECTED, deleteCommitLogFilesInterval=0, fileReservedTime=hours)


def topic_with(topic, messages, options=""):
    create_topic(topic, f"-c DefaultCluster {options}")
    crocket(f"send {topic} -q", input=messages)


def has_all(topic):
    return stored(topic) == lines(1, 25).split()


def expire(number):
    file = min(Path(f"data{number}/commitlog").iterdir())
    command = f"admin deleteExpiredCommitLog -b 127.0.0.1:{PORTS[number]}"
    until(lambda: crocket(command) and not file.exists(), 90, f"{file} expires")


start_name_server(enableControllerInNamesrv="true", controllerStorePath=Path("controller").absolute())
first = start(1, hours=0)
await_master("b", PORTS[1])
create_topic("table", "-c DefaultCluster -a +cleanup.policy=COMPACTION")
for key in range(12):
    crocket(f"send table --key {key} -m {key}")
topic_with("quiet", lines(1, 30))
crocket("consume quiet -g reads --count 30 --timeout 60s")
topic_with("audit", lines(1, 25), "-a +reserve.time=8760")
topic_with("%DLQ%shop", lines(1, 25))
topic_with("filler", lines(1, 50, 50000))
expire(1)

second = start(2, hours=0)
await_in_sync(2, "b")
will_say("fetched the compaction log", second.log)
first.end()
await_master("b", PORTS[2])
assert crocket("consume table -g reads --count 12 --timeout 60s").stdout.count("\n") == 12
says("^b +0 +30 +30", "admin topicStatus -t quiet")
assert has_all("audit")
assert has_all("%DLQ%shop")

# A group of two new brokers, of which the second loses a queue, and then keeps nothing that is read.
second.end()
crocket(f"admin cleanBrokerMetadata -a {CONTROLLER} -bn b -c DefaultCluster -l")
third = start(3)
await_master("b", PORTS[3])
fourth = start(4)
await_in_sync(2, "b")
for topic in "lost", "other":
    topic_with(topic, lines(1, 20))
until(lambda: run("cmp", f"data3/{FIRST_LOG}", f"data4/{FIRST_LOG}", check=False).returncode == 0, 90, "the replica has the log")
fourth.end()
shutil.rmtree("data4/consumequeue/lost")
Path("data4/abort").write_text("1")  # as after a crash, when only the comparison with the master shows the loss
start(4, hours=0).wait_until_ready()
until(Path("data4/consumequeue/lost").is_dir, 90, "the queue is back")
await_in_sync(2, "b")
topic_with("bills", lines(1, 25), "-a +reserve.time=8760")
topic_with("orders", lines(1, 50, 50000))
crocket("consume orders -g fast --count 50 --timeout 60s")
offsets = Path("data4/config/consumerOffset.json")
until(lambda: offsets.exists() and re.search(r'"orders@fast":\s*{\s*"?0"?:\s*50', offsets.read_text()), 90, "the replica knows that they are read")
expire(4)
will_say('"replica-log-shorter"', "doctor --json")
third.end()
await_master("b", PORTS[4])
exits(1, "", "consume orders -g slow --count 1 --timeout 2s")  # it waits for the replica that has its messages
assert has_all("bills"), "a long-lived topic waits for the other replica"
start(3)
assert crocket("consume orders -g slow --count 50 --timeout 60s").stdout.count("\n") == 50
