"""Machines made of network namespaces m1, m2 ... with the addresses 198.51.100.1, 198.51.100.2 ..., joined by a bridge.

The process must be in a network and a mount namespace of its own (isolation.py). It is at the bridge itself, as on one more machine.

For shell scripts (tests/e2e/hosts.sh):
    python3 -m harness.machines bridge      exit code 77: not possible here
    python3 -m harness.machines add NUMBER
"""

import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from typing import Any

from .isolation import CANNOT

HERE = "198.51.100.100"


def address(machine: int) -> str:
    return f"198.51.100.{machine}"


def run(*command: str, check: bool = True, seconds: float = 30, **more: Any) -> subprocess.CompletedProcess[str]:
    done = subprocess.run(command, text=True, capture_output=True, timeout=seconds, **more)
    if check and done.returncode:
        raise RuntimeError(f"{' '.join(command)} ended with {done.returncode}: {done.stdout}{done.stderr}")
    return done


def until(condition: Callable[[], bool], seconds: float, what: str, every: float = 0.3) -> None:
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            raise TimeoutError(f"{what}: not within {seconds:.0f} s")
        time.sleep(every)


def suspend(process: subprocess.Popen[Any]) -> None:
    """Returns when all threads of a child have stopped. SIGSTOP reaches one of them, and the others go on until that one gets a processor."""
    process.send_signal(signal.SIGSTOP)
    if process.returncode is None:
        os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)


def make_bridge(here: str = HERE) -> None:
    run("mount", "--make-rprivate", "/")
    if not os.access("/run", os.W_OK):  # in a user namespace
        run("mount", "-t", "tmpfs", "tmpfs", "/run")
    os.makedirs("/run/netns", exist_ok=True)
    run("mount", "-t", "tmpfs", "tmpfs", "/run/netns")  # nobody else sees the names of the machines
    for command in ("link set lo up", "link add br0 type bridge", "link set br0 up", f"addr add {here}/24 dev br0"):
        run("ip", *command.split())


class Host:
    """A machine at the bridge, with its cable and its firewall."""

    def __init__(self, number: int) -> None:
        self.number, self.address, self.net, self.link = number, address(number), f"m{number}", f"v{number}"
        self.inside = ("nsenter", f"--net=/run/netns/{self.net}")  # before a command that is to run here, and see later mounts
        run("ip", "netns", "add", self.net)
        run("ip", "link", "add", self.link, "type", "veth", "peer", "name", "eth0", "netns", self.net)
        run("ip", "link", "set", self.link, "master", "br0", "up")
        for command in (f"addr add {self.address}/24 dev eth0", "link set lo up", "link set eth0 up"):
            run("ip", "-n", self.net, *command.split())

    def run(self, *command: str, **more: Any) -> subprocess.CompletedProcess[str]:
        """Runs a command on this machine."""
        return run("ip", "netns", "exec", self.net, *command, **more)

    def remove(self) -> None:
        """Takes the machine away; nobody says goodbye to the other side of its connections."""
        run("ip", "link", "del", self.link)
        run("ip", "netns", "del", self.net)

    def unplug(self) -> None:
        run("ip", "-n", self.net, "link", "set", "eth0", "down")

    def plug_in(self) -> None:
        run("ip", "-n", self.net, "link", "set", "eth0", "up")

    def limit_speed(self, rate: str | None) -> None:
        """Of the network card in both directions, as tc takes it; None: no limit."""
        for where, link in ((("-n", self.net), "eth0"), ((), self.link)):
            how = f"replace dev {link} root tbf rate {rate} burst 2kb latency 400ms" if rate else f"del dev {link} root"
            run("tc", *where, "qdisc", *how.split())

    def filter(self, incoming: str, outgoing: str = "accept") -> None:
        """Adds rules to the firewall, as nft takes them."""
        chains = (f"chain {hook} {{ type filter hook {hook} priority 0; {rules}; }};" for hook, rules in (("input", incoming), ("output", outgoing)))
        self.run("nft", f"table inet closed {{ {' '.join(chains)} }}")

    def close(self, *ports: int, to: Sequence[str] = (), answer: str = "drop") -> None:
        """Closes ports of this machine as a firewall does it, to these addresses or to all others; answer: drop, or "reject with tcp reset"."""
        origin = f"ip saddr {{ {', '.join(to)} }} " if to else 'iifname "eth0" '
        self.filter("; ".join(f"{origin}tcp dport {port} {answer}" for port in ports))

    def refuse_all(self, *others: str) -> None:
        """Drops everything that these addresses send."""
        self.filter(f"ip saddr {{ {', '.join(others)} }} drop")

    def reopen(self) -> None:
        """Opens all ports again."""
        self.run("nft", "flush ruleset")


def main(command: str, number: str = "") -> None:
    if command == "add":
        Host(int(number))
    elif command == "bridge":
        try:
            make_bridge()
        except (RuntimeError, OSError) as error:
            print(error, file=sys.stderr)
            sys.exit(CANNOT)
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main(*sys.argv[1:])
