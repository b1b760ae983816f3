"""long-lived topic"""

import contextlib
import time

from harness.protocols import FAILURES, frames, patiently
from harness.protocols.remoting import NOT_FOUND, OFFSET_MOVED, PULL, RETRY_AT_ONCE

from ..ledger import Must
from . import plain

READABLE_S = 40  # a new master may have to fetch retained messages first


class Case(plain.Case):
    """Its messages stay readable after they are consumed, unless an operator gives them up."""

    attributes = "+reserve.time=8760"
    outlives_log = is_long_lived = True
    is_given_up = False

    def promised(self):
        return {body for body, promise in self.ledger.promises.items() if promise.must is Must.COME}

    def stored_at(self, broker, queue):
        fields = dict(consumerGroup="TOOLS_CONSUMER", topic=self.topic, queueId=queue, maxMsgNums=32, sysFlag=4, commitOffset=0)
        fields |= dict(suspendTimeoutMillis=0, subVersion=0, subscription="*", expressionType="TAG")
        offset, before = 0, -1
        while offset > before:
            _, header, body = self.admin.at(broker, PULL, dict(fields, queueOffset=offset), good=(0, NOT_FOUND, RETRY_AT_ONCE, OFFSET_MOVED))
            yield from (record["body"] for record in frames.records(body))
            offset, before = int(header["nextBeginOffset"]), offset

    def unreadable(self):
        """Returns the promised messages that a reader of the whole topic does not get."""
        queues = [(broker, queue) for broker in self.admin.brokers(self.topic) for queue in range(broker.read_queues)]
        return self.promised() - {body for place in queues for body in self.stored_at(*place)}

    def recorded(self):
        """Returns how many of its messages the discard journals have as given up."""
        records = [row["record"] for row in self.trial.cluster.json("admin", "listDiscards", "-t", self.topic).get("discards", ())]
        return sum(record["count"] for record in records if record["reason"] == "deleted" and not record.get("group"))

    def lost(self):
        missing, end = self.promised(), time.monotonic() + READABLE_S
        while True:
            with contextlib.suppress(*FAILURES):
                missing = self.unreadable()
                if self.is_given_up and len(missing) <= self.recorded():
                    return set()
            if not missing or time.monotonic() > end:
                return missing
            time.sleep(1)

    def check_refusal(self, done):
        """done: a command that would have deleted its messages."""
        assert done.returncode == 1 and "--discard-retained" in done.stdout + done.stderr, f"{self.topic}: {done}"
        assert not (lost := self.lost()), f"the command has refused, but {sorted(lost)} are gone"
        assert not patiently(self.recorded), f"the command has refused, but the journal has messages of {self.topic}"

    def violations(self):
        how = "gone without a record" if self.is_given_up else "not retained"
        return super().violations() | ({how: sorted(lost)} if (lost := self.lost()) else {})
