"""Brings the files of one system into memory or takes them out, and no others: the programs and the other systems' backlogs stay."""

import contextlib
import ctypes
import errno
import os
from collections.abc import Iterable, Iterator
from pathlib import Path

import host

SYS_PIDFD_OPEN, SYS_PROCESS_MADVISE, MADV_PAGEOUT = 434, 440, 21  # the same on x86-64 and ARM64; Linux 5.10
MOST_BYTES = 1 << 30  # a call takes less than 2 GiB

_libc = ctypes.CDLL(None, use_errno=True)


def _open_files(folder: Path) -> Iterator[int]:
    for root, _, names in os.walk(folder):
        for name in names:
            with contextlib.suppress(FileNotFoundError), open(os.path.join(root, name), "rb") as file:
                yield file.fileno()


def _written_parts(fd: int) -> Iterator[tuple[int, int]]:
    end = 0
    with contextlib.suppress(OSError):  # ENXIO: there is no more
        while True:
            begin = os.lseek(fd, end, os.SEEK_DATA)
            end = os.lseek(fd, begin, os.SEEK_HOLE)
            yield begin, end


def load(folder: Path) -> None:
    """A kernel may reclaim pages that nobody has used during the turns of others, even if memory is free."""
    with open(os.devnull, "wb") as nowhere:
        for fd in _open_files(folder):
            for at, end in _written_parts(fd):
                while at < end and (sent := os.sendfile(nowhere.fileno(), fd, at, end - at)):
                    at += sent


def _mappings(process: host.Process, folder: Path) -> Iterable[tuple[int, int]]:
    for line in Path(f"/proc/{process.pid}/maps").read_text().splitlines():
        if f" {folder}/" in line:
            begin, end = (int(address, 16) for address in line.split()[0].split("-"))
            yield from ((at, min(MOST_BYTES, end - at)) for at in range(begin, end, MOST_BYTES))


def _page_out(process: host.Process, folder: Path) -> None:
    """posix_fadvise leaves the pages that a process has mapped."""
    pidfd = _libc.syscall(SYS_PIDFD_OPEN, process.pid, 0)  # a Python that was built for old kernels has no os.pidfd_open
    if pidfd == -1:
        raise OSError(ctypes.get_errno(), f"cannot open process {process.pid}")
    try:
        for mapping in _mappings(process, folder):
            vector = (ctypes.c_size_t * 2)(*mapping)
            if _libc.syscall(SYS_PROCESS_MADVISE, pidfd, vector, ctypes.c_size_t(1), MADV_PAGEOUT, 0) == -1 and ctypes.get_errno() == errno.EPERM:
                raise host.Failure("a server's mapped files cannot be evicted: that needs root, or CAP_SYS_NICE")
    finally:
        os.close(pidfd)


def evict(folder: Path, processes: Iterable[host.Process]) -> None:
    """The files have to be synced. The kernel takes all of this as advice, so the caller has to check what is read from the disk."""
    for process in processes:
        _page_out(process, folder)
    for fd in _open_files(folder):
        os.posix_fadvise(fd, 0, 0, os.POSIX_FADV_DONTNEED)
