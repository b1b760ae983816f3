"""Unmodified clients with their default settings, which send and consume while something happens to the cluster."""

import contextlib
import os
import threading
import time
from collections.abc import Iterator, Sequence

from harness.applications import Application
from harness.machines import until

from .cluster import execute
from .results import check, note

SERVICE = "rocketmq-nameserver.shop"
USER, SECRET = "load", "secret-of-the-load"
SEND_EVERY_S = 0.2
STEADY = 25  # sends in a row: enough to have gone to every queue of a topic


class Client:
    """Has a topic of its own, and sends the next message when the last one has its result."""

    def __init__(self, row: str, suffix: str = "", hosts: Sequence[str] = (SERVICE,), port: int = 0) -> None:
        self.row, self.name, self.hosts, self.port = row, row + suffix, hosts, port
        self.results: list[tuple[float, bool]] = []  # by the number of the message: when it ended, and whether it was acknowledged
        self.applications: list[Application] = []  # one for each start
        for what in "topic {}-plain", "topic {}-ordered --ordered", "group {}-ordered --ordered":
            execute("crocket create " + what.format(self.name))
        self.start()

    def start(self) -> None:
        environment = os.environ | {"ROCKETMQ_ACCESS_KEY": USER, "ROCKETMQ_SECRET_KEY": SECRET}
        folder = os.path.abspath(f"{self.name}.{len(self.applications) + 1}")
        self.applications.append(Application(self.row, self.name, self.hosts, folder, environment, 0, self.port))
        self.applications[-1].await_ready()

    def start_sending(self) -> None:
        self.is_sending = True
        self.sender = threading.Thread(target=self.send, daemon=True)
        self.sender.start()

    def send(self) -> None:
        while self.is_sending:
            acknowledged = self.applications[-1].send(len(self.results))
            self.results.append((time.monotonic(), acknowledged))
            time.sleep(SEND_EVERY_S)

    def stop_sending(self) -> None:
        self.is_sending = False
        until(lambda: not self.sender.is_alive(), 60, f"the last send of {self.name} ends")

    def kill(self) -> None:
        self.stop_sending()
        self.applications[-1].process.kill()

    def times(self, acknowledged: bool, since: float) -> list[float]:
        return [at for at, result in self.results if result == acknowledged and at > since]

    def is_steady(self, since: float) -> bool:
        return sum(acknowledged and at > since for at, acknowledged in self.results[-STEADY:]) == STEADY

    def summary(self, since: float) -> str:
        sent, failed = self.times(True, since), self.times(False, since)
        pauses = [later - earlier for earlier, later in zip([since, *sent], [*sent, time.monotonic()], strict=False)]
        last_failure = f", the last after {failed[-1] - since:.0f} s" if failed else ""
        unfinished = " and not over" if pauses[-1] == max(pauses) else ""
        return f"{len(sent)} sent, {len(failed)} failed{last_failure}; longest pause {max(pauses):.1f} s{unfinished}"

    def missing(self) -> set[int]:
        received = {number for application in self.applications for number, _ in application.got[application.plain]}
        return {number for number, (_, acknowledged) in enumerate(self.results) if acknowledged} - received


class Load:
    def __init__(self, clients: Sequence[Client]) -> None:
        self.clients = clients
        for client in clients:  # only now, since clients give up if a busy machine delays their start
            client.start_sending()
        self.await_steady()

    def await_steady(self) -> None:
        now = time.monotonic()
        until(lambda: all(client.is_steady(now) for client in self.clients), 180, "all clients send")

    @contextlib.contextmanager
    def step(self, name: str, may_fail: bool = False) -> Iterator[None]:
        """It lasts until all clients send steadily again."""
        began = time.monotonic()
        try:
            yield
            self.await_steady()
        finally:
            self.report(name, began)
        took = f"{time.monotonic() - began:.0f} s"
        if may_fail:
            check(f"{name}: all clients go on", True, took)
        else:
            check(f"{name}: no send fails", not any(client.times(False, began) for client in self.clients), took)

    def report(self, name: str, since: float) -> None:
        for client in self.clients:
            note(f"{name}: {client.name}: {client.summary(since)}")

    def finish(self) -> None:
        for client in self.clients:
            client.stop_sending()
        with contextlib.suppress(TimeoutError):  # the checks say what is missing
            until(lambda: not any(client.missing() for client in self.clients), 180, "all messages arrive")
        for client in self.clients:
            missing, count = sorted(client.missing()), len(client.times(True, 0))
            check(f"{client.name} has received every acknowledged message", not missing, f"{count - len(missing)} of {count}", str(missing))
            client.kill()
