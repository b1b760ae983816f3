"""A machine gets an old copy of its disk, which lacks only changes, and starts first. The markers of the changes keep it from being elected."""

import shutil
import signal
from pathlib import Path

from harness.machines import suspend
from harness.peers import await_in_sync, master_of, start_cluster, start_machine
from harness.servers import crocket, output, printed, says, servers, will_say

ALL, GROUPS, MARKERS = (1, 2, 3), ("broker-a", "broker-b", "broker-c"), "rmq_sys_changed.tables"


def markers(data):
    return crocket(f"store dump {data} --topic {MARKERS}").stdout.count(MARKERS)


start_cluster()
crocket("create topic orders")
crocket("create user shop --topic orders")
crocket("create user bank --topic orders")
crocket("send orders -m lamp")
will_say("lamp", "tail orders --from-beginning --end")
suspend(servers[1])
shutil.copytree("data1", "snapshot")
servers[1].send_signal(signal.SIGCONT)
await_in_sync()

crocket("create topic invoices")
crocket("delete user shop")
for number in ALL:
    suspend(servers[number])
for number in ALL:
    servers[number].crash()
assert markers("data2") > markers("snapshot") > 0
shutil.rmtree("data1")
Path("snapshot").rename("data1")
start_machine(1).wait_until_ready()
for number in 2, 3:
    start_machine(number)
will_say("Nothing found", "doctor")
await_in_sync()

for number in ALL:
    for port in 10911, 10921, 10931:
        users = will_say("bank", f"admin listUser -b 127.0.0.{number}:{port}")
        assert "shop" not in users, users
for group in GROUPS:
    will_say(group, "admin topicRoute -t invoices")

# They are no messages of users.
assert len(crocket("store export data2").stdout.splitlines()) == 1
for command in "topics", "admin topicList", "store stats data2", "store dump data2":
    assert MARKERS not in output(command), command

# A group with nothing else never had a message, and so ends with its machine: removeMachine and the start agree on that.
(used,) = [group for group in GROUPS if printed(f"admin haStatus -b {master_of(group)}")["masterCommitLogMaxOffset"]]
servers.stop()
says(f"has the messages of a cluster, {used}: ", "server --data data2 --listen 127.0.0.1")

# Without elections there are none.
servers.start("alone", "server --data alone")
crocket("create topic orders -n 127.0.0.1:9876")
assert markers("alone") == 0
