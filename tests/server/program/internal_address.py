"""Machines behind NAT call each other at their internal addresses, and at the advertised ones where only those work."""
# label: patient

import os
import shutil
import socket
import sys
from pathlib import Path

from harness.machines import HERE, Host, make_bridge, run, until
from harness.protocols import Refused, frames, now_ms
from harness.protocols.remoting import CLUSTER_INFO, PULL, SEND, Remoting
from harness.servers import CROCKET, START_S, crocket, says, servers, will_say
from harness.users import USERS, environment, secret_of

make_bridge()
hosts = one, two, three = [Host(number) for number in (1, 2, 3)]
os.environ["NAMESRV_ADDR"] = NAMES = f"{one.address}:9876"
SMALL = dict(mappedFileSizeCommitLog=1 << 20, maxHashSlotNum=1000, maxIndexNum=20000, slowMasterStepsAside=False)
CHANGE = "admin updateBrokerConfig -c DefaultCluster -k fileReservedTime -v 96"


def public(host):
    return f"203.0.113.{host.number}"


def translate():
    """This process is both the router and a client outside."""
    settings = Path("/proc/sys/net")
    (settings / "ipv4/ip_forward").write_text("1")
    for path in (*settings.glob("bridge/bridge-nf-call-iptables"), *settings.glob("ipv4/conf/*/send_redirects")):
        path.write_text("0")
    run(*"ip route add 203.0.113.0/24 dev br0".split())
    run("nft", "add table ip router")
    for hook, kind in dict(prerouting="nat", output="nat", postrouting="nat", forward="filter").items():
        run("nft", f"add chain ip router {hook} {{ type {kind} hook {hook} priority 0; }}")
    for host in hosts:
        host.run("ip", "route", "add", "default", "via", HERE)
        for hook in ("prerouting", "output"):
            run("nft", f"add rule ip router {hook} ip daddr {public(host)} dnat to {host.address}")
        run("nft", f"add rule ip router postrouting ip saddr {host.address} snat to {public(host)}")


def admit_only_clients():
    run("nft", "add rule ip router forward drop")


def start(host, command, **keys):
    command += f" --listen 0.0.0.0 --advertise {public(host)} --data data/{host.number}"
    return servers.spawn(host.number, command, inside=host.inside, **SMALL, **keys)


def start_pair(**keys):
    start(one, "server", brokerName="broker-a", brokerIP2=one.address, **keys).wait_until_ready()
    start(two, f"broker -n {NAMES}", brokerName="broker-a", brokerIP2=two.address, brokerRole="SLAVE", brokerId=1, **keys).wait_until_ready()


def on(host, command, **more):
    return host.run(CROCKET, *command.split(), seconds=START_S, **more).stdout


def console(host):
    return lambda: host.run("curl", "-s", "--noproxy", "*", "localhost:8080/api/topics", seconds=START_S).stdout


def await_in_sync(controller, count):
    command = f"admin getSyncStateSet -a {controller.address}:9878 -c DefaultCluster"
    until(lambda: on(one, command, check=False).count("\nInSync") == count, START_S, "all replicas are in sync")


def check_copying(options=""):
    on(two, f"create topic orders {options}")
    on(two, f"{CHANGE} {options}")
    copy = Path("data/2/config/topics.json")
    until(lambda: copy.exists() and "orders" in copy.read_text(), START_S, "the replica has the topic")


def check_forwarding():
    """A replica passes a send on, and the message has the client's address."""
    until(lambda: crocket("create topic orders", check=False).returncode == 0, START_S, "the topic is created")

    def is_stored():
        master = Remoting(NAMES).masters().get("broker-a", "")
        replica = next(f"{public(host)}:10911" for host in hosts if not master.startswith(public(host)))
        pull = dict(consumerGroup="TOOLS_CONSUMER", topic="orders", queueId=0, queueOffset=0, maxMsgNums=1, subscription="*", expressionType="TAG")
        try:
            frames.Connection(replica).ask(SEND, dict(a="shop", b="orders", c="TBW102", d=1, e=0, f=0, g=now_ms(), h=0, i="", j=0), b"hello")
            record = frames.Connection(replica).ask(PULL, dict(pull, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subVersion=0))[2]
        except (OSError, Refused):
            return False
        assert socket.inet_ntoa(record[48:52]) == HERE
        return True

    until(is_stored, START_S, "a replica forwards")


