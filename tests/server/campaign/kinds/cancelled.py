"""cancelled by an operator"""

import itertools
import json

from harness.protocols import Refused, patiently

from ..ledger import Must
from . import COUNT, LIBRARIES, Kind

LIST_DELAYED_MESSAGES, CANCEL_DELAYED_MESSAGES = 7700158, 7700159


class Case(Kind):
    protocols = ("remoting",)
    others = "only tools cancel"
    without = dict.fromkeys(LIBRARIES, others)
    attributes = "+message.type=DELAY"
    waits = True

    def begin(self):
        bodies = (f"{self.topic} cancelled {number}" for number in itertools.count())
        for _ in range(COUNT):  # after a failed send or cancellation a message may come, so each attempt has another body
            patiently(lambda: self.send_and_cancel(next(bodies)))

    def send_and_cancel(self, body):
        message = self.send(body, Must.NOTHING, seconds=0, at_ms=self.later_ms(0.8))
        if any(machine.crocket != self.trial.options.crocket for machine in self.trial.servers()):  # 0.6.0 can only recall
            self.client.recall(message)
        elif self.cancel(message.handle[2]) != ["cancelled"]:
            raise Refused("the message is not cancelled")
        self.ledger.promise(body, Must.STAY_AWAY)

    def cancel(self, message_id):
        states = []
        for broker in self.admin.brokers(self.topic):
            listed = self.admin.at(broker, LIST_DELAYED_MESSAGES, dict(topic=self.topic), json.dumps(dict(id=message_id, max=1)).encode())[2]
            results = self.admin.at(broker, CANCEL_DELAYED_MESSAGES, dict(topic=self.topic), listed)[2]
            states += [message["state"] for message in json.loads(results)["messages"]]
        return states
