"""doctor says who can connect, and notes openTo=any without users. Metrics need a login also if the store has run without users."""

import http.client

from harness.machines import Host, make_bridge
from harness.servers import crocket, exits, servers
from harness.users import USERS, environment

make_bridge()
host = Host(1)
NAMES = f"{host.address}:9876"
DOCTOR = f"doctor -n {NAMES}"
ANY = f"^note +anybody who reaches {host.address}:"


def start(options, **keys):
    servers.stop()
    servers.start("one", f"server --data one --listen 0.0.0.0 --advertise {host.address} {options}", inside=host.inside, mappedFileSizeCommitLog=1 << 20, **keys)


def metrics_status():
    connection = http.client.HTTPConnection(host.address, 5557, timeout=60)
    connection.request("GET", "/metrics")
    return connection.getresponse().status


servers.start("one", "server --data one", mappedFileSizeCommitLog=1 << 20)
exits(0, "^Who can connect: only the servers' own machine.$", "doctor", 60)

start("--open-to 198.51.100.0/24")
assert "anybody" not in exits(0, "^Who can connect: the servers' machines and 198.51.100.0/24, without a login.$", DOCTOR, 60)

start("--open-to 0.0.0.0/0")
exits(0, ANY + "10911", DOCTOR, 60)

start("--open-to any", metricsExporterType="PROM")
assert "Who can connect: every address, without a login." in exits(0, ANY + "10911", DOCTOR, 60)
assert '"open-to-any"' in crocket(f"{DOCTOR} --json", check=False).stdout
assert metrics_status() == 200

start("--open-to any", metricsExporterType="PROM", **USERS)
assert "anybody" not in exits(0, "^Who can connect: every address, with a login.$", DOCTOR, 60, env=environment("admin", NAMES))
assert metrics_status() == 401

servers.stop()
servers.start("names", "namesrv --data names --listen 0.0.0.0 --open-to any", inside=host.inside)
servers.start("one", f"broker --data two --listen {host.address} -n {NAMES}", inside=host.inside, mappedFileSizeCommitLog=1 << 20)
exits(0, ANY + "9876", DOCTOR, 60)
