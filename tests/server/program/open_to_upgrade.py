"""rollingRestart stops no server of 0.6.0 while one of them lacks openTo, or a name in its certificate."""
# label: patient

import os
import re
import subprocess
from pathlib import Path

from harness.machines import Host, make_bridge, until
from harness.servers import CROCKET, START_S, crocket, exits, output, release, servers
from harness.users import USERS, environment

OLDER = release("CROCKET_OLDER")
make_bridge()
hosts = [Host(number) for number in (1, 2, 3)]
os.environ["CROCKET_OPEN_TO"] = ""
os.environ["NAMESRV_ADDR"] = names = ";".join(f"{host.address}:9876" for host in hosts)
PEERS = f"--peers {names.replace(';', ',')}"
# Each machine has a file, a script that checks it with this release, and a data directory, all named after its address.
CHECK = "sh check-{}"


def start(host, program, folder, **keys):
    command = f"server {PEERS} -c {host.address}.conf --data {folder}{host.number}"
    servers.spawn(host.number, command, program=program, inside=host.inside, slowMasterStepsAside=False, **keys)


def start_older(folder, **keys):
    servers.stop()
    for host in hosts:
        Path(f"{host.address}.conf").write_text("mappedFileSizeCommitLog=1048576\n")
        if folder == "open" and host.number == 1:
            add_open_to(host)  # 0.6.0 skips the line, and does not report that
        start(host, OLDER, folder, **keys)
    until(lambda: output(f"admin getSyncStateSet -a {hosts[0].address}:9878 -c DefaultCluster").count("\nInSync") == 9, START_S, "the cluster starts")
    crocket("health --wait")


def add_open_to(host):
    with open(f"{host.address}.conf", "a") as file:
        file.write("openTo=198.51.100.0/24\n")


def is_stopped(pattern, *options):
    done = crocket("admin rollingRestart -w 0 --restart", "touch restarted; false", *options, check=False, seconds=120)
    said = done.stdout + done.stderr
    assert done.returncode == 1 and "no server was stopped" in said and re.search(pattern, said), said
    assert "master" not in said and not Path("restarted").exists(), said
    return said


def upgrade(folder, *options, **keys):
    with subprocess.Popen([CROCKET, "admin", "rollingRestart", "-w", "0", *options], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as tool:
        for line in tool.stdout:
            if asked := re.match(r"\S+\.(\d): restart its server now", line):
                assert servers[int(asked[1])].end() == 0
                start(hosts[int(asked[1]) - 1], CROCKET, folder, **keys)
    assert tool.returncode == 0, line


def without_users():
    start_older("open")
    exits(0, "runs an older release without users", "doctor", 60)
    assert is_stopped("has no users.*openTo").count("STOPS") == 3
    for host in hosts:
        Path(f"check-{host.address}").write_text(f"{' '.join(host.inside)} {CROCKET} server {PEERS} -c {host.address}.conf --data checked --check-config")
    add_open_to(hosts[1])
    is_stopped(f"STOPS +the command for {hosts[2].address} failed", "--check", CHECK)
    add_open_to(hosts[2])
    upgrade("open", "--check", CHECK)
    exits(0, "^Nothing found.*\nWho can connect: the servers' machines and 198.51.100.0/24", "doctor", 60)


def with_users():
    def issue(*named):
        crocket(f"cert server --dir certs --name all {' '.join(host.address for host in named)}")

    issue(*hosts[:2])
    settings = Path("certs/all.properties")
    settings.write_text(settings.read_text().replace("#tls.client.authServer", "tls.client.authServer"))
    keys = {**USERS, "tls.config.file": settings}
    os.environ.update(environment("admin", names))
    start_older("secure", **keys)
    said = is_stopped(f"broker {hosts[2].address}:10911: the certificate .* does not name {hosts[2].address}")
    assert all(hosts[2].address in line and "certificate" in line for line in said.splitlines() if "STOPS" in line), said
    assert "name server" in said and "controller" in said, said
    issue(*hosts)
    until(lambda: all("from clients use the new certificate" in server.log() for server in servers.values()), START_S, "the servers take it")
    upgrade("secure", **keys)


without_users()
with_users()
