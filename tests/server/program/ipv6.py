"""A single server gives out an IPv6 address that clients can use: in brackets, and by itself on a machine without IPv4."""

import re

from harness.isolation import skip
from harness.machines import Host, make_bridge, run
from harness.servers import CROCKET, crocket, says, servers, will_say

AT = "2001:db8::1"
NAMES = f"-n [{AT}]:9876"

make_bridge()
host = Host(1)
if run("ip", "addr", "add", "2001:db8::100/64", "dev", "br0", "nodad", check=False).returncode:
    skip("this machine has no IPv6")
host.run("ip", "addr", "add", f"{AT}/64", "dev", "eth0", "nodad")


def advertises(address, options):
    says(f"^brokerIP1={re.escape(address)}$", lambda: host.run(CROCKET, "server", "-p", *options.split()).stdout)


advertises(host.address, "--listen ::")
advertises(f"[{AT}]", f"--listen :: --advertise {AT}")
advertises(f"[{AT}]", f"--listen :: --advertise [{AT}]")
host.run("ip", "-4", "addr", "flush", "dev", "eth0")
host.run("ip", "addr", "add", "169.254.172.2/22", "dev", "eth0")

for listen in "0.0.0.0", AT:
    servers.stop()
    server = servers.start("server", f"server --data data --listen {listen}", inside=host.inside, mappedFileSizeCommitLog=1 << 20)
    says(rf"advertised +\[{AT}\]:10911", server.log)
    crocket(f"send orders -m {listen} {NAMES}")
    says(f" {listen}$", f"tail orders --from-beginning --end {NAMES}")

# The command finds the machine without brackets, although a single server has nothing to switch.
will_say("has no controllers", servers.spawn("switch", f"admin switchMaster -m {AT} -w 0 {NAMES}").log)
