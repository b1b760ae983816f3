"""rate and window"""

import json
import time

from harness.protocols import patiently

from . import COUNT, CREATE_GROUP, GRPC, HTTP, REMOTING, Kind

COMMIT, GET_GROUP = 15, 352
LIMITS = {"consume.rate": "1", "consume.window": "2"}
POLICY = dict(groupRetryPolicy=dict(type="EXPONENTIAL"), retryPolicyForPulls=True)


class Case(Kind):
    first_s = None  # when the call began that got the first message

    def set_group(self, addresses):
        attributes = {f"+{name}": value for name, value in LIMITS.items()}
        for address in addresses:
            self.admin.ask(address, CREATE_GROUP, {}, json.dumps(dict(POLICY, groupName=self.group, attributes=attributes)).encode())

    def create_group(self):
        self.set_group(self.homes())
        for address in self.homes():  # the mirror finds the groups of a topic by their offsets, and libcrocket has not committed yet
            self.admin.ask(address, COMMIT, dict(consumerGroup=self.group, topic=self.topic, queueId=0, commitOffset=0))

    def fail(self, how, details):
        self.trial.result.fail(f"delivery:{self.kind}:{self.protocol}", how, details)

    def check_group(self):
        for broker in self.admin.brokers(self.topic):
            group = json.loads(self.admin.ask(broker.address, GET_GROUP, dict(group=self.group))[2])
            if group["attributes"] != LIMITS or not group.get("retryPolicyForPulls"):
                self.fail("lost", f"the group's settings on {broker.name}: {group}")

    def end(self):
        patiently(self.check_group)

    def collect(self):
        """Only the harness's own consumers get their messages in this call, so that it has their times."""
        before = len(self.ledger.deliveries)
        if before == 0:  # before the call, which can deliver a message and then fail
            self.first_s = time.monotonic()
        super().collect()
        count = len(self.ledger.deliveries)
        is_measured = self.protocol in (*REMOTING, *GRPC, *HTTP)
        if is_measured and before < count == COUNT and time.monotonic() - self.first_s < COUNT - 2:
            self.fail("early", f"{count} messages in {time.monotonic() - self.first_s:.1f} s, at a limit of 1 a second")
