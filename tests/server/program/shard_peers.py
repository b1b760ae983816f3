"""Three shards without users, whose openTo names only the clients, serve each other and nobody else, whatever happens to their machines."""
# label: patient

import json

from harness.machines import HERE, address, until
from harness.protocols.remoting import Remoting
from harness.servers import CROCKET, START_S, crocket, exits, printed, says, servers
from server.program.support import shard_machines as machines
from server.program.support.shard_machines import FIRST, hosts, masters

TWO, THREE, NEW, STRANGER = (4, 5, 6), (7, 8, 9), 10, 11
CLOSED = dict(authenticationEnabled=False, authorizationEnabled=False, openTo=HERE)
TABLE, LIST_KV = "CROCKET_MACHINES", 219


def on(machine, command, check=True):
    return hosts[machine].run(CROCKET, *command.split(), check=check, seconds=2 * START_S)


def serves(server, client):
    return on(client, f"admin getNamesrvConfig -n {address(server)}:9876", check=False).returncode == 0


def await_serving(server, client):
    until(lambda: serves(server, client), START_S, f"machine {server} serves machine {client}")


def await_refusing(server, client):
    await_serving(server, 3)
    until(lambda: not serves(server, client), START_S, f"machine {server} refuses machine {client}")


def row_of(shard):
    table = json.loads(Remoting(f"{address(1)}:9876").ask_names(LIST_KV, dict(namespace=TABLE))[2])["table"]
    [row] = [(key, value.split(",")) for key, value in table.items() if key.startswith(f"{shard}-")]
    return row


def await_masters(count):
    until(lambda: len(masters()) == count, START_S, f"the cluster has {count} masters")


machines.begin(11)
machines.start_all(FIRST, **CLOSED)
machines.start_all(TWO, "two", **CLOSED)
machines.start_all(THREE, "three", **CLOSED)
exits(0, "", f"health --ready -n {address(4)}:9876", START_S)
await_refusing(1, 4)
await_refusing(4, 7)
for machine in 4, 7:
    on(1, f"admin addShard -m {address(machine)}:9876 -w 0")

# The brokers of two forward to those of three.
crocket("create topic accounts --queues 1 --ordered --shards two")
exits(0, "exists already", "create topic accounts --shards two", START_S)
exits(1, "exists, and is not on shard (first|three)", "create topic accounts --shards all")
exits(1, "exists, and is not on shard first", "create topic accounts --shards first,two")
exits(1, "exists, and is (not on shard first|on shard two)", "create topic accounts --shards first")
on(1, "admin scale accounts --brokers three-broker-a -w 0")
exits(0, "SEND_OK", "send accounts --order alice -m forwarded", START_S)
assert any(row["stored"] for row in printed("admin scale accounts")["brokers"] if row["broker"] == "three-broker-a")
says("forwarded", "consume accounts -g ledger --count 1 --timeout 60s")
for server in 2, 5, 8:
    await_refusing(server, STRANGER)

# A shard's machine remembers the others while no name server runs.
machines.stop_all((*FIRST, 4))
machines.start(4, TWO, "two", **CLOSED).wait_until_ready()
await_serving(4, 7)
machines.start_all(FIRST, **CLOSED)
await_masters(9)

# A machine with a new address is let in by hand, and a typo does no harm. It then enters itself in its shard's row.
servers[9].crash()
RENEWED = (7, 8, NEW)
crocket(f"admin updateKvConfig -s {TABLE} -k new -v ?,{address(NEW)}")
machines.start(NEW, RENEWED, "three", **CLOSED).wait_until_joined()
until(lambda: address(NEW) in row_of("three")[1], START_S, "the new machine is in the row")
crocket(f"admin deleteKvConfig -s {TABLE} -k new")
machines.await_in_sync(RENEWED, "three")
for server in 1, 4:
    await_serving(server, NEW)

# An older release has admitted shards without a row.
machines.stop_all(RENEWED)
await_masters(6)
crocket(f"admin deleteKvConfig -s {TABLE} -k {row_of('three')[0]}")
for server in 1, 4:
    await_refusing(server, 7)
machines.start_all(RENEWED, "three", **CLOSED)
await_masters(9)
await_serving(4, NEW)

# Machines that were given up still learn of it.
machines.stop_all(RENEWED)
await_masters(6)
until(lambda: on(1, "admin removeShard three --give-up -w 0", check=False).returncode == 0, START_S, "the shard is given up", 1)
machines.stop_all(FIRST)
machines.start_all(FIRST, **CLOSED)
machines.start_all(RENEWED, "three", **CLOSED)
exits(1, "shard three has left the cluster", f"send accounts --address {address(7)}:10911 -m late", START_S)
