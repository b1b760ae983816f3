"""Deleting a topic succeeds with a warning while a name server of --peers is away, in whichever way. That one loses the route later."""
# label: patient

import os

from harness.machines import Host, make_bridge, until
from harness.protocols.remoting import Remoting
from harness.servers import START_S, crocket, output, servers

WAYS = {"refused": "reject with tcp reset", "dropped": "drop"}


def has_route(topic):
    return bool(Remoting(f"{away.address}:9876").brokers(topic))


make_bridge()
*_, away = hosts = [Host(number) for number in (1, 2, 3)]
os.environ["NAMESRV_ADDR"] = names = ";".join(f"{host.address}:9876" for host in hosts)
for host in hosts:
    servers.spawn(host.number, f"server --peers {names.replace(';', ',')} --data {host.number}", inside=host.inside, mappedFileSizeCommitLog=1 << 20)
until(lambda: output(f"admin getSyncStateSet -a {away.address}:9878 -c DefaultCluster").count("\nInSync") == 9, START_S, "the cluster starts")
crocket("health --wait")
for topic in ("kept", *WAYS):
    crocket(f"create topic {topic}")
    until(lambda topic=topic: has_route(topic), START_S, "the name server has the route")

for topic, answer in WAYS.items():
    away.close(9876, answer=answer)
    assert f"when they are back: {away.address}:9876" in crocket(f"delete topic {topic}").stderr
    away.reopen()
until(lambda: not any(map(has_route, WAYS)), START_S, "the name server loses the routes")
until(lambda: len(Remoting(f"{away.address}:9876").brokers("kept")) == 3, START_S, "it keeps those of other topics")
