"""Five disks get new addresses in the opposite order. Followers do not hear each other, and still learn who is where."""
# label: patient

from harness.peers import await_replicas, start_cluster, start_disk
from harness.servers import crocket, lines, servers, will_say

NEW = (6, 7, 8, 9, 10)
start_cluster(5)
crocket("create topic orders")
crocket("send orders", input=lines(1, 30))
while servers:
    servers.popitem()[1].end()
for disk, number in enumerate(reversed(NEW), 1):
    start_disk(disk, number, NEW).wait_until_ready()
await_replicas(NEW)
will_say("^Nothing found", "doctor")
assert set(crocket("tail orders --from-beginning --end --raw").stdout.split()) == set(lines(1, 30).split())
