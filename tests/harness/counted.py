"""A topic with numbered messages, of which every acknowledged one has to stay, whatever happens to the server."""

import json
import subprocess
import threading
from collections.abc import Callable

from .machines import until
from .servers import CROCKET, START_S, crocket, lines

BATCH, BODY_BYTES = 250, 500


class CountedTopic:
    def __init__(self, name: str) -> None:
        self.name, self.tried = name, 0
        self.acknowledged: set[str] = set()  # ids
        crocket(f"create topic {name}")

    def send_batch(self) -> None:
        bodies = lines(self.tried, self.tried + BATCH - 1, BODY_BYTES)
        self.tried += BATCH
        said = subprocess.run([CROCKET, "send", self.name], input=bodies, text=True, capture_output=True).stdout
        self.acknowledged |= {line.split()[0] for line in said.splitlines() if "SEND_OK" in line}

    def send_until(self, event: Callable[[], object]) -> None:
        """The event comes after a thousand messages, while more are being sent."""
        enough, is_over = len(self.acknowledged) + 1000, threading.Event()

        def send() -> None:
            while not is_over.is_set():
                self.send_batch()

        sender = threading.Thread(target=send)
        sender.start()
        try:
            until(lambda: len(self.acknowledged) >= enough, START_S, "messages are acknowledged", every=0.05)
            event()
        finally:
            is_over.set()
            sender.join()

    def count(self) -> str:
        """Asserts that all are there, and returns that in words."""
        stored = [json.loads(line) for line in crocket(f"tail {self.name} --from-beginning --complete --json").stdout.splitlines()]
        lost = self.acknowledged - {one["msgId"] for one in stored if len(one["body"]) == BODY_BYTES and int(one["body"]) < self.tried}
        assert not lost, f"{len(lost)} of {len(self.acknowledged)} acknowledged messages are lost or damaged"
        return f"all {len(self.acknowledged)} acknowledged messages are there"
