"""A cluster with users grows by a shard and shrinks again, under load. Both commands are interrupted, and a machine is replaced in between."""
# label: patient

import shutil
from pathlib import Path

from harness.machines import address, until
from harness.protocols.remoting import Remoting
from harness.servers import START_S, crocket, exits, output, says, servers
from server.program.support import shard_machines as machines
from server.program.support.shard_machines import FIRST, await_saying, in_background, masters, shards_of

TWO = (4, 5, 6)
ADD = f"admin addShard -m {address(4)}:9876"

machines.begin(6)
machines.start_all(FIRST)
machines.start_all(TWO, "two")
crocket("health --wait")
crocket("admin updateBrokerConfig -c DefaultCluster -k fileReservedTime -v 720")
for topic in "orders --queues 1", "accounts --queues 2 --ordered", "prices --queues 1 --compact", "carts --queues 1":
    crocket(f"create topic {topic}")
crocket("create group billing --ordered")
machines.create_shop("orders", "accounts", "carts")
crocket("send carts --order alice -m lamp")
application = machines.Application({"orders": "", "accounts": "--order alice"})

# Nobody sees the shard before it is added.
says("would add the replica groups two-broker-a", f"{ADD} --dry-run")
assert len(masters()) == 3

interrupted = in_background(f"{ADD} -w 600")
await_saying(interrupted, "waiting 600 s")
interrupted.crash()
said = crocket(f"{ADD} -w 1").stdout
assert "sharding keys, which more queues would move: carts" in said, said
assert {topic: shards_of(topic) for topic in ("orders", "accounts", "prices", "carts")} == {
    "orders": {"first", "two"},
    "accounts": {"first", "two"},
    "prices": {"first"},
    "carts": {"first"},
}
says("^fileReservedTime += +720$", f"admin getBrokerConfig -b {address(5)}:10921")
says("two-broker-c", "admin getConsumerConfig -g billing")
application.await_stored_on("orders", "two")
crocket(f"{ADD} -w 1 --accept-risks")
assert shards_of("carts") == {"first", "two"}
exits(0, "", "doctor", 60)
exits(1, "does not work in a cluster with shards", f"admin addMachine -m {address(7)}:9876")
exits(1, "does not work in a cluster with shards", f"mirror --from {address(1)}:9876 --to {address(2)}:9876 --topics orders")
says(r"^two +active +3 +198.51.100.4,198.51.100.5,198.51.100.6", "admin shardList")
says("messages of shard two", "store backup data4 backup-two")
says("messages of shard first", "store backup data1 backup-first")

# A machine of the shard gets an empty disk.
crocket(f"admin switchMaster -m {address(6)} -w 35")
servers[6].end()
shutil.rmtree("data6")
machines.start(6, TWO, "two")
machines.await_in_sync(TWO, "two")
exits(0, "", "doctor", START_S)

# A delayed message holds the shard, and so does a topic that mqadmin creates there meanwhile.
crocket("send orders --broker two-broker-a --delay 50s -m late")
REMOVE = "admin removeShard two --accept-risks --discard-read"
exits(1, "keep running, as it has [0-9]+ read messages .* until 20.*--discard-read", "admin removeShard two --accept-risks --dry-run")
crocket(f"{REMOVE} --dry-run")
assert shards_of("orders") == {"first", "two"}
interrupted = in_background(f"{REMOVE} -w 1")
await_saying(interrupted, "new messages go to the new places")
interrupted.crash()
crocket("create topic new --queues 1")
assert shards_of("new") == {"first"}
crocket("delete topic carts")  # no group reads it
master = Remoting(machines.list_of(FIRST, ";")).masters()["two-broker-b"]
removal = in_background(f"{REMOVE} -w 10")
until(lambda: "is in no route" in removal.log() or removal.poll() is not None, 300, "the shard is drained")
crocket(f"admin updateTopic -b {master} -t sneaked -r 1 -w 1")
await_saying(removal, "drained again")
assert removal.wait(300) == 0, removal.log()
assert len(masters()) == 3 and shards_of("sneaked") == {"first"}
crocket(f"admin updateTopic -b {master} -t direct -r 1 -w 1")
exits(1, "unable to service", f"send direct --address {master} -m lost")
machines.stop_all(TWO)
assert "messages given up with two-broker-a" in output("admin listDiscards -c DefaultCluster")

until(lambda: "late" in Path("orders.got").read_text(), 30, "the delayed message has come")
assert (ordered := application.finish()["accounts"]) == sorted(ordered)
exits(0, "", "doctor", 60)
crocket("create group afterwards")
