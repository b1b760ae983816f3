"""ordered, and reset after a move"""

import time

from harness.protocols import patiently

from . import LIBRARIES, Kind

READ_S = 90


class Case(Kind):
    """The group reads messages from before and after the move, is reset to the start, and has to get them in order again."""

    protocols = ("remoting",)
    others = "brokers keep the order of all protocols in one place; `broker/test_queue_turns`"
    without = dict.fromkeys(LIBRARIES, "its consumer would hide the second delivery")
    needs_move = True
    has_messages = False  # all are consumed before the tools are asked
    attributes = "+message.type=FIFO"
    group_settings = dict(consumeMessageOrderly=True)
    replayed = ()

    def delivered(self):
        """One message from each queue in turn, as with several threads."""
        self.client.lock(self.topic, self.group, self.client.id)
        return self.client.consume(self.topic, self.group, most=1)

    def begin(self):
        for body in self.bodies("earlier"):
            self.send(body, order="row")

    def end(self):
        later = [self.send(body, order="row").body for body in self.bodies("later")]
        end = time.monotonic() + READ_S
        while not self.is_settled() and time.monotonic() < end:
            time.sleep(0.2)
        patiently(lambda: self.trial.cluster.tool("reset", "group", self.group, "--topic", self.topic, "--to", "1h"))
        self.replayed, end = [], time.monotonic() + READ_S
        while later[-1] not in self.replayed and time.monotonic() < end:
            patiently(lambda: self.replayed.extend(message.body for message in self.delivered()))

    def violations(self):
        """The earlier messages may have left with their shard, but then none of them comes."""
        replayed, everything = list(dict.fromkeys(self.replayed)), self.bodies("earlier") + self.bodies("later")
        is_right = replayed == everything or (replayed == self.bodies("later") and self.trial.operation.removes_brokers)
        return super().violations() | ({} if is_right else {"out of order after the reset": replayed or ["none"]})
