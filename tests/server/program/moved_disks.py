"""A cluster forms although its first machine starts alone, and was a single server. Then its disks swap their addresses, and start one by one."""

from pathlib import Path

from harness.machines import until
from harness.peers import await_replicas, start_disk
from harness.servers import START_S, crocket, lines, servers, will_say


def has_all(topic, count):
    return lambda: set(crocket(f"tail {topic} --from-beginning --end --raw", check=False).stdout.split()) == set(lines(1, count).split())


servers.start("single", "server --data data1", mappedFileSizeCommitLog=1 << 20)
crocket("send early", input=lines(1, 5))
servers.pop("single").end()

start_disk(1, 1, (1, 2, 3)).wait_until_ready()
will_say("has not joined its cluster yet: it waits for the other machines.*127.0.0.2:9874, 127.0.0.3:9875", "doctor")
assert not Path("data1/controller/members").exists()
assert servers[1].end() == 0
for number in 1, 3, 2:
    start_disk(number, number, (1, 2, 3)).wait_until_ready()
await_replicas((1, 2, 3))
crocket("create topic orders")
crocket("send orders", input=lines(1, 30))

for number in 1, 2, 3:
    servers[number].end()
# The first two must find each other without the third, whose address is the one that they expect of each other.
start_disk(1, 3, (2, 3, 4)).wait_until_ready()
start_disk(2, 4, (2, 3, 4)).wait_until_ready()
until(has_all("orders", 30), START_S, "two machines have all messages")
start_disk(3, 2, (2, 3, 4))
await_replicas((2, 3, 4))
until(has_all("early", 5), START_S, "the messages of the single server are there")
will_say("^Nothing found", "doctor")
for disk in 1, 2, 3:
    members = Path(f"data{disk}/controller/members")
    until(lambda file=members: file.read_text() == "n0-127.0.0.3:9875;n1-127.0.0.4:9876;n2-127.0.0.2:9874\n", START_S, f"{members} is right")
