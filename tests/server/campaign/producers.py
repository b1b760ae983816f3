"""Three unmodified producers, of Java (FailOver in tests/e2e/java) or of libcrocket (tests/e2e/clib/failover.c), and what became of their sends."""

import os
import re
import subprocess
import threading
import time
from typing import NamedTuple

from harness.cluster import java_command

from .peers import GROUP_NAMES, TOPIC

LANES = ("any queue, defaults", "one queue, routes every 1 s", "one queue, defaults")  # the one queue is at the first group


class Send(NamedTuple):
    began: int  # Unix time in ms
    ended: int
    failed: bool


def wall_ms():
    return int(time.time() * 1000)


class Producers(threading.Thread):
    def __init__(self, cluster, client, *more):
        super().__init__(daemon=True)
        program = [f"{cluster.built}/tests/clib_failover", f"namesrv={cluster.name_servers}"] if client == "c" else java_command("FailOver")
        with open(f"{cluster.folder}/producers.log", "wb") as log:
            self.process = subprocess.Popen(
                [*program, f"topic={TOPIC}", f"group={GROUP_NAMES[0]}", *more],
                env={**os.environ, "CROCKET_E2E_NAMESRV": cluster.name_servers},
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
                start_new_session=True,  # as the servers
            )
        self.lanes = [[] for _ in LANES]  # the sends of each
        self.start()

    def run(self):
        for line in self.process.stdout:
            if said := re.fullmatch(r"(failed )?([012]) (\d+) (\d+)\n", line):
                self.lanes[int(said[2])].append(Send(int(said[3]), int(said[4]), bool(said[1])))

    def end(self):
        self.process.kill()
        self.join()
