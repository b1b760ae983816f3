"""A machine loses its links to the other two, and clients still reach all. Its master steps down, and clients leave its name server."""
# label: patient

import json

from harness.machines import Host, make_bridge, until
from harness.protocols import Refused, frames, now_ms
from harness.protocols.remoting import COMMIT, COMMITTED, LOCK, POP, PULL, ROUTE, Remoting
from harness.servers import crocket, servers

REGISTER, SEND = 103, 310
ERROR, BUSY, INVALID_REQUEST = 1, 2, 2005


def succeeds(call, *arguments):
    try:
        call(*arguments)
    except (OSError, Refused):
        return False
    return True


def lock(host, client, good=(0,)):
    body = dict(clientId=client, consumerGroup="billing", mqSet=[dict(topic="orders", brokerName="broker-a", queueId=0)])
    frames.Connection(f"{host}:10911").ask(LOCK, {}, json.dumps(body).encode(), good=good)


def ordered_pop_is_refused(host):
    how = dict(consumerGroup="audit", topic="orders", queueId=0, maxMsgNums=1, invisibleTime=9000, pollTime=0, bornTime=now_ms(), initMode=0)
    frames.Connection(f"{host}:10911").ask(POP, dict(how, order="true"), good=(BUSY,))


def send_with_wait_false(host):
    """Spring's starter up to 2.2.1 sets that property on every message."""
    fields = dict(a="shop", b="orders", c="TBW102", d=1, e=0, f=0, g=now_ms(), h=0, i="WAIT\x01false\x02", j=0)
    frames.Connection(f"{host}:10911", 30).ask(SEND, fields, b"not awaited", good=(ERROR,))


def pull(host):
    queue = dict(consumerGroup="TOOLS_CONSUMER", topic="orders", queueId=0, queueOffset=0, maxMsgNums=32, subscription="*", expressionType="TAG")
    _, _, body = frames.Connection(f"{host}:10911").ask(PULL, dict(queue, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subVersion=0))
    assert {record["body"] for record in frames.records(body)} == {"old"}


def offset_request(address, code, **more):
    return frames.Connection(address, 30).ask(code, dict(consumerGroup="billing", topic="orders", queueId=0, **more))[1]


def register(name, good):
    fields = dict(brokerName=name, brokerAddr="127.0.0.1:1", clusterName="Other", brokerId=9, clusterId=42)
    frames.Connection(f"{hosts[0].address}:9876").ask(REGISTER, fields, good=good)


def all_are_in_sync():
    return crocket(f"admin getSyncStateSet -a {hosts[0].address}:9878 -b broker-a", check=False).stdout.count("\nInSync") == 3


def route_between(action, one, others):
    for other in others:
        one.run("ip", "route", action, "blackhole", other.address)
        other.run("ip", "route", action, "blackhole", one.address)


def tail(*machines):
    done = crocket(f"tail orders --from-beginning --end --raw -n {names(*machines)}", check=False)
    return done.returncode, set(done.stdout.split())


def names(*machines):
    return ";".join(f"{host.address}:9876" for host in machines)


crocket("--version")
make_bridge()
hosts = [Host(number) for number in (1, 2, 3)]
for host in hosts:
    options = f"server --peers {names(*hosts).replace(';', ',')} --data {host.number} --set mappedFileSizeCommitLog=1048576"
    servers.spawn(host.number, options, inside=host.inside)
until(all_are_in_sync, 90, "the cluster starts")
crocket(f"health --wait -n {names(*hosts)}", seconds=90)
master = Remoting(names(*hosts)).masters()["broker-a"]
[alone] = [host for host in hosts if master.startswith(f"{host.address}:")]
others = [host for host in hosts if host is not alone]
crocket(f"admin updateTopic -b {master} -t orders -r 1 -w 1 -n {names(*hosts)}")
crocket(f"admin updateSubGroup -b {master} -g billing -n {names(*hosts)}")
until(lambda: succeeds(Remoting(names(alone)).send, "orders", "old"), 30, "the master takes a message")
until(all_are_in_sync, 60, "all replicas are in sync")

route_between("add", alone, others)
send_with_wait_false(alone.address)
until(lambda: succeeds(Remoting(names(*others)).send, "orders", "new"), 60, "another master takes a message")
until(lambda: not succeeds(lock, alone.address, "first"), 60, "the lease ends")
ordered_pop_is_refused(alone.address)
until(lambda: succeeds(lock, others[0].address, "second"), 60, "the new master grants a lock")
assert not succeeds(lock, alone.address, "first")
until(lambda: "not master of broker-a any more: neither" in servers[alone.number].log(), 60, "the master steps down")
until(lambda: "broker-a" not in Remoting(names(alone)).masters(), 60, "its name server has no master")
until(lambda: succeeds(pull, alone.address), 60, "it is readable as a replica")
until(lambda: tail(alone)[0] == 1, 60, "tail says that the end may be stale")
lock(alone.address, "first", good=(BUSY,))
until(lambda: succeeds(lambda: offset_request(master, COMMIT, commitOffset=1)), 60, "it takes commits")
assert tail(alone, *others) == (0, {"old", "new"})
crocket(f"send orders -m new -n {names(alone, *others)}")

go = frames.Connection(names(alone), 30)
go.language = "GO"
assert not succeeds(go.ask, ROUTE, dict(topic="orders")), "Go would believe a route without masters"
java = frames.Connection(names(alone), 30)
java.ask(ROUTE, dict(topic="orders"))
assert java.socket.recv(1) == b"", "the connection of a Java client ends, so that it takes the next name server"

route_between("del", alone, others)
until(all_are_in_sync, 90, "the machine joins again")
until(lambda: tail(alone) == (0, {"old", "new"}), 60, "its name server knows the master again")
until(lambda: offset_request(f"{others[0].address}:10911", COMMITTED)["offset"] == "1", 60, "the new master has the commit")
assert "cut off in a failover" not in crocket(f"admin listDiscards -n {names(*others)}").stdout, "its producer has got an error"

# Another cluster may share the name server, but not the names of its replica groups.
register("broker-a", good=(INVALID_REQUEST,))
register("other-a", good=(0,))
