"""disks that are cloned, moved, wiped and lost, and lists with typos, with default settings

Each event has a cluster of its own. Where it leaves a trouble, the first advice of crocket doctor has to end that. In the end doctor finds nothing,
all messages are there, and the cluster survives the loss of another machine.
"""

import argparse
import os
import shutil
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from harness.cluster import START_S, Cluster, Machine, Setup, address, run as execute, until
from harness.isolation import Aborted, isolated

from . import conclude, report

MESSAGES = 30
TYPO = 11


class Event(NamedTuple):
    happens: Callable[[Cluster], object]
    advice: str = ""  # words of doctor's first finding and its advice; none: no command is needed
    follow: Callable[[Cluster], object] = lambda cluster: None
    is_new: bool = False  # it happens before the cluster has ever run


def list_machines(cluster: Cluster, *numbers: int) -> None:
    """Gives the list to the tools, and to the servers for their next start."""
    cluster.environment["NAMESRV_ADDR"] = ";".join(f"{address(number)}:9876" for number in numbers)
    for number in numbers:
        if number not in cluster.machines and number != TYPO:
            cluster.machines[number] = Machine(cluster, number)
    for machine in cluster.machines.values():
        machine.peers = cluster.environment["NAMESRV_ADDR"].replace(";", ",")


def start(cluster: Cluster, *numbers: int) -> None:
    """One after the other, each when the last one is ready."""
    for machine in (cluster[number] for number in numbers):
        machine.end()
        before = os.path.getsize(machine.log) if os.path.exists(machine.log) else 0
        machine.start()

        def is_ready(machine: Machine = machine, before: int = before) -> bool:
            machine.check()
            with open(machine.log, "rb") as log:
                return b"\nready\n" in log.read()[before:]

        until(is_ready, START_S, f"machine {machine.number} starts")


def stop_all(cluster: Cluster) -> None:
    for machine in cluster.machines.values():
        machine.end()


def clone_image(cluster: Cluster) -> None:
    start(cluster, 1)
    cluster[1].end()
    for number in 2, 3:
        execute("cp", "-a", cluster[1].data, cluster[number].data)
    start(cluster, 3)


def mistype_one(cluster: Cluster) -> None:
    cluster[3].peers = cluster[3].peers.replace(f"{address(1)}:", f"{address(TYPO)}:")
    start(cluster, 3, 2, 1)


def correct_one(cluster: Cluster) -> None:
    list_machines(cluster, 1, 2, 3)
    start(cluster, 3)


def mistype_all(cluster: Cluster) -> None:
    """The first machine refuses to start with this list."""
    list_machines(cluster, TYPO, 2, 3)
    start(cluster, 2, 3)
    until(lambda: len(cluster.in_sync()) == 4, START_S, "two machines form the cluster")


def correct_in_turn(cluster: Cluster) -> None:
    list_machines(cluster, 1, 2, 3)
    start(cluster, 1, 2, 3)


def correct_after_stop(cluster: Cluster) -> None:
    stop_all(cluster)
    correct_in_turn(cluster)


def move_to(*numbers: int) -> Callable[[Cluster], None]:
    def move(cluster: Cluster) -> None:
        stop_all(cluster)
        list_machines(cluster, *sorted(numbers))
        for former, number in enumerate(numbers, 1):
            os.rename(cluster[former].data, cluster[number].data)
        start(cluster, *numbers)

    return move


def replace_behind_firewall(cluster: Cluster) -> None:
    cluster[1].kill()
    list_machines(cluster, 2, 3, 4)
    cluster[4].refuse_all(address(2), address(3))
    start(cluster, 4)
    cluster[4].reopen()
    start(cluster, 2, 3)


def lose_two(cluster: Cluster) -> None:
    for number in 1, 2:
        cluster[number].kill()
        cluster[number].unplug()


def recover(cluster: Cluster) -> None:
    survivor = cluster[3]
    survivor.run(cluster.crocket, "server", "--peers", survivor.peers, "--data", survivor.data, "--recover-cluster", "--accept-loss")
    list_machines(cluster, 3, 4, 5)
    start(cluster, 3, 4, 5)


