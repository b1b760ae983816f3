"""A region whose openTo lacks the other region's machines could not redirect or forward, so the audit reports it, and a switch waits."""

from harness.machines import HERE, Host, make_bridge
from harness.regions import KEYS, await_copied, east, mirror, status, west
from harness.servers import START_S, exits, servers, will_say

make_bridge()
hosts = {east: Host(1), west: Host(2)}
for region, host in hosts.items():
    region.ip = host.address


def start(region, *open_to):
    command = f"server --data {region.name} --listen {region.ip} --advertise {region.ip} --open-to {','.join(open_to)}"
    servers.start(region.name, command, inside=hosts[region].inside, brokerName=region.name, **KEYS)


def is_refused(by, other):
    will_say(f"broker\\s+{by.name}\\s+refuses\\s+connections\\s+from\\s+{other.ip},", status)
    exits(1, "refused:orders", f"mirror switch --to {west}", START_S)


start(east, HERE)
start(west, HERE)
east.topic("orders")
east.send(1, 10)
mirror()
for by, other in (east, west), (west, east):
    is_refused(by, other)
    servers[by.name].end()
    start(by, HERE, other.ip)

await_copied()
west.switch()
exits(0, "SEND_OK", f"send orders --address {east.ip}:10911 -m 11", START_S)
west.gets(1, 11)
