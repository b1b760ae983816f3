"""A burst of libcrocket that takes the link far longer than sendMsgTimeout fails no send, and a dead link still fails them in time."""
# test slow_links, patient: near
# test slow_links_far, patient: far
# test slow_links_proxy, patient: proxy
# test slow_links_forwarded, patient: forwarded
# test slow_links_reports, patient: reports
# test slow_links_unplugged, patient: unplugged
# test slow_links_hanging, patient: hanging

import base64
import json
import os
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path

from harness.brokers import await_count, start_broker
from harness.far_line import FarLine
from harness.machines import HERE, address, run, suspend, until
from harness.protocols.frames import ANY_CODE, Connection
from harness.protocols.remoting import SEND, Remoting
from harness.servers import CROCKET, START_S, crocket, servers
from server.program.support import shard_machines as machines

BUILT = Path(CROCKET).parent
PLAIN = dict(authenticationEnabled="false", authorizationEnabled="false", mappedFileSizeCommitLog=16 << 20, openTo="198.51.100.0/24")


def limit_uplink(rate):
    """All brokers share it, as behind the router of an office."""
    run("tc", *f"qdisc replace dev br0 root tbf rate {rate} burst 16kb latency 100ms".split())


def start_burst(topic, count, size, keys=0):
    names = "127.0.0.1:8080" if "proxy" in servers else os.environ["NAMESRV_ADDR"]
    command = [BUILT / "tests/cluster_burst", *map(str, (topic, count, size, keys))]
    return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=os.environ | dict(NAMESRV_ADDR=names))


def check_burst(topic, rate, count, size, keys=0):
    crocket(f"create topic {topic}")
    limit_uplink(rate)
    began = time.monotonic()
    burst = start_burst(topic, count, size, keys)
    statistics, said = burst.communicate(timeout=START_S)
    run("tc", "qdisc", "del", "dev", "br0", "root")
    print(f"{topic}: {time.monotonic() - began:.1f} s, {json.loads(statistics)['producers']}")
    assert burst.returncode == 0, said[-2000:]

    numbers = [number_of(message) for message in sorted(messages_of(topic), key=lambda message: message["queueOffset"])]
    assert set(numbers) == set(range(count))
    assert len(numbers) <= count * 1.5 + 2, "the link has carried most messages twice"
    for key in range(keys):
        of_key = [number for number in dict.fromkeys(numbers) if number % keys == key]
        assert of_key == sorted(of_key)


def messages_of(topic):
    return [json.loads(line) for line in crocket(f"tail {topic} --from-beginning --end --json").stdout.splitlines()]


def number_of(message):
    return int(base64.b64decode(message["bodyBase64"])[:9])


def check_forwarding(count):
    """A drained broker beside the client passes the messages on. It keeps only those that come while it connects."""
    crocket("create topic moved")
    start_broker("drained", "drained", host=HERE, brokerClusterName="Near", openTo=PLAIN["openTo"])
    crocket(f"admin updateTopic -b {HERE}:10911 -t moved -r 1 -w 1 -p 4")
    until(lambda: len(Remoting(os.environ["NAMESRV_ADDR"]).brokers("moved")) == 4, START_S, "the topic has its route")
    limit_uplink("4mbit")
    client = Connection(f"{HERE}:10911", START_S)
    fields = dict(a="burst", b="moved", c="TBW102", d=1, e=0, f=0, g=0, h=0, j=0)
    client.socket.sendall(b"".join(client.frame(SEND, fields, b"%09d" % number * 1000) for number in range(count)))
    for _ in range(count):
        client.response()
    brokers = [message["brokerName"] for message in messages_of("moved")]
    assert len(brokers) == count and brokers.count("drained") < count / 2, Counter(brokers)


