"""A replica with a new disk cannot copy its master's tables yet. It says so, and not that a user, topic or offset does not exist."""

import base64
import hmac
import os
import shutil
from contextlib import closing

from harness.machines import Host, make_bridge, until
from harness.protocols import frames, now_ms
from harness.protocols.remoting import COMMITTED, PULL, SEND
from harness.servers import START_S, crocket, output, servers
from harness.users import USERS, environment, secret_of

NOT_AVAILABLE, NO_PERMISSION = 14, 16
BROKER_PORTS = 10911, 10921, 10931
QUEUE = dict(consumerGroup="billing", topic="orders", queueId=0)
REQUESTS = {
    SEND: dict(a="shop", b="orders", c="TBW102", d=1, e=0, f=0, g=now_ms(), h=0, j=0),
    PULL: dict(QUEUE, queueOffset=0, maxMsgNums=1, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subVersion=0, subscription="*"),
    COMMITTED: QUEUE,
}


def start(host):
    peers = ",".join(f"{one.address}:9876" for one in hosts)
    servers.spawn(host.number, f"server --peers {peers} --data {host.number}", inside=host.inside, mappedFileSizeCommitLog=1 << 20, **USERS)


def ask(user, request):
    """Returns the code and the fields of the new replica's response; no code while its port is closed."""
    fields, body = dict(REQUESTS[request], AccessKey=user), b"lamp" * (request == SEND)
    text = "".join(frames.field_text(fields[name]) for name in sorted(fields)).encode() + body
    fields["Signature"] = base64.b64encode(hmac.digest(secret_of(user).encode(), text, "sha1")).decode()
    try:
        with closing(frames.Connection(f"{new.address}:10911", 30)) as connection:
            return connection.ask(request, fields, body, good=frames.ANY_CODE)[:2]
    except OSError:
        return None, {}


def all_are_in_sync():
    return output(f"admin getSyncStateSet -a {hosts[0].address}:9878 -c DefaultCluster").count("\nInSync") == 9


make_bridge()
*others, new = hosts = [Host(number) for number in (1, 2, 3)]
os.environ.update(environment("admin", ";".join(f"{host.address}:9876" for host in others)))
for host in hosts:
    start(host)
until(all_are_in_sync, START_S, "the cluster starts")
for command in "health --wait", "create topic orders", "create group billing", "reset group billing --topic orders --to end":
    crocket(command)
crocket(f"admin createUser -c DefaultCluster -u shop -p {secret_of('shop')}")
crocket("admin createAcl -c DefaultCluster -s User:shop -r Topic:*,Group:* -a Pub,Sub -d Allow")

servers[new.number].crash()
shutil.rmtree(str(new.number))
for host in others:
    host.close(*BROKER_PORTS, *(port + 1 for port in BROKER_PORTS), to=[new.address], answer="reject with tcp reset")
start(new)
until(lambda: ask("shop", SEND)[0] is not None, START_S, "the new replica opens its port")
assert ask("shop", SEND)[0] == NOT_AVAILABLE
assert ask("admin", PULL)[0] == NOT_AVAILABLE, "the configuration has this user, but not the topic"
until(lambda: ask("admin", COMMITTED)[0] == NOT_AVAILABLE, 60, "it stops forwarding, and does not say that there is no offset")

for host in others:
    host.reopen()
until(lambda: ask("shop", SEND)[0] == 0, START_S, "it forwards the send")
until(lambda: ask("shop", PULL)[0] != NOT_AVAILABLE, START_S, "it serves pulls")
assert ask("nobody", SEND)[0] == NO_PERMISSION
until(all_are_in_sync, START_S, "it is in sync")
for host in others:
    servers[host.number].crash()
until(lambda: ask("shop", COMMITTED) == (0, {"offset": "0"}), START_S, "it has the offset when its master is gone")
