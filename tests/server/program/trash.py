"""A master and its slave: a deleted topic comes back on both, also if the slave was away; the slave keeps an expired log file in which a
message waits at the master; the messages of a cut end go from the slave's trash to the master; tools leave the trash alone.
"""

import json
import os
import re
import shutil
import time
from pathlib import Path

from harness.brokers import FIRST_LOG, SLAVE, await_slave, create_topic, start_broker, start_name_server, stored
from harness.machines import until
from harness.servers import crocket, lines, output, says, servers, will_say

MASTER, REPLICA, OTHER = "127.0.0.1:10911", "127.0.0.1:10921", "127.0.0.1:10931"
KEYS = dict(mappedFileSizeCommitLog=65536, messageDelayLevel="1h")


def start_slave():
    start_broker("slave", "pair", 10921, **KEYS, **SLAVE, fileReservedTime=0, deleteWhen="", deleteCommitLogFilesInterval=0)
    await_slave()


def send(topic, count, width=0):
    crocket(f"send {topic} -q", input=lines(1, count, width))


def delete(topic):
    says("success", f"admin deleteTopic -c DefaultCluster -t {topic}")


def file_with(text, pattern):
    return next(file for file in sorted(Path().glob(pattern)) if text in file.read_bytes())


start_name_server()
start_broker("master", "pair", **KEYS, brokerRole="SYNC_MASTER")
create_topic("fill")
start_slave()
create_topic("orders")
create_topic("junk")

# The slave's files expire at once, but a message waits in one of them.
send("fill", 150, 1000)
crocket("send fill --delay 1h -m later")
waits = Path("slave/commitlog", file_with(b"later", "master/commitlog/*").name)
send("fill", 150, 1000)
says("success", f"admin deleteExpiredCommitLog -b {REPLICA}")
until(lambda: not Path("slave", FIRST_LOG).exists(), 90, "the first file expires")  # it is kept until the master has responded
will_say("keeping the expired commit log below offset .* until the messages that wait", servers["slave"].log)
assert not Path("slave", FIRST_LOG).exists() and waits.exists(), "the slave has deleted the wrong files"

send("orders", 30)
delete("orders")
delete("junk")
will_say(f"{REPLICA} .* junk", "admin listTrash")
says(f"{REPLICA}: removed 1 item,", "admin emptyTrash -t junk")
says("not in the trash", "admin restoreTrash -t junk")

# A master that lacks the item is not passed over, also if the name is in use again there.
create_topic("junk")
delete("junk")
will_say(f"{REPLICA} .* junk", "admin listTrash")
says("removed 1 item,", f"admin emptyTrash -t junk -b {MASTER}")
create_topic("junk")
says(f"lacks topic junk in its trash, but {REPLICA} has it", "admin restoreTrash -t junk")
says(f"{REPLICA}: removed 1 item,", "admin emptyTrash -t junk")
assert "needs a value" in crocket("admin emptyTrash -t", "", check=False).stderr

# A master that was copied after the deletion has an item without a configuration.
configuration = file_with(b'"orders"', "master/trash/topic-*/topic.json")
kept = configuration.rename("kept.json")
configuration.write_text("{}\n")
says(f"but {REPLICA} has them", "admin restoreTrash -t orders")
kept.replace(configuration)
says("restore deleted topic", "admin restoreTrash -t orders --dry-run")
says(f"{REPLICA}: had no pause", "admin resumeRetention")
says(r'"queues":\[\]', "admin rebuildQueues --dry-run --json")
servers["slave"].end()
crocket("store check slave")
crocket("store backup slave copy")
assert os.path.isdir("slave/trash") and not os.path.exists("copy/trash"), "the backup has the trash"

# What a former master keeps of its log: here a copy of the last three messages.
offset = int(re.search(r"^commitLogMaxOffset *: *(\d+)", output(f"admin brokerStatus -b {MASTER}"), re.M)[1])
send("fill", 3)
cut = Path(f"slave/trash/cut-{offset}-1")
shutil.copytree("master/commitlog", cut / "commitlog", ignore=shutil.ignore_patterns(".*"))
(cut / "label").write_text(json.dumps(dict(kind="cut", logOffset=offset, time=int(time.time()) * 1000)))

says("topic orders has 30 messages", f"admin restoreTrash -t orders -b {MASTER}")
output("send orders -q", input=lines(1, 5))
start_slave()
says("stored 3 messages anew", f"admin restoreTrash --id {cut.name}")
will_say(r'"trash":\[\]', "admin listTrash --json")

# A topic that one broker cannot bring back comes back at none.
start_broker("other", "second", 10931, mappedFileSizeCommitLog=65536)
create_topic("wide")
send("wide", 4)
delete("wide")
create_topic("wide", f"-b {OTHER}")
create_topic("taken", f"-b {OTHER}")
says("nothing was restored.*10931", "admin restoreTrash -t wide")
says("nothing was copied.*10931", "admin restoreTrash -t wide --as taken")
says("topic whole has", "admin restoreTrash -t wide --as whole")
assert len(stored("whole")) == 4
assert not stored("taken")

servers["master"].crash()
until(lambda: len(stored("orders")) == 35, 90, "the slave has the restored topic")