def one_server():
    start(one, "server").wait_until_ready()
    on(one, "create user shop --secret abcdefgh --topic orders -n 127.0.0.1:9876")
    says("own machine only", CHANGE)
    admit_only_clients()
    on(one, CHANGE)
    on(one, f"admin brokerStatus -b {public(one)}:10911")
    on(one, "create topic orders")
    on(one, "send orders -m hello")
    will_say('"orders"', console(one))


def another_broker_at_the_address():
    start(one, "server", brokerIP2=two.address).wait_until_ready()
    start(two, "server").wait_until_ready()
    on(one, "create topic orders")
    on(one, "send orders -m hello")
    assert "hello" in on(one, "consume orders --group billing --count 1")
    assert "orders" not in on(two, "admin topicList -n 127.0.0.1:9876")


def start_cluster():
    for server in [start(host, "server --peers " + ",".join(host.address for host in hosts)) for host in hosts]:
        server.wait_until_joined()
    await_in_sync(one, 9)


def closed_public_addresses():
    admit_only_clients()
    start_cluster()
    check_forwarding()
    on(two, CHANGE)
    will_say('"orders"', console(three))
    outside = frames.Connection(NAMES)
    outside.language = "CPP"
    assert two.address not in str(outside.ask(CLUSTER_INFO, {})), "clients learn no internal address"
    assert '"grpc-port"' not in on(two, "doctor --json", check=False)
    for host in hosts:
        host.close(9878, to=[HERE])

    def doctor_outside():
        return crocket(f"doctor --json -n {public(one)}:9876", check=False).stdout

    until(lambda: '"controllers-unchecked"' in doctor_outside(), START_S, "private controllers are only a note")


def closed_internal_ports():
    for host in hosts:
        host.close(10911, 10912, 10921, 10922, 10931, 10932, to=[other.address for other in hosts])
    start_cluster()
    check_forwarding()
    on(two, "send orders -m hello")


def separate_roles():
    admit_only_clients()
    servers.start("names", "namesrv --listen 0.0.0.0 --data data/names", inside=one.inside)
    servers.start("controller", f"controller --listen {three.address} --data data/controller", inside=three.inside)
    keys = dict(brokerName="broker-a", enableControllerMode=True, controllerAddr=f"{three.address}:9878")
    for host in (one, two):
        start(host, f"broker -n {NAMES}", brokerIP2=host.address, **keys).wait_until_ready()
    await_in_sync(three, 2)
    check_forwarding()
    servers[1].crash()
    will_say(f"{two.address}:10911", lambda: three.run("ss", "-tn", "state", "established").stdout)


def only_public_addresses_trusted():
    start_pair(trustedAddresses=f"{public(one)},{public(two)}")
    check_copying()
    admit_only_clients()
    will_say("SEND_OK", lambda: on(two, "send orders -m hello", check=False))


def certificates_for_public_addresses():
    crocket(f"cert server --dir certs --name all {public(one)} {public(two)}")
    settings = Path("certs/all.properties")
    settings.write_text(settings.read_text().replace("#tls", "tls") + "tls.client.checkHost=true\n")
    names = f"-n {public(one)}:9876"
    keys = {"brokerName": "broker-a", "tls.config.file": settings, "trustedAddresses": "198.51.100.0/24"}
    start(one, f"server {names}", brokerIP2=one.address, **keys).wait_until_ready()
    start(two, f"broker {names}", brokerIP2=two.address, brokerRole="SLAVE", brokerId=1, haMasterAddress=f"{public(one)}:10912", **keys).wait_until_ready()
    check_copying(f"{names} --tls-config {settings}")


def user_bound_to_a_public_address():
    start_pair(**USERS)
    for command in ("create topic orders", f"create user shop --secret {secret_of('shop')} --topic orders --from {public(two)}"):
        on(one, command, env=environment("admin", NAMES))
    on(two, "send orders -m hello", env=environment("shop", NAMES))
    assert "no permission" in two.run(CROCKET, *CHANGE.split(), env=environment("shop", NAMES), check=False).stderr
    assert "signature" in two.run(CROCKET, *CHANGE.split(), env=environment("admin", NAMES) | dict(ROCKETMQ_SECRET_KEY="wrong"), check=False).stderr


translate()
for case in (
    one_server,
    another_broker_at_the_address,
    only_public_addresses_trusted,
    certificates_for_public_addresses,
    user_bound_to_a_public_address,
    separate_roles,
    closed_public_addresses,
    closed_internal_ports,
):
    if case.__name__ in sys.argv or len(sys.argv) == 1:
        print(case.__name__, flush=True)
        case()
        servers.stop()
        shutil.rmtree("data")
        run("nft", "flush chain ip router forward")
        for host in hosts:
            host.reopen()
