"""Files with keys that no longer exist still open, unless such a key asks for a protection."""

import json
from pathlib import Path

from harness.peers import name_servers, start_machine
from harness.servers import START_S, exits, servers

HARMLESS = "adminGrpcPort=18400\nproxyAdminEnabled=true\nproxyAdminRequireAuth=false\n"
ADVICE = "proxyAdminRequireAuth no longer exists.*grpcAdminServerAuthEnable"
SERVER = "server --data data --listen 127.0.0.1"
SAVED = Path("data/config/broker.properties")

SAVED.parent.mkdir(parents=True)
SAVED.write_text(HARMLESS)
server = servers.start("saved", SERVER, mappedFileSizeCommitLog=1 << 20)
assert "the line is ignored" in server.log() and "adminGrpcPort" in server.log(), server.log()
assert server.end() == 0
Path("harmless.conf").write_text(HARMLESS)
assert servers.start("file", f"{SERVER} -c harmless.conf", mappedFileSizeCommitLog=1 << 20).end() == 0

for value in "true", "yes":
    Path("guarded.conf").write_text(f"proxyAdminRequireAuth={value}\n")
    exits(1, ADVICE, f"{SERVER} -c guarded.conf --check-config")
Path("proxy.json").write_text(json.dumps(dict(proxyAdminRequireAuth=True)))
exits(1, ADVICE, "proxy -n 127.0.0.1:9876 -pc proxy.json --check-config")
SAVED.write_text("proxyAdminRequireAuth=true\n")
exits(1, ADVICE, f"{SERVER} --check-config")

OF_MACHINE = Path("data1/broker-b/config/broker.properties")
OF_MACHINE.parent.mkdir(parents=True)
OF_MACHINE.write_text("proxyAdminRequireAuth=true\n")
exits(1, ADVICE, f"server --peers {','.join(name_servers())} --namesrv-port 9871 --data data1 --check-config")
machines = [start_machine(number) for number in (1, 2, 3)]
assert machines[0].wait(START_S) == 1 and "proxyAdminRequireAuth no longer exists" in machines[0].log(), machines[0].log()
