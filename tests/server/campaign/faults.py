"""What can happen to a machine in the scenario "cluster".

A fault is a generator of the cluster (peers.py), its victim and a random.Random: it lasts during its yield, and then repairs the damage.
"""

import glob
import os
import threading
import time
from collections.abc import Callable
from typing import NamedTuple

from harness.far_line import FarLine

from .peers import GROUP_NAMES

DISKS, SYNC = "disks of its own", "synchronous flush"  # what a fault needs; without the latter it may lose messages
HOUR = 3600
LAST_S = 0.02  # a server whose disk has lost its power could still promise something


class Fault(NamedTuple):
    what: str  # said of the machine
    run: Callable
    needs: tuple[str, ...] = ()


def addresses(machines):
    return "{ " + ", ".join(machine.address for machine in machines) + " }"


# ---- processes ----


def kill(cluster, victim, dice):
    victim.kill()
    yield
    victim.start()


def stop(cluster, victim, dice):
    victim.end()
    yield
    victim.start()


def kill_all(cluster, victim, dice):
    for machine in cluster.from_on(victim):
        machine.kill()
    yield
    for machine in cluster.from_on(victim):
        machine.start()


def relay(cluster, victim, dice):
    """When the first one is back it lacks what was sent meanwhile, and must not take over yet."""
    yield from kill(cluster, victim, dice)
    time.sleep(dice.uniform(0, 3))
    for _ in kill(cluster, cluster.from_on(victim)[1], dice):
        time.sleep(2)


def again(cluster, victim, dice):
    """With a narrow network the copy takes long enough to be met."""
    victim.kill()
    yield
    victim.filter(f"ip saddr {addresses(cluster.from_on(victim)[1:])} limit rate over 100 kbytes/second drop")
    victim.start()
    time.sleep(dice.uniform(1, 3))
    victim.kill()
    victim.reopen()
    victim.start()


def freeze(cluster, victim, dice):
    victim.hang()
    yield
    victim.wake()


def clock(cluster, victim, dice):
    victim.shift(dice.choice((HOUR, -HOUR)))
    yield
    victim.shift()


# ---- the network ----


def unplug(cluster, victim, dice):
    victim.unplug()
    yield
    victim.plug_in()


def partition(others, incoming, outgoing):
    """Cuts the victim off from so many other machines; clients still reach it."""

    def fault(cluster, victim, dice):
        far = addresses(cluster.from_on(victim)[1 : 1 + others])
        victim.filter(f"ip saddr {far} drop" if incoming else "accept", f"ip daddr {far} drop" if outgoing else "accept")
        yield
        victim.reopen()

    return fault


def ring(cluster, victim, dice):
    """Each is deaf for one other, so that no two can talk."""
    for machine in cluster.from_on(victim):
        machine.refuse_all(cluster.from_on(machine)[1].address)
    yield
    for machine in cluster.from_on(victim):
        machine.reopen()


def lose(cluster, victim, dice):
    rule = f"numgen random mod 100 < {dice.randint(5, 40)} drop"
    victim.filter(rule, rule)
    yield
    victim.reopen()


def delay(cluster, victim, dice):
    ms = dice.randint(2, 100)
    line = FarLine(cluster.built, [victim], ms, jitter_ms=ms // 4)
    yield
    line.remove()


# ---- disks ----


def full(cluster, victim, dice):
    victim.disk.fill()
    yield
    victim.disk.free()


def slow(cluster, victim, dice):
    over, failures = threading.Event(), []

    def stall():
        try:
            while not over.wait(0.03):
                with victim.disk.frozen():
                    time.sleep(dice.uniform(0.05, 0.45))
        except OSError as failure:
            failures.append(failure)

    brake = threading.Thread(target=stall)
    brake.start()
    yield
    over.set()
    brake.join()
    if failures:
        raise failures[0]


def eio(cluster, victim, dice):
    victim.disk.cut()
    yield
    victim.kill()
    victim.disk.power_on()
    victim.start()


def lose_power(machines):
    for machine in machines:
        machine.disk.cut()
    time.sleep(LAST_S)
    for machine in machines:
        machine.kill()
    yield
    for machine in machines:
        machine.disk.power_on()
        machine.start()


def written(path):
    with open(path, "rb") as file:
        return file.seek(0, os.SEEK_HOLE) if os.path.getsize(path) else 0


def flip(cluster, victim, dice):
    victim.kill()
    logs = [path for path in sorted(glob.glob(f"{victim.data}/broker-*/commitlog/0*")) if written(path)]
    if not logs:
        raise RuntimeError(f"no commit log in {victim.data} has anything")
    path = dice.choice(logs)
    at = dice.randrange(written(path))
    with open(path, "r+b") as file:
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, at)[0] ^ 1 << dice.randrange(8)]), at)
    yield
    victim.start()


# ---- what operators do on ordinary days ----


def switch(cluster, victim, dice):
    """Controllers refuse a broker that is master already, or not in sync."""
    leader = f"{cluster[cluster.leader()].address}:9878"
    for group in GROUP_NAMES:
        cluster.tool("admin", "electMaster", "-a", leader, "-c", "DefaultCluster", "-bn", group, "-b", dice.choice("123"), check=False)
    yield


def roll(cluster, victim, dice):
    yield
    for machine in cluster.from_on(victim):
        machine.restart()
        cluster.wait_for(cluster.missing_replica)


def replace(cluster, victim, dice):
    victim.kill()
    victim.erase()
    yield
    victim.start()
    cluster.wait_for(cluster.missing_replica)


FAULTS = {
    "kill": Fault("dies by kill -9", kill),
    "stop": Fault("is stopped", stop),
    "kill-all": Fault("and all others die by kill -9", kill_all),
    "relay": Fault("dies by kill -9, and the next one when it is back", relay),
    "again": Fault("dies by kill -9, and again while it copies what it missed", again),
    "freeze": Fault("stands still", freeze),
    "clock": Fault("has its clock an hour off", clock),
    "unplug": Fault("has its network card down", unplug),
    "isolate": Fault("and the others do not reach each other, clients reach all", partition(2, incoming=True, outgoing=True)),
    "deafen": Fault("hears nothing of the others", partition(2, incoming=True, outgoing=False)),
    "silence": Fault("is not heard by the others", partition(2, incoming=False, outgoing=True)),
    "part": Fault("and one other do not reach each other, the third is a bridge", partition(1, incoming=True, outgoing=True)),
    "ring": Fault("and all others hear only the next one", ring),
    "lose": Fault("loses packets", lose),
    "delay": Fault("is far away", delay),
    "full": Fault("has a full disk", full, (DISKS,)),
    "slow": Fault("has a disk that stands still again and again", slow, (DISKS,)),
    "eio": Fault("has a disk that answers with errors", eio, (DISKS,)),
    "power": Fault("loses its power", lambda cluster, victim, dice: lose_power([victim]), (DISKS,)),
    "power-all": Fault("and all others lose their power", lambda cluster, victim, dice: lose_power(cluster.from_on(victim)), (DISKS, SYNC)),
    "switch": Fault("is asked to hand over a group that it leads, or to take one over", switch),
    "roll": Fault("and all others are restarted in good order, one after the other", roll),
    "replace": Fault("is replaced by an empty one with its address", replace),
    "flip": Fault("dies by kill -9, and a bit of its log changes", flip, (DISKS,)),
}
