"""transactional"""

import contextlib

from harness.protocols import FAILURES, Message, patiently

from ..ledger import Must
from . import ALL_BUT_HTTP, Kind

OUTCOMES = {"committed": Must.COME, "rolled back": Must.STAY_AWAY}


class Case(Kind):
    protocols = ALL_BUT_HTTP
    others = "HTTP has no transactions"
    attributes = "+message.type=TRANSACTION"
    begun = False
    guessed = None  # a check has rolled it back, and its owner commits after the operation

    def begin(self):
        for outcome, must in OUTCOMES.items():
            for body in self.bodies(outcome):
                sent = self.send(body, must, half=True)
                self.client.end_transaction(sent, must is Must.COME)
                if must is Must.STAY_AWAY:
                    self.rolled_back = sent
            for body in self.bodies(f"{outcome} by a check"):
                self.send(body, must, half=True)
                self.ledger.promise(body, must, undecided=True)
        self.begun = True
        if self.protocol == "remoting" and self.stays_in_its_log():  # so the half message is where its producer expects it
            self.guessed = self.send(f"{self.topic} overridden 0", half=True)
            self.client.end_transaction(self.guessed, False, fromTransactionCheck=True)

    def commit_late(self):
        former, *rest = self.guessed.handle
        [master] = [broker for broker in self.client.brokers(self.topic) if broker.name == former.name] or [former]
        self.client.end_transaction(Message(self.topic, self.guessed.body, handle=(master, *rest)), True)

    def end(self):
        """A commit after a rollback must deliver nothing."""
        with contextlib.suppress(*FAILURES):
            self.client.end_transaction(self.rolled_back, True)
        if self.guessed:
            patiently(self.commit_late)

    def send_meanwhile(self, body):
        sent = self.send(body := body.replace("meanwhile", "committed meanwhile"), seconds=0, half=True)
        self.ledger.promise(body, Must.COME, undecided=True)  # a commit has no response that could be relied on
        self.client.end_transaction(sent, True)

    def delivered(self):
        if self.begun:
            self.client.answer_checks(self.topic, lambda body: "committed" in body)
        return super().delivered()
