"""A cluster of --peers on loopback addresses. Machine N is 127.0.0.N and servers[N]; the port of its name server tells it which one it is."""

import os
import re
from collections.abc import Sequence
from typing import Any

from .machines import until
from .servers import START_S, Server, output, servers


def name_servers(count: int = 3) -> list[str]:
    return [f"127.0.0.{number}:{9870 + number}" for number in range(1, count + 1)]


def start_machine(number: int, count: int = 3, **keys: Any) -> Server:
    command = f"server --peers {','.join(name_servers(count))} --namesrv-port {9870 + number} --data data{number}"
    return servers.spawn(number, command, **{"mappedFileSizeCommitLog": 1 << 20, **keys})


def start_disk(disk: int, number: int, numbers: Sequence[int], **more: Any) -> Server:
    """Starts the folder of machine `disk` as machine `number`, in a cluster of these machines. Beside other tests any may seem slow."""
    keys = {"mappedFileSizeCommitLog": 1 << 20, "slowMasterStepsAside": False, **more}
    return servers.spawn(number, disk_command(disk, number, numbers), **keys)


def disk_command(disk: int, number: int, numbers: Sequence[int]) -> str:
    """Commands go to these machines from now on."""
    peers = [f"127.0.0.{i}:{9870 + i}" for i in numbers]
    os.environ["NAMESRV_ADDR"] = ";".join(peers)
    return f"server --peers {','.join(peers)} --namesrv-port {9870 + number} --data data{disk}"


def await_replicas(numbers: Sequence[int]) -> None:
    """Waits until these machines have running replicas in sync, and the controllers know no others."""

    def are_all() -> bool:
        text = output(f"admin getSyncStateSet -a 127.0.0.{numbers[0]}:{9872 + numbers[0]} -c DefaultCluster")
        found = re.findall(r"^(\w*InSync).*brokerAddress='127.0.0.(\d+):", text, re.M)
        return sorted(found) == sorted([("InSync", str(i)) for i in numbers] * len(numbers)) and "alive=false" not in text

    until(are_all, START_S, f"the replicas are those of the machines {numbers}")


def in_sync(which: str = "-c DefaultCluster", asked: int = 1) -> int:
    return output(f"admin getSyncStateSet -a 127.0.0.{asked}:{9872 + asked} {which}").count("\nInSync")


def await_in_sync(replicas: int = 9) -> None:
    """The cluster is healthy earlier, with two replicas of each group."""
    until(lambda: in_sync() == replicas, START_S, "all replicas are in sync")


def start_cluster(count: int = 3, **keys: Any) -> None:
    """Commands go to it from now on."""
    os.environ["NAMESRV_ADDR"] = ";".join(name_servers(count))
    for machine in [start_machine(number, count, **keys) for number in range(1, count + 1)]:
        machine.wait_until_ready()
    await_in_sync(count * count)


def master_of(group: str) -> str:
    return next(row[3] for row in map(str.split, output("admin clusterList").splitlines()) if row[1:3] == [group, "0"])
