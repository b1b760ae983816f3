"""A network and a disk that are more like a cloud's. Both need root, and exist only in the benchmark's own namespaces."""

import contextlib
import ctypes
import json
import socket
import statistics
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import host

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
IOPS, BYTES_PER_SECOND = 3000, 125e6
DEVICE_SETTINGS = {"max_sectors_kb": 256, "read_ahead_kb": 128}
SECTOR_BYTES = 512

_is_isolated = False


def isolate() -> None:
    """Gives this process and its children their own loopback and mounts, if it may."""
    global _is_isolated
    if ctypes.CDLL(None).unshare(CLONE_NEWNS | CLONE_NEWNET) == 0:
        host.run(["mount", "--make-rprivate", "/"])
        host.run(["ip", "link", "set", "lo", "up"])
        # BBR would keep the small window of loopback for ten seconds after a delay has begun. Reno is in every kernel.
        Path("/proc/sys/net/ipv4/tcp_congestion_control").write_text("reno")
        _is_isolated = True


def _expect_isolation() -> None:
    if not _is_isolated:
        raise host.Failure("this work needs namespaces of its own: run it as root")


def network_bytes() -> int:
    """Returns what all clients and servers have sent so far, with the headers of the packets."""
    _expect_isolation()
    return int(json.loads(host.run(["ip", "-json", "-statistics", "link", "show", "lo"]))[0]["stats64"]["tx"]["bytes"])


def round_trip_ms() -> float:
    times = []
    with socket.socket(type=socket.SOCK_DGRAM) as probe:
        probe.bind(("127.0.0.1", 0))
        probe.settimeout(5)
        for _ in range(11):
            begun = time.monotonic()
            probe.sendto(b".", probe.getsockname())
            probe.recv(1)
            times.append(time.monotonic() - begun)
    return statistics.median(times) * 2000


@contextlib.contextmanager
def delayed(trip_ms: float, program: Path, log: Path) -> Iterator[None]:
    """Every packet takes half of the round trip, also on connections that are open."""
    _expect_isolation()
    rule = ["INPUT", "--in-interface", "lo", "--jump", "NFQUEUE", "--queue-bypass"]  # in OUTPUT, TCP would take it for a slow card
    with contextlib.ExitStack() as undo:
        delay = host.spawn([program, int(trip_ms * 500)], log, piped=True)
        undo.callback(host.end, [delay])
        assert delay.stdout
        delay.stdout.readline()
        undo.callback(time.sleep, 0.1)  # packets that it still holds would be lost
        host.run(["iptables", "--append", *rule])
        undo.callback(host.run, ["iptables", "--delete", *rule])
        yield
        if delay.poll() is not None or round_trip_ms() < trip_ms:
            raise host.Failure(f"packets were not delayed; see {log}")


def allowed_rate(reads: float, size: float) -> float:
    """Returns the messages/s of a cloud's disk, if each message takes so many reads and bytes."""
    return min(IOPS / reads, BYTES_PER_SECOND / size)


@dataclass(frozen=True)
class Disk:
    device: Path  # in /sys

    def reads(self) -> tuple[int, int]:
        """Returns their number and bytes so far, once read-ahead has ended."""
        last = None
        while True:
            fields = (self.device / "stat").read_text().split()
            now = int(fields[0]), int(fields[2]) * SECTOR_BYTES
            if now == last:
                return now
            last = now
            time.sleep(0.2)


@contextlib.contextmanager
def disk(folder: Path) -> Iterator[Disk]:
    """Mounts an ext4 on a loop device, which nothing else reads. Its image has holes."""
    _expect_isolation()
    image = folder.with_suffix(".image")
    with contextlib.ExitStack() as undo:
        folder.mkdir(exist_ok=True)
        undo.callback(image.unlink, missing_ok=True)
        host.run(["mkfs.ext4", "-q", "-E", "lazy_itable_init=0", image, "20G"])
        host.run(["mount", "-o", "loop", image, folder])
        undo.callback(host.run, ["umount", folder])
        device = Path("/sys/block", Path(host.run(["findmnt", "-no", "SOURCE", folder]).strip()).name)
        files = {device / "queue" / name: value for name, value in DEVICE_SETTINGS.items()}
        for file in files:
            undo.callback(file.write_text, file.read_text())  # the device outlives the mount
        for file, value in files.items():
            file.write_text(str(value))
        yield Disk(device)
