"""A file system of its own for the data of a machine, and what can happen to it. Mounts end with the namespaces (isolation.py)."""

import contextlib
import fcntl
import os
import struct
import subprocess
from collections.abc import Iterator

from .machines import run

FREEZE, THAW = 0xC0045877, 0xC0045878  # FIFREEZE, FITHAW
SHUT_DOWN, WITHOUT_FLUSH = 0x8004587D, 2  # EXT4_IOC_SHUTDOWN
BLOCK = 4096
THAW_ALL = """read -r _; sleep 1
for image in "$0"/*/image; do for device in $(losetup -nO NAME -j "$image"); do
    mount "$device" "$0" && { fsfreeze -u "$0"; umount "$0"; }
done; done"""


class Disk:
    def __init__(self, folder: str, image: str) -> None:
        self.folder, self.image, self.ballast = folder, image, os.path.join(folder, "ballast")
        self.is_cut = False

    def make_in_memory(self, size: str) -> None:
        os.makedirs(self.folder, exist_ok=True)
        run("mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", self.folder)

    def make_on_image(self, size: str) -> None:
        """An ext4 on a loop device: only this can be cut off or frozen. The image has holes."""
        os.makedirs(self.folder, exist_ok=True)
        run("mkfs.ext4", "-q", self.image, size)
        run("mount", "-o", "loop", self.image, self.folder)

    def control(self, request: int, argument: int = 0) -> None:
        folder = os.open(self.folder, os.O_RDONLY)
        try:
            fcntl.ioctl(folder, request, struct.pack("I", argument))
        finally:
            os.close(folder)

    def cut(self) -> None:
        """What was not synced is lost, and all further calls fail."""
        self.is_cut = True
        self.control(SHUT_DOWN, WITHOUT_FLUSH)

    def power_on(self) -> None:
        """Mounts what the image holds. Nobody may use the disk."""
        run("umount", self.folder)
        run("mount", "-o", "loop", self.image, self.folder)
        self.is_cut = False

    @contextlib.contextmanager
    def frozen(self) -> Iterator[None]:
        """Whoever writes waits meanwhile. Only inside thawed_in_the_end()."""
        self.control(FREEZE)
        try:
            yield
        finally:
            self.control(THAW)

    def percent(self) -> float:
        """The usage as df and the brokers see it, without what is reserved for root."""
        disk = os.statvfs(self.folder)
        return 100 - 100 * disk.f_bavail / (disk.f_blocks - disk.f_bfree + disk.f_bavail)

    def fill(self, percent: int = 100) -> None:
        """Something else takes space until so much is used; with 100, also what is reserved for root."""
        disk = os.statvfs(self.folder)
        left = (disk.f_bfree - disk.f_blocks * (100 - percent) // 100) * disk.f_frsize
        piece = left
        with open(self.ballast, "ab") as file:
            while min(piece, left) >= BLOCK:
                try:
                    os.posix_fallocate(file.fileno(), os.path.getsize(self.ballast), min(piece, left))
                    left -= piece
                except OSError:
                    piece //= 2

    def free(self) -> None:
        os.remove(self.ballast)


@contextlib.contextmanager
def thawed_in_the_end(folder: str) -> Iterator[None]:
    """Around isolated(): thaws the disks of the cluster in this folder if this process is killed, as not even SIGKILL ends who waits for one."""
    command = ["unshare", "--mount", "sh", "-c", THAW_ALL, folder]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, start_new_session=True) as guard:
        yield
        guard.kill()
