"""Release 0.3.0 numbers machines by their addresses. The upgrade repairs what that has broken, one machine at a time, and 0.3.0 starts again."""
# label: patient

import shutil
import signal
from pathlib import Path

from harness.machines import suspend, until
from harness.peers import await_replicas, in_sync, start_disk
from harness.servers import CROCKET, START_S, crocket, lines, release, servers, will_say

OLDER = release("CROCKET_0_3_0")


def start(disks, program):
    """disks: that of each machine"""
    for number, disk in disks.items():
        if number in servers:
            servers.pop(number).end()
        start_disk(disk, number, tuple(disks), program=program, flushDiskType="SYNC_FLUSH").wait_until_ready()


def stop():
    while servers:
        servers.popitem()[1].end()


def check(numbers):
    await_replicas(numbers)
    will_say("^Nothing found", "doctor")
    assert set(crocket("tail orders --from-beginning --end --raw").stdout.split()) == set(lines(1, 30).split())


def await_logs(*folders):
    until(lambda: all(Path(folder, "clusterId").exists() for folder in folders), START_S, f"{folders} have joined")


def know_their_cluster(*folders):
    """The brokers of 0.3.0 write its id into their identity some time after they have got their number."""
    return [file.read_text().count("#") for folder in folders for file in Path(folder).glob("*/brokerIdentity")] == [3] * 3 * len(folders)


start({1: 1, 2: 2, 3: 3}, OLDER)
await_replicas((1, 2, 3))
crocket("create topic orders")
crocket("send orders", input=lines(1, 30))
stop()

# At addresses in another order the controllers found a new cluster.
MOVED = {4: 2, 5: 3, 6: 1}
start(MOVED, OLDER)
await_logs("data2/controller/n0", "data3/controller/n1", "data1/controller/n2")
start(MOVED, CROCKET)
check((4, 5, 6))
stop()
start(MOVED, OLDER)
check((4, 5, 6))
stop()

# A replacement that starts alone guesses n2, which machine 5 has.
start_disk(7, 7, (4, 5, 7), program=OLDER).wait_until_ready().end()
for number in 4, 5:
    start_disk(MOVED[number], number, (4, 5, 6), program=OLDER).wait_until_ready()
REPLACED = {4: 2, 5: 3, 7: 7}
del servers[7]
start(REPLACED, OLDER)
until(lambda: in_sync(asked=4) == 9, START_S, "the replacement is in sync")
assert Path("data7/controller/n2").exists() and Path("data3/controller/n2").exists()
for number in 4, 5:
    servers[number].end()
    start_disk(REPLACED[number], number, (4, 5, 7)).wait_until_ready()
    until(lambda: in_sync(asked=4) == 9, START_S, "all are in sync")
stop()
# Under some leaders it has copied the log. It then gives its number up only to a majority that it meets at its start.
shutil.copytree("data3/controller/n2", "data7/controller/n2", dirs_exist_ok=True)
twin = start_disk(7, 7, (4, 5, 7)).wait_until_ready()
suspend(twin)
for number in 4, 5:
    start_disk(REPLACED[number], number, (4, 5, 7)).wait_until_ready()
until(lambda: in_sync(asked=4) == 6, START_S, "the others work")
twin.send_signal(signal.SIGCONT)
will_say("Restart 127.0.0.7 while the other machines run", "doctor")
twin.end()
start_disk(7, 7, (4, 5, 7))
check((4, 5, 7))
await_logs("data7/controller/n0")
stop()

# After a typo in all lists two machines form the cluster. Corrected, 0.3.0 founds another one, which only the third belongs to.
for number in 2, 3:
    start_disk(10 + number, number, (2, 3, 11), program=OLDER)
await_logs(*(f"data1{number}/controller/n{number - 2}" for number in (2, 3)))
until(lambda: know_their_cluster("data12", "data13") and in_sync(asked=2) == 4, START_S, "they work")
stop()
CORRECTED = {1: 11, 2: 12, 3: 13}
start(CORRECTED, OLDER)
await_logs("data11/controller/n0", "data12/controller/n1", "data13/controller/n2")
until(lambda: know_their_cluster("data11"), START_S, "the brokers of the third belong to the other cluster")
start(CORRECTED, CROCKET)
will_say("the machine 127.0.0.1 has the data of another cluster", "doctor")
servers[1].end()
start_disk(21, 1, (1, 2, 3))
await_replicas((1, 2, 3))
will_say("^Nothing found", "doctor")
