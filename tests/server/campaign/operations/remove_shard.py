"""the shard with the pending messages is removed while consumers run, and its machines are switched off"""

import time
from concurrent.futures import ThreadPoolExecutor

from . import ON_SHARD, PEERS, SHARD, Operation, finish, scale_and_finish, shard_command
from .add_shard import ADD

REMOVE = ("removeShard", "two", "--discard-retained", "--accept-risks")
HOLDING = ("long-lived", "retained", "static-topic", "dead-letter", "resent", "lane", "replay", "settings", "users", "deleted-topic", "deleted-group")


class Row(Operation):
    topologies = (ON_SHARD,)
    seconds = 50  # after the time for which a drained topic stays in any case
    is_random = False
    moves_topics = removes_brokers = True
    has_traffic = False  # the consumers use the connections
    left_out = (*scale_and_finish.STAYING, *HOLDING)
    limit = "messages that no group consumes, or that stay after their consumption, hold the shard and are left out here"

    def begin(self, trial):
        finish(shard_command(trial, *ADD))

    def disturb(self, trial):
        """Called before the command that has to succeed."""

    def run(self, trial):
        self.disturb(trial)
        command, end = shard_command(trial, *REMOVE), time.monotonic() + 400
        with ThreadPoolExecutor(1) as reader:
            removal = reader.submit(finish, command)
            while not removal.done():
                if time.monotonic() > end:
                    command.kill()
                trial.each(lambda case: case.is_settled(), trial.cases)
                time.sleep(1)
            removal.result()
        for number in SHARD:
            trial.cluster[number].kill()
        trial.topology = trial.topology._replace(brokers=PEERS.brokers)
        trial.homes = PEERS.homes

    def excuse(self, kind, case):
        case.has_messages = False  # the tools say nothing of consumed messages once their broker is gone
