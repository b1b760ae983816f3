"""A replica behind a link of 2 Mbit/s joins, although a page of the offsets takes longer than the timeout of a request."""
# label: patient

import json

from harness.machines import Host, make_bridge, until
from harness.protocols import frames
from harness.protocols.remoting import COMMIT, Remoting
from harness.servers import START_S, crocket, servers

CREATE_TOPIC, CREATE_GROUP, ALL_OFFSETS = 17, 200, 43
TOPICS = [f"topic-{number:0114}" for number in range(64)]
GROUPS = [f"group-{number:0114}" for number in range(64)]


def start(host):
    options = f"server --peers {NAMES.replace(';', ',')} --data {host.number}"
    servers.spawn(host.number, options, inside=host.inside, mappedFileSizeCommitLog=1 << 20, slowMasterStepsAside=False)


def all_are_in_sync():
    text = crocket(f"admin getSyncStateSet -a {hosts[0].address}:9878 -b broker-a", check=False).stdout
    return text.count("\nInSync") == 3 and "alive=false" not in text


def pairs_at(address):
    table = frames.loads(frames.Connection(address, START_S).ask(ALL_OFFSETS, {})[2])["offsetTable"]
    return sum(name.startswith("topic-") for name in table)


crocket("--version")
make_bridge()
hosts = [Host(number) for number in (1, 2, 3)]
NAMES = ";".join(f"{host.address}:9876" for host in hosts)
for host in hosts:
    start(host)
until(all_are_in_sync, 90, "the cluster starts")
crocket(f"health --wait -n {NAMES}", seconds=90)
address = Remoting(NAMES).masters()["broker-a"]
slow = next(host for host in reversed(hosts) if not address.startswith(f"{host.address}:"))
servers[slow.number].end()

master = frames.Connection(address, START_S)
until(lambda: crocket(f"admin updateTopic -b {address} -t first -n {NAMES}", check=False).returncode == 0, 90, "two replicas take changes")
for topic in TOPICS:
    master.ask(CREATE_TOPIC, dict(topic=topic, defaultTopic="TBW102", readQueueNums=1, writeQueueNums=1, perm=6, topicFilterType="SINGLE_TAG", order=False))
for group in GROUPS:
    master.ask(CREATE_GROUP, {}, json.dumps(dict(groupName=group)).encode())
    for topic in TOPICS:
        master.ask(COMMIT, dict(consumerGroup=group, topic=topic, queueId=0, commitOffset=0))

slow.limit_speed("2mbit")
start(slow)
until(all_are_in_sync, 120, "the replica joins")
slow.limit_speed(None)
assert pairs_at(f"{slow.address}:{address.split(':')[1]}") == len(TOPICS) * len(GROUPS)
