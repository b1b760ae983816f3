"""`crocket where` says that a calm hand-over holds a message back."""

import json
import re

from harness.machines import until
from harness.protocols.remoting import COMMIT, NOT_FOUND, PULL, Remoting
from harness.servers import NAMES, crocket, servers

QUEUE = dict(consumerGroup="billing", topic="orders", queueId=0)
HELD = re.compile(r"not consumed yet: \d+ messages? (is|are) in front of it; held back by the group's handover")
GET_HANDOVER = 7700130
given = [0]  # offsets; more than one if the hand-over is slow to begin


def pull(offset):
    """Returns whether a message came."""
    how = dict(queueOffset=offset, maxMsgNums=1, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subVersion=0)
    return first.at(broker, PULL, dict(QUEUE, **how, subscription="*", expressionType="TAG"), good=(0, NOT_FOUND))[0] == 0


def has_list():
    """Members that join before the broker has made the group's first list are all in it, without a hand-over."""
    state = json.loads(first.at(broker, GET_HANDOVER, dict(consumerGroup="billing"))[2])
    return any(member["listed"] for member in state["members"])


def send_next():
    first.send("orders", "later", key=f"later{len(given)}")


def where(options=""):
    """Tells of the first message that the member has not got. Pulling an earlier one again would end the hand-over."""
    if pull(len(given)):
        given.append(len(given))
        send_next()
    return crocket(f"where later{len(given)} -t orders {options}").stdout


servers.start("a", "server --data a --advertise 127.0.0.1 --remoting-port -1")
first, second = Remoting(NAMES), Remoting(NAMES)
crocket("admin updateTopic -b 127.0.0.1:10911 -t orders -r 1 -w 1")
crocket("admin updateSubGroup -c DefaultCluster -g billing --attributes +handover=calm,+handover.limit=60")
until(lambda: bool(first.brokers("orders")), 30, "the topic has a route")
broker = first.writer("orders")
first.join("orders", "billing")
first.at(broker, COMMIT, dict(QUEUE, commitOffset=0))
first.send("orders", "in work")
until(lambda: pull(0), 30, "the first member gets a message")
until(has_list, 30, "the first member has the queue")
second.join("orders", "billing")
send_next()
until(lambda: bool(HELD.search(where())), 30, "where tells of the hand-over")
until(lambda: '"heldBy": "handover"' in json.dumps(json.loads(where("--json"))), 30, "its JSON does, too")
assert not pull(len(given)), "the group gets a message during the hand-over"