def codes_through_proxy(fields, language, version, flag):
    """Sends what keeps the link busy for 3 s. Returns the codes of the reports, after checking that each send has one success."""
    client = Connection("127.0.0.1:8080", START_S, version)
    client.language, client.flag = language, flag
    client.socket.sendall(b"".join(client.frame(SEND, fields, bytes(15000)) for _ in range(100)))
    waiting, reports = set(range(1, 101)), set()
    while waiting:
        head, _ = client.receive()
        if head["opaque"] in waiting:
            assert head["code"] == 0 and "msgId" in head["extFields"], head
            waiting.remove(head["opaque"])
        else:
            reports.add(head["code"])
    return reports


def check_reports():
    """Only a client that asks for reports of progress gets them, and none looks like a success."""
    short_timeout_of_0_6_0, wants_reports, report = 1 << 11, 1 << 12, 7731
    crocket("create topic reported")
    fields = dict(a="burst", b="reported", c="TBW102", d=1, e=0, f=0, g=0, h=0, j=0, n="broker-a")
    client = Connection("127.0.0.1:8080", START_S)
    until(lambda: client.ask(SEND, fields, b"first", good=ANY_CODE)[0] == 0, START_S, "the proxy knows the broker")
    limit_uplink("4mbit")
    assert codes_through_proxy(fields, "CPP", 479, wants_reports) == {report}
    assert codes_through_proxy(fields, "CPP", 479, short_timeout_of_0_6_0) == set()
    assert codes_through_proxy(fields, "JAVA", 501, wants_reports) == set()


def check_lost_machine(fault):
    """The other brokers take the messages, although these are older than sendMsgTimeout by then."""
    for number, host in machines.hosts.items():  # without replicas, since a lost replica would hold up the others
        command = f"{'server' if number == 1 else 'broker'} -n {address(1)}:9876 --data data{number} --listen {host.address} --advertise {host.address}"
        servers.start(number, command, inside=host.inside, brokerName=f"broker-{number}", **PLAIN)
    os.environ["NAMESRV_ADDR"] = f"{address(1)}:9876"
    await_count(3, "^DefaultCluster ", "admin clusterList")
    crocket("create topic plain")
    await_count(3, '"writeQueueNums"', "admin topicRoute -t plain")
    limit_uplink("8mbit")
    burst = start_burst("plain", 1200, 10000)
    time.sleep(4)
    fault()
    _, said = burst.communicate(timeout=START_S)
    assert burst.returncode == 0, said[-2000:]


def check_cut_link():
    crocket("create topic cut")
    limit_uplink("2mbit")
    burst = start_burst("cut", 5000, 10000)
    time.sleep(4)
    for host in machines.hosts.values():
        host.unplug()
    _, said = burst.communicate(timeout=30)  # the link would take 200 s
    assert burst.returncode == 1, said


def start_cluster():
    machines.start_all(machines.FIRST, **PLAIN)
    machines.await_in_sync(machines.FIRST)


machines.begin(3)
if sys.argv[1] == "unplugged":
    check_lost_machine(machines.hosts[3].unplug)
elif sys.argv[1] == "hanging":
    check_lost_machine(lambda: suspend(servers[3]))
elif sys.argv[1] == "proxy":
    start_cluster()
    servers.start("proxy", f"proxy -n {machines.list_of(machines.FIRST, ';')}")
    check_burst("plain", "20mbit", 4000, 10000)
    check_burst("large", "4mbit", 2, 2 << 20)
    check_burst("keys", "2mbit", 2000, 1000, keys=3)
elif sys.argv[1] == "reports":
    start_cluster()
    servers.start("proxy", f"proxy -n {machines.list_of(machines.FIRST, ';')}")
    check_reports()
elif sys.argv[1] == "forwarded":
    start_cluster()
    check_forwarding(1000)
else:
    if sys.argv[1] == "far":
        FarLine(str(BUILT), list(machines.hosts.values()), one_way_ms=50)
    start_cluster()
    check_burst("small", "2mbit", 8000, 100)
    check_burst("keys", "2mbit", 2000, 1000, keys=100)
    check_burst("large", "4mbit", 2, 2 << 20)
    check_burst("bulk", "50mbit", 4000, 10000)
    check_cut_link()
