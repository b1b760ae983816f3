"""A server without users serves its own machine, its peers and openTo at every port of every role, and does not start without a choice."""

import os
import re
import socket
from pathlib import Path

from harness.machines import HERE, Host, address, make_bridge
from harness.servers import CROCKET, crocket, exits, says, servers

os.environ["CROCKET_OPEN_TO"] = ""
make_bridge()
host = Host(1)
SMALL = "--set mappedFileSizeCommitLog=1048576"
CLIENT, STRANGER, TRUSTED, LEGACY, PROMETHEUS, PEER = (address(number) for number in range(101, 107))
for one in CLIENT, STRANGER, TRUSTED, LEGACY, PROMETHEUS, PEER:
    crocket(f"addr add {one}/24 dev br0", program="ip")


def is_served(source, port, seconds):
    """A server that refuses closes the connection at once. One that serves waits for a request."""
    with socket.create_connection((host.address, port), 60, (source, 0)) as connection:
        connection.settimeout(seconds)
        try:
            return connection.recv(1) != b""
        except ConnectionResetError:
            return False
        except TimeoutError:
            return True


def start(name, command, **more):
    return servers.spawn(name, command, inside=host.inside, **more).wait_until_ready()


def open_ports():
    listening = re.findall(r"^\s*\d+: (\w+):(\w+) \S+ 0A ", host.run("cat", "/proc/net/tcp").stdout, re.M)
    return {int(port, 16) for at, port in listening if not at.endswith("7F")}


def is_closed_except_to(allowed, *ports):
    assert open_ports() >= set(ports), open_ports()
    for port in open_ports():
        assert not is_served(STRANGER, port, 60), port
        assert is_served(allowed, port, 0.1), port


# No role starts without a choice, and --check-config says so beforehand.
Path("broker.conf").write_text("storePathRootDir=contained\nmappedFileSizeCommitLog=1048576\nlistenPort=12911\n")
Path("container.conf").write_text("brokerConfigPaths=broker.conf\n")
PEERS = f"--peers {HERE},{address(2)},{address(3)}"
for command in (
    *("server --listen 0.0.0.0", f"server {PEERS}", f"server --listen auto {PEERS}", f"server --listen auto --advertise {HERE}"),
    *("namesrv", "broker", "controller", "proxy -n 127.0.0.1:9876", "container -c container.conf", "mqnamesrv", "mqbroker"),
    "server --listen 0.0.0.0 --set aclEnable=true",
    "server --set metricsExporterType=PROM --set metricsPromExporterHost=0.0.0.0",
):
    assert "CROCKET_ADMIN" in exits(2, "openTo=", command)
    exits(1, "openTo=|plain_acl", f"{command} --check-config")
exits(2, "'10.0.0/8' is not an address", "namesrv --open-to 10.0.0/8")
exits(2, "any alone", "namesrv --open-to any,10.0.0.1")
exits(2, "--open-to is empty", "namesrv --open-to=")
Path("users.conf").write_text("brokerConfigPaths=broker.conf\nauthenticationEnabled=true\n")
exits(1, "openTo=", "container -c users.conf --check-config")  # its broker has no users

# Where a server listens.
for listens, options, variables in (
    ("127.0.0.1", "", {"CROCKET_OPEN_TO": "any"}),
    ("127.0.0.1", "", {"CROCKET_ADMIN": "admin:a-long-secret"}),
    ("127.0.0.1", "--listen auto", {}),
    ("0.0.0.0", "--listen auto", {"CROCKET_OPEN_TO": "any"}),
    ("0.0.0.0", "--listen auto", {"CROCKET_ADMIN": "admin:a-long-secret"}),
    ("0.0.0.0", "--open-to any", {}),
):
    says(f"^bindAddress={listens}$", f"server -p {options}", env=os.environ | variables)
    crocket(f"server --check-config {options}", env=os.environ | variables)

# Every port of every role.
METRICS = "--set metricsExporterType=PROM"
server = start(
    "server",
    f"server --data data {SMALL} --open-to {CLIENT} --http-port 8082 --enable-proxy --remoting-port 8083 --console-secret-file secret {METRICS}",
    **dict(trustedAddresses=TRUSTED, legacyServers=LEGACY, metricsAllowedAddresses=f"{PROMETHEUS}/32", grpcAdminServerEnable="true", grpcAdminServerPort=8084, filterServerNums=1),
    **dict(externalListenPort=9877, externalBrokerHost="gateway"),
)
says(f"open to +this machine, its peers and {CLIENT}, without a login", server.log)
is_closed_except_to(CLIENT, 9876, 9877, 10909, 10911, 10912, 5557, 8080, 8081, 8082, 8083, 8084)
says(f"refused a connection from {STRANGER}, which is not in openTo", server.log, 60)
exits(1, "add this machine to its setting openTo", f"topics -n {host.address}:9876")
assert all(is_served(source, 10911, 0.3) for source in (TRUSTED, LEGACY, PROMETHEUS))
host.run(CROCKET, *f"send orders -m own -n {host.address}:9876".split(), seconds=120)
said = host.run(CROCKET, *f"admin updateBrokerConfig -b {host.address}:10911 -k openTo -v any".split(), check=False, seconds=120)
assert said.returncode == 1, said
servers.stop()

variable = os.environ | {"CROCKET_OPEN_TO": CLIENT}
start("namesrv", "namesrv --data names", env=variable)
start("controller", f"controller --data controller {METRICS}", env=variable)
start("proxy", "proxy -n 127.0.0.1:9876", env=variable)
start("container", f"container -c container.conf -n {PEER}:9876", env=variable)
is_closed_except_to(CLIENT, 9876, 9878, 5557, 8080, 8081, 10811, 12909, 12911, 12912)
assert is_served(PEER, 12911, 0.3) and not is_served(PEER, 9876, 60)
servers.stop()

# A new machine of --peers has a port while it waits for the others.
start("machine", f"server --data machine {SMALL} --peers {host.address},{PEER},{address(3)}", env=variable)
is_closed_except_to(PEER, 9876)
servers.stop()

# Users open a server to every address, unless it has openTo too.
users = os.environ | {"CROCKET_ADMIN": "admin:a-long-secret"}
says("open to +every address, with a login", start("namesrv", "namesrv --data names", env=users).log)
assert is_served(STRANGER, 9876, 0.3)
servers.stop()
start("namesrv", f"namesrv --data names --open-to {CLIENT}", env=users)
is_closed_except_to(CLIENT, 9876)
