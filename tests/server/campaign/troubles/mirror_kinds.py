"""A cluster that has the copy of another region's topic, and gets no more. That region is one server on the clients' machine."""

import os
import subprocess

from harness.cluster import HERE, START_S, Cluster, until

from .fixed_kinds import FIXED
from .trial import Kind

FAR = f"{HERE}:9876"
REGION, MIRROR = 0, 1  # in cluster.consumers


def start_region(cluster: Cluster) -> subprocess.Popen[bytes]:
    server = cluster.spawn("server", "--listen", HERE, "--data", os.path.join(cluster.folder, "far"), "--console-port", "-1",
                           "--set", "brokerName=far", "--set", "mappedFileSizeCommitLog=1048576")
    until(lambda: cluster.tool("send", "-n", FAR, "news", "-m", "hello", check=False).returncode == 0, START_S, "the other region starts")
    return server


def start_mirror(cluster: Cluster) -> subprocess.Popen[bytes]:
    return cluster.spawn("mirror", "--from", FAR, "--to", cluster.name_servers, "--topics", "news", "--brokers", "far=pair")


def lose(cluster: Cluster, what: int) -> None:
    cluster.consumers = [start_region(cluster), start_mirror(cluster)]
    until(lambda: any(not copy["trouble"] for copy in cluster.json("top").get("mirrored", [])), START_S, "the mirror begins")
    cluster.consumers[what].kill()


KINDS = (
    Kind(
        "mirror-killed",
        "`kill -9` for the only `crocket mirror`",
        ("mirror-silent",),
        lambda cluster: lose(cluster, MIRROR),
        "Start crocket mirror",
        start_mirror,
        setup=FIXED,
    ),
    Kind(
        "region-killed",
        "`kill -9` for the servers of the region from which a topic is mirrored",
        ("mirror-stuck",),
        lambda cluster: lose(cluster, REGION),
        "Fix this cause",
        start_region,
        setup=FIXED,
    ),
)
