"""The regions east and west, each a single server, and a mirror between them."""

import json
from typing import Any

from .servers import Server, Text, crocket, lines, output, says, servers, will_say

KEYS = {"enablePropertyFilter": "true", "mappedFileSizeCommitLog": 16 << 20}
pairs = {"east": "west"}  # of brokers


class Region:
    """In a command line it is its name server."""

    def __init__(self, name: str, ip: str) -> None:
        self.name, self.ip = name, ip

    def __str__(self) -> str:
        return f"{self.ip}:9876"

    def start(self, **keys: Any) -> Server:
        command = f"server --data {self.name} --listen {self.ip} --advertise {self.ip} --remoting-port -1"
        return servers.start(self.name, command, **{**KEYS, "brokerName": self.name, **keys})

    def add_broker(self, name: str, ip: str) -> None:
        command = f"broker --data {name} --listen {ip} -n {self} --grpc-port -1 --remoting-port -1 --console-port -1"
        servers.start(name, command, brokerName=name, brokerIP1=ip, **KEYS)
        will_say(f" {name} ", f"admin clusterList -n {self}")

    def admin(self, command: str) -> str:
        return crocket(f"admin {command} -n {self}").stdout

    def topic(self, name: str, options: str = "") -> None:
        self.admin(f"updateTopic -c DefaultCluster -t {name} -r 4 -w 4 {options}")

    def send(self, first: int, last: int, topic: str = "orders", options: str = "", width: int = 0) -> None:
        crocket(f"send -n {self} -q {topic} {options}", input=lines(first, last, width))

    def gets(self, first: int, last: int, topic: str = "orders", group: str = "readers") -> None:
        """Asserts that the group gets just these messages."""
        text = crocket(f"consume -n {self} {topic} -g {group} --count {last - first + 1} --timeout 40s --json", check=False).stdout
        got = sorted(int(json.loads(line)["body"]) for line in text.splitlines())
        assert got == list(range(first, last + 1)), f"{group} gets {got}, not {first} to {last}"

    def stored(self, topic: str = "orders") -> Text:
        def count() -> str:
            bodies = crocket(f"tail -n {self} {topic} --from-beginning --end --raw", check=False).stdout.split()
            return f"{len(set(bodies))} different, {len(bodies)} in all"

        return count

    def switch(self, options: str = "") -> None:
        says("is the primary region of 1 topic", f"mirror switch --to {self} {options}")


east, west = Region("east", "127.0.0.2"), Region("west", "127.0.0.3")


def direction() -> str:
    return f"--from {east} --to {west} --brokers {','.join(map('='.join, pairs.items()))}"


def mirror(options: str = "--topics ord* --standby", **more: Any) -> Server:
    return servers.spawn("mirror", f"mirror {direction()} {options}", **more)


def status(options: str = "") -> str:
    return output(f"mirror {direction()} --topics ord* --status {options}")


def await_copied(topic: str = "orders", way: str = "forward") -> None:
    """Waits until the topic has no lag and no finding."""
    will_say(f"^{topic} +{way} +0 +0.0 +0 *$", status)
