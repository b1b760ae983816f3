"""Disks that are full, slow or hang, and tiered storage that fails."""

import itertools
import os
from collections.abc import Callable

from harness.cluster import MACHINES, Cluster, Machine, Setup, run, until
from harness.protocols import Refused, patiently
from harness.protocols.remoting import Remoting

from ..flood import DISK, Pace, is_refusal_of, put
from ..operations import SMALL_FILES
from .trial import DEFAULTS, Kind

HANGS_MS = 20000  # for each flush: long enough to hang, and short enough for the last one to end soon after the repair


def small_disks(cluster: Cluster) -> None:
    for machine in cluster.machines.values():
        machine.disk.make_in_memory("400m")


NO_ROOM = ("topic-will-be-refused", "disk-will-fill", "RocketMQDiskWillFill", "disk-other-files")  # for the next log file
SMALL_DISK = Setup(prepare=lambda cluster: cluster[1].disk.make_in_memory("400m"))


def first_advice(name: str, mend: Callable[[Machine], object]) -> Callable[[Cluster], None]:
    """Mends the machine that the doctor's first finding names, and no other."""

    def follow(cluster: Cluster) -> None:
        found: list[dict[str, str]] = []

        def is_first() -> bool:
            found[:] = cluster.json("doctor").get("findings", [])
            return bool(found) and found[0]["name"] == name

        until(is_first, 30, f"{name} is the first finding")
        assert [finding["name"] for finding in found].count(name) == 1, found
        [machine] = [machine for machine in cluster.machines.values() if f"machine {machine.address} " in found[0]["text"]]
        assert machine.data in found[0]["text"], found[0]
        mend(machine)

    return follow


def hang_under_replicas_and_leader(cluster: Cluster) -> None:
    machine = cluster[cluster.leader()]
    cluster.viewer = next(number for number in MACHINES if number != machine.number)
    cluster.admin("switchMaster", "-m", machine.address, "-w", "0")
    machine.shift(flush_ms=HANGS_MS)


def fill_all(cluster: Cluster) -> None:
    cluster.wait_for_first_minute()
    for machine in cluster.machines.values():
        machine.disk.fill(93)


def free_all(cluster: Cluster) -> None:
    for machine in cluster.machines.values():
        machine.disk.free()


def fill(cluster: Cluster, percent: int) -> None:
    """Something else fills the disk of machine 1 up to this."""
    cluster.wait_for_first_minute()
    cluster[1].disk.fill(percent)


def free_disk(cluster: Cluster) -> None:
    cluster[1].disk.free()


