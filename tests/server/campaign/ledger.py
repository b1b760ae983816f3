"""What was promised, what was delivered, and the one checker that compares them."""

import enum
from dataclasses import dataclass, field, replace


class Must(enum.Enum):
    COME = "come"  # the operation was acknowledged
    STAY_AWAY = "stay away"  # rolled back, recalled, deleted or consumed
    NOTHING = "nothing"  # no response came, or delivery is at least once


@dataclass
class Promise:
    must: Must
    not_before_ms: int = 0
    ordered: bool = False  # comes after the ordered messages that were promised before it
    key: str = ""  # by which crocket where finds it
    undecided: bool = False  # it is not in its topic until its producer has answered a check


@dataclass
class Ledger:
    """The promises of one kind of message through one protocol. Messages are known by their bodies."""

    promises: dict[str, Promise] = field(default_factory=dict)
    deliveries: dict[str, int] = field(default_factory=dict)  # store time of the first delivery, in the order of arrival

    def promise(self, body, must, **details):
        self.promises[body] = replace(self.promises.get(body, Promise(must)), must=must, **details)

    def expect_order(self, bodies):
        for body in bodies:
            self.promises[body] = replace(self.promises.pop(body), ordered=True)

    def deliver(self, body, stored_ms=0):
        self.deliveries.setdefault(body, stored_ms)

    def missing(self):
        return [body for body, p in self.promises.items() if p.must is Must.COME and body not in self.deliveries]

    def violations(self):
        """Returns the bodies for each way in which a promise is broken."""
        known = {body: (self.promises[body], stored) for body, stored in self.deliveries.items() if body in self.promises}
        came = [body for body, (p, _) in known.items() if p.ordered]
        sent = [body for body in self.promises if body in came]
        found = {
            "lost": self.missing(),
            "never sent": [body for body in self.deliveries if body not in known],
            "must not come": [body for body, (p, _) in known.items() if p.must is Must.STAY_AWAY],
            "early": [body for body, (p, stored) in known.items() if 0 < stored < p.not_before_ms],
            "out of order": [body for body, expected in zip(came, sent, strict=True) if body != expected],
        }
        return {how: bodies for how, bodies in found.items() if bodies}
