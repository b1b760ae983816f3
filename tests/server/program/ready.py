"""Which machines are ready, with users and without access keys: while they start, with a new disk, cut off, and as the last one."""
# label: patient

import json
import os
import shutil

from harness.machines import Host, make_bridge, run, until
from harness.servers import CROCKET, crocket, page, servers, will_say

PORTS = (8080, 8081, 8082)  # console, gRPC, HTTP
USERS = dict(
    authenticationEnabled="true",
    initAuthenticationUser='{"username":"admin","password":"a-long-secret"}',
    innerClientAuthenticationCredentials='{"accessKey":"inner","secretKey":"another-secret"}',
)
ADMIN = os.environ | dict(ROCKETMQ_ACCESS_KEY="admin", ROCKETMQ_SECRET_KEY="a-long-secret")


def start(host):
    command = f"server --peers {names.replace(';', ',')} --data {host.number} --http-port 8082"
    servers.spawn(host.number, command, inside=host.inside, mappedFileSizeCommitLog=1048576, **USERS).wait_until_ready()


def asked(host):
    return f"health --ready -n {host.address}:9876"


def is_ready(host):
    return crocket(asked(host), check=False).returncode == 0


def fetch(url):
    """The ports of a broker are closed while it opens its store."""
    return run("curl", "-s", "--noproxy", "*", "-m", "10", "-w", "\n# status %{http_code}", url, check=False).stdout


def ports_say(host, status):
    for port in PORTS:
        will_say(f"# status {status}", lambda url=f"http://{host.address}:{port}/ready": fetch(url))


def all_are_healthy():
    for host in hosts:
        will_say("^ready .*: it is healthy", asked(host))


crocket("--version")
make_bridge()
hosts = first, second, third = [Host(number) for number in (1, 2, 3)]
names = ";".join(f"{host.address}:9876" for host in hosts)

start(first)
will_say("^ready .*no other machine is healthier", asked(first))
start(second)
start(third)
all_are_healthy()
ports_say(first, 200)
assert second.address in second.run(CROCKET, "health", "--ready", "-n", names).stdout
assert third.address in third.run(CROCKET, "health", "--ready").stdout
assert "none of the name servers" in crocket(f"health --ready -n {names}", check=False).stderr

# With a new disk it is not ready while it cannot copy the logs, and in sync as soon as it is ready.
servers[2].crash()
shutil.rmtree("2")
for host in first, third:
    host.close(10912, 10922, 10932, to=[second.address], answer="reject with tcp reset")
start(second)
will_say("is not ready: it is catching up, and another machine is healthier", asked(second))
ports_say(second, 503)
for host in first, third:
    host.reopen()
until(lambda: is_ready(second), 90, "the machine with a new disk is ready")
replicas = crocket(f"admin getSyncStateSet -a {first.address}:9878 -c DefaultCluster -n {names}", env=ADMIN).stdout.splitlines()
assert sum(line.startswith("InSync") and f"'{second.address}:" in line and "alive=true" in line for line in replicas) == 3, replicas
all_are_healthy()

crocket(f"admin switchMaster -m {first.address} -w 0 -n {names}", env=ADMIN)
moved = crocket(f"admin switchMaster -m {first.address} -w 0 -n {names} --json", env=ADMIN).stdout
assert json.loads(moved)["moved"] == 0, moved

first.refuse_all(second.address, third.address)
will_say("is not ready: it is cut off .*do not respond may be healthier", asked(first))
ports_say(first, 503)
will_say("# status 200", page(f"http://{first.address}:8082/health"))

servers[2].crash()
servers[3].crash()
first.reopen()
will_say("^ready .*: it is cut off .*no other machine is healthier", asked(first))
ports_say(first, 200)