def flood(cluster: Cluster) -> None:
    """A group stops after its first message, and the producer goes on until it is refused."""
    cluster.tool("create", "topic", "clicks")
    cluster.tool("send", "clicks", "-m", "first")
    cluster.tool("consume", "clicks", "-g", "stats", "--count", "1", "--timeout", "60s")
    client, size = Remoting(cluster.name_servers), 1 << 18
    brokers, pace = patiently(lambda: client.brokers("clicks")), Pace()
    for broker in itertools.islice(itertools.cycle(brokers), DISK // size):
        pace.wait(size)
        try:
            put(client, broker, "clicks", bytes(size))
        except Refused as refusal:
            assert is_refusal_of("clicks", refusal), refusal
            return
    raise AssertionError("the flood is not refused")


def disks_for_flood(cluster: Cluster) -> None:
    for machine in cluster.machines.values():
        machine.disk.make_in_memory(f"{DISK >> 20}m")


def make_room_for_flood(cluster: Cluster) -> None:
    """Follows both pieces of advice. Read messages alone would leave the disks full enough for a note."""
    for machine in cluster.machines.values():
        run("mount", "-o", f"remount,size={4 * DISK >> 20}m", machine.disk.folder)
    client = Remoting(cluster.name_servers)
    until(lambda: not list(client.consume("clicks", "stats")), 120, "the group has read the flood")


def mount_tier(cluster: Cluster) -> None:
    os.makedirs("/run/tier", exist_ok=True)
    run("mount", "-t", "tmpfs", "-o", "size=50m", "tmpfs", "/run/tier")


TIER = Setup(("tieredStoreEnable=true", "tieredStoreFilePath=/run/tier", "tieredStoreGroupCommitTimeout=500"), prepare=mount_tier)

SLOW = Setup(("slowMasterStepsAside=true",))


def slow_card(cluster: Cluster) -> None:
    """5 Mbit/s in both directions, and more messages than usual."""
    cluster[1].limit_speed("5mbit")
    cluster.consumers = [cluster.spawn("bench", "produce", "-t", "orders", "--rate", "600", "--size", "1024", "--duration", "100")]


KINDS = (
    Kind(
        "slow-card",
        "the network card of a machine has 5 Mbit/s",
        ("broker-slow",),
        slow_card,
        "Check its network card",
        lambda cluster: cluster[1].limit_speed(None),
        also=("copies-slow", "RocketMQReplicaMissing"),
        setup=SLOW,
    ),
    Kind(
        "disk-full",
        "the disk of a machine is 93 % full",
        ("disk-full",),
        lambda cluster: fill(cluster, 93),
        "Free disk space",
        first_advice("disk-full", lambda machine: machine.disk.free()),
        also=(*NO_ROOM, "RocketMQDiskFills", "RocketMQReplicaMissing"),
        setup=DEFAULTS._replace(prepare=SMALL_DISK.prepare),
    ),
    Kind(
        "all-disks-full",
        "the disks of all machines are 93 % full",
        ("disk-refuses",),
        fill_all,
        "Free disk space",
        free_all,
        also=(*NO_ROOM, "disk-full", "RocketMQDiskFills", "RocketMQCannotWrite", "RocketMQReplicaMissing"),  # masters may move to the last one that fills
        setup=DEFAULTS._replace(prepare=small_disks),
    ),
    Kind(
        "topic-refused",
        "the unread messages of one topic fill the disks",
        ("topic-refused",),
        flood,
        "Do that, or enlarge the disk",
        make_room_for_flood,
        also=(
            "topic-will-be-refused",
            "disk-will-fill",
            "RocketMQDiskWillFill",
            "disk-large-topics",
            "disk-deletes-expired",
            "no-consumer",
            "lag-grows-no-consumer",
        ),
        setup=Setup(SMALL_FILES, prepare=disks_for_flood),
    ),
    Kind(
        "disk-hangs",
        "the disk under a master hangs",
        ("disk-hangs",),
        lambda cluster: cluster[1].shift(flush_ms=HANGS_MS),
        "Repair the disk",
        first_advice("disk-hangs", Machine.shift),
        also=("RocketMQReplicaMissing", "RocketMQBrokerAway"),
        setup=DEFAULTS,
    ),
    Kind(
        "leader-disk-hangs",
        "the disk under replicas and the controllers' leader hangs",
        ("disk-hangs",),
        hang_under_replicas_and_leader,
        "Repair the disk",
        first_advice("disk-hangs", Machine.shift),
        also=("RocketMQReplicaMissing", "RocketMQBrokerAway"),
        setup=DEFAULTS,
    ),
    Kind(
        "disk-syncs-slowly",
        "with asynchronous flush, each flush to the disk under a master takes 500 ms longer",
        ("disk-syncs-slowly",),
        lambda cluster: cluster[1].shift(flush_ms=500),
        "Check the disk",
        first_advice("disk-syncs-slowly", Machine.shift),
        setup=Setup((*DEFAULTS.settings, "flushDiskType=ASYNC_FLUSH")),  # otherwise the finding is disk-slow
        of_setup=("flush-unsafe",),
    ),
    Kind(
        "disk-fills",
        "the disk of a machine is 87 % full",
        ("disk-deletes-early",),
        lambda cluster: fill(cluster, 87),
        "Free disk space",
        free_disk,
        also=NO_ROOM,
        setup=SMALL_DISK,
    ),
    Kind(
        "disk-78",
        "the disk of a machine is 78 % full",
        ("disk-deletes-expired",),
        lambda cluster: fill(cluster, 78),
        "Free disk space",
        free_disk,
        setup=SMALL_DISK,
    ),
    Kind(
        "slow-disk",
        "each flush to the disk of a machine takes 200 ms longer",
        ("disk-slow",),
        lambda cluster: cluster[1].shift(flush_ms=200),
        "Check its disk",
        lambda cluster: cluster[1].shift(),
        also=("broker-slow", "disk-syncs-slowly", "replica-lacks", "RocketMQReplicaMissing"),
        setup=SLOW,
    ),
    Kind(
        "tier-fails",
        "the folder of tiered storage can only be read",
        ("tier-fails",),
        lambda cluster: run("mount", "-o", "remount,ro", "/run/tier"),
        "Fix it before the disk fills",
        lambda cluster: run("mount", "-o", "remount,rw", "/run/tier"),
        setup=TIER,
    ),
)
