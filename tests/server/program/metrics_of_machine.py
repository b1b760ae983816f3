"""/metrics of a machine in a cluster has all of its brokers, also when it is master of two groups: each metric once, no series twice, and what
a group's consumers have left from its master only."""

import re
from collections import Counter

from harness.peers import start_cluster
from harness.servers import crocket, lines, output, page, says

start_cluster(metricsExporterNames="BOTH")
crocket("admin updateTopic -c DefaultCluster -t orders")
crocket("send orders -q", input=lines(1, 30))
crocket("admin updateSubGroup -c DefaultCluster -g shop")
crocket("admin resetOffsetByTime -g shop -t orders -s 0")
number = re.search(r"(\d+) +127.0.0.1:10921", output("admin clusterList"))[1]
crocket(f"admin switchMaster -b broker-b -i {number}")

pages = [says("^# status 200", page(f"127.0.0.{machine}:8080/metrics")) for machine in (1, 2, 3)]
for text in pages:
    assert len(re.findall(r'\ncrocket_disk_used_ratio.*node_id="broker-[abc]"', text)) == 3
    for unique in r"^([^#\n].*) \S+$", r"^# TYPE (\S+)":
        [(name, count)] = Counter(re.findall(unique, text, re.M)).most_common(1)
        assert count == 1, name
assert sorted(re.findall(r'\ncrocket_refusing_messages\{.*node_id="(.*?)"', pages[0])) == ["broker-a", "broker-b"]
for metric in "rocketmq_consumer_lag_messages", "rocketmq_group_diff":
    lags = re.findall(rf'\n{metric}\{{(?=.*"shop").*"orders".* (\S+)', "\n".join(pages))
    assert sum(map(float, lags)) == 30, (metric, lags)
