"""dead letter"""

from harness.protocols import Refused, patiently

from . import COUNT, HTTP, REMOTING, retry

MAX_OFFSET = 30


class Case(retry.Case):
    group_settings = dict(retryMaxTimes=0)  # the SDK cannot name a dead letter
    waits = lives_as_retry = False
    outlives_log = True  # until they are resent or purged
    ends_as = "deadLetter"

    def begin(self):
        self.has_reasons = self.protocol in REMOTING
        self.take_all(lambda: self.client.fail(self.topic, self.group, dead=True))
        if self.protocol in HTTP:
            patiently(self.receive_once_more)
        self.begun = True

    def receive_once_more(self):
        """The receive after the last attempt makes the dead letter."""
        assert not list(self.client.receive(self.topic, self.group, 10)), "a message comes after its last attempt"
        ends = [self.admin.ask(home, MAX_OFFSET, dict(topic=f"%DLQ%{self.group}", queueId=0))[1]["offset"] for home in self.homes()]
        if sum(map(int, ends)) < COUNT:
            raise Refused("not all messages are dead letters")

    def delivered(self):
        return self.dead_letters() if self.begun else super().delivered()

    def dead_letters(self):
        for message in self.admin.consume(f"%DLQ%{self.group}", "TOOLS_CONSUMER"):
            reason = message.handle[1]["properties"].get("__FAILURE_REASON", "")
            assert reason.startswith("cannot handle") or not self.has_reasons, f"the dead letter {message.body!r} has lost its reason"
            yield message
