"""The requests between 30 brokers for a new topic grow with their number, not with its square, and end when they have it."""

import re
import time
from collections import Counter
from urllib.request import urlopen

from harness.machines import until
from harness.servers import NAMES, crocket, servers

PORTS = range(11000, 11300, 10)
OF_THE_TOOL = {"get_topic_config", "update_and_create_topic"}


def served():
    counts = Counter()
    for port in PORTS:
        with urlopen(f"http://127.0.0.1:{port + 4}/metrics", timeout=60) as response:
            text = response.read().decode()
        for name, count in re.findall(r'^rocketmq_rpc_latency_milliseconds_count\{.*request_code="(\w+)".*\} (\d+)', text, re.M):
            counts[name] += int(count)
    return counts


servers.start("names", "namesrv --data names")
for port in PORTS:
    options = f"broker --data {port} --advertise 127.0.0.1 --broker-port {port} --grpc-port -1 --console-port {port + 4} -n {NAMES}"
    servers.start(port, options, brokerName=f"b{port}", haListenPort=port + 1, mappedFileSizeCommitLog=1 << 20, maxHashSlotNum=1000, maxIndexNum=10000)
until(lambda: crocket("admin clusterList").stdout.count("\nDefaultCluster") == len(PORTS), 60, "all brokers register")
before = served()
crocket("admin updateTopic -c DefaultCluster -t orders", seconds=120)
time.sleep(3)  # for requests that must not come
counts = served() - before
between = sum(count for name, count in counts.items() if name not in OF_THE_TOOL)
print(f"{between} requests between {len(PORTS)} brokers: {dict(counts)}")
assert counts["update_and_create_topic"] == len(PORTS) and 0 < between <= 100