EVENTS = {
    "cloned-image": Event(clone_image, "Start it", lambda cluster: start(cluster, 2, 1), is_new=True),
    "typo-on-one": Event(mistype_one, "Give all machines the same list", correct_one, is_new=True),
    "typo-on-all": Event(mistype_all, "correct the address", correct_in_turn, is_new=True),
    "typo-on-all-stopped": Event(mistype_all, "correct the address", correct_after_stop, is_new=True),
    "new-addresses": Event(move_to(31, 34, 37)),
    "new-addresses-reordered": Event(move_to(37, 31, 34)),
    "wiped-disk": Event(lambda cluster: cluster[1].lose_data()),
    "replacement-behind-firewall": Event(replace_behind_firewall),
    "two-machines-lost": Event(lose_two, "--recover-cluster", recover),
}


def await_doctor(cluster: Cluster, words: str) -> None:
    """Waits until its first finding has these words; without words, until it has none."""
    first = "no response"

    def says_it() -> bool:
        nonlocal first
        if (findings := cluster.json("doctor").get("findings")) is None:
            return False
        first = "".join(f"{finding['text']}. {finding['mend']}" for finding in findings[:1])
        return words in first if words else not first

    try:
        until(says_it, START_S, "doctor", every=1)
    except TimeoutError:
        raise AssertionError(f"instead of {words or 'nothing'!r}, doctor says first: {first}") from None


def await_health(cluster: Cluster) -> None:
    running = [machine for machine in cluster.machines.values() if machine.process]
    asked = ("admin", "getSyncStateSet", "-a", f"{running[0].address}:9878", "-c", "DefaultCluster")
    until(lambda: cluster.tool(*asked, check=False).stdout.count("\nInSync") == 9, START_S, "all replicas are in sync", every=1)
    await_doctor(cluster, "")


def send(cluster: Cluster) -> None:
    cluster.tool("create", "topic", "orders")
    execute(cluster.crocket, "send", "orders", input="".join(f"{number}\n" for number in range(MESSAGES)), env=cluster.environment)


def run_inside(options: argparse.Namespace, name: str, folder: str) -> None:
    event, cluster = EVENTS[name], Cluster(options.crocket, options.clock, folder, Setup())
    if not event.is_new:
        start(cluster, 1, 2, 3)
        await_health(cluster)
        send(cluster)
    event.happens(cluster)
    if event.advice:
        await_doctor(cluster, event.advice)
        event.follow(cluster)
    await_health(cluster)
    if event.is_new:
        send(cluster)
    next(machine for machine in cluster.machines.values() if machine.process).kill()
    until(lambda: cluster.tool("create", "topic", "after", "--skip-missing", check=False).returncode == 0, START_S, "a failover", every=1)
    until(lambda: cluster.tool("send", "after", "-m", "x", check=False).returncode == 0, START_S, "a send", every=1)
    read = ("tail", "orders", "--from-beginning", "--end", "--raw")
    until(lambda: len(set(cluster.tool(*read, check=False).stdout.split())) == MESSAGES, START_S, "all messages are read", every=1)
    for machine in cluster.machines.values():
        machine.check()


def try_event(options: argparse.Namespace, name: str) -> list[str]:
    folder = os.path.join(options.data, name)
    shutil.rmtree(folder, ignore_errors=True)
    wrong = []
    try:
        isolated(run_inside, options, name, folder)
        shutil.rmtree(folder, ignore_errors=True)
    except Aborted as failure:
        wrong.append(str(failure))
    report(name, wrong)
    return wrong


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--at-once", type=int, default=3, help="so many clusters run at the same time")
    parser.add_argument("events", nargs="*", metavar="EVENT", help=", ".join(EVENTS))


def run(options: argparse.Namespace) -> int:
    if unknown := set(options.events) - set(EVENTS):
        raise SystemExit(f"identity: there is no event {', '.join(sorted(unknown))}; there are {', '.join(EVENTS)}")
    with ThreadPoolExecutor(options.at_once) as pool:
        return conclude(list(pool.map(lambda name: try_event(options, name), options.events or EVENTS)))
