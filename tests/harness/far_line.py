"""A long line between the bridge and some of its machines, by the program tests/server/cluster/far_line.c."""

import subprocess
from collections.abc import Sequence

from .machines import Host, run


class FarLine:
    def __init__(self, built: str, hosts: Sequence[Host], one_way_ms: int, jitter_ms: int = 0, loss_percent: float = 0) -> None:
        self.hosts = hosts
        run("ip", "link", "add", "br1", "up", "type", "bridge")
        for tap, bridge in (("far0", "br0"), ("far1", "br1")):
            run("ip", "tuntap", "add", "dev", tap, "mode", "tap")
            run("ip", "link", "set", tap, "master", bridge, "txqueuelen", "10000", "up")
        self.process = subprocess.Popen([f"{built}/tests/far_line", "far0", "far1", *map(str, (one_way_ms, jitter_ms, loss_percent))], start_new_session=True)
        for host in hosts:
            run("ip", "link", "set", host.link, "master", "br1")

    def cut(self) -> None:
        run("ip", "link", "set", "far1", "nomaster")

    def join(self) -> None:
        run("ip", "link", "set", "far1", "master", "br1")

    def remove(self) -> None:
        """The machines are at the bridge again."""
        self.process.kill()
        self.process.wait()
        for host in self.hosts:
            run("ip", "link", "set", host.link, "master", "br0")
        for link in ("br1", "far0", "far1"):
            run("ip", "link", "del", link)
