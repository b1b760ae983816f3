"""A cluster of the previous release, with users and verified certificates, is upgraded, grows by a shard, and shrinks again."""
# label: patient

from pathlib import Path

from harness.machines import address
from harness.servers import crocket, exits, release, servers
from server.program.support import shard_machines as machines
from server.program.support.shard_machines import FIRST, shards_of

OLDER, TWO = release("CROCKET_OLDER"), (4, 5, 6)
TLS = "--tls-config crocket-certs/ops.properties"
ADD = f"admin addShard -m {address(4)}:9876 -w 1 {TLS}"


def certificate(number):
    return {"tls.config.file": f"crocket-certs/m{number}.properties"}


def upgrade(number):
    servers[number].end()
    machines.start(number, FIRST, **certificate(number))
    machines.await_in_sync(FIRST, tls=TLS)


machines.begin(6)
crocket("cert client ops")
for number in FIRST + TWO:
    crocket(f"cert server --name m{number} {address(number)}")
    settings = Path(f"crocket-certs/m{number}.properties")
    settings.write_text(settings.read_text().replace("\n#tls", "\ntls"))
for number in FIRST:
    machines.start(number, FIRST, program=OLDER, **certificate(number))
machines.await_in_sync(FIRST, tls=TLS)
crocket(f"create topic orders --queues 1 {TLS}", program=OLDER)
crocket(f"create topic accounts --queues 2 --ordered {TLS}", program=OLDER)
machines.create_shop("orders", "accounts", tls=TLS)

for number in FIRST:
    upgrade(number)
for number in TWO:
    machines.start(number, TWO, "two", **certificate(number))

application = machines.Application({"orders": "", "accounts": "--order alice"}, TLS)
crocket(ADD)
assert shards_of("orders", TLS) == shards_of("accounts", TLS) == {"first", "two"}
application.await_stored_on("orders", "two")
exits(0, "", f"doctor {TLS}", 60)
crocket(f"admin removeShard two -w 1 --discard-read {TLS}", seconds=400)
machines.stop_all(TWO)
assert (ordered := application.finish()["accounts"]) == sorted(ordered)
exits(0, "", f"doctor {TLS}", 60)
