"""Why a consumer has failed on a message reaches the dead letter, and the tools show it as text."""

from harness.machines import until
from harness.protocols import frames, now_ms
from harness.protocols.remoting import NOT_FOUND, POLLING_TIMEOUT, POP, SEND_BACK, Remoting
from harness.servers import NAMES, crocket, printed, servers

CHANGE_INVISIBLE = 200053
GIVEN, KEPT = "KeyError: 'card'\n\x1b[2J<b>é</b>", "KeyError: 'card'  [2J<b>é</b>"
GROUPS = ("pulls", "pops", "ordered")


def start():
    servers.start("a", "server --data a --advertise 127.0.0.1 --remoting-port -1")
    return Remoting(NAMES)


def pop(group):
    """Returns the next record, and the header of the response."""
    found = []

    def once():
        how = dict(queueId=-1, maxMsgNums=1, invisibleTime=60000, pollTime=500, bornTime=now_ms(), initMode=0, order=group == "ordered")
        _, fields, body = client.at(broker, POP, dict(how, consumerGroup=group, topic="orders"), good=(0, NOT_FOUND, POLLING_TIMEOUT))
        found.extend((record, fields) for record in frames.records(body))
        return bool(found)

    until(once, 30, f"group {group} gets the message")
    return found[0]


def fail_popped(group):
    _, fields = pop(group)
    handle = f"0 {fields['popTime']} {fields['invisibleTime']} {fields['reviveQid']} 0 {broker.name} 0 0"
    place = dict(consumerGroup=group, topic="orders", queueId=0, offset=0, extraInfo=handle)
    client.at(broker, CHANGE_INVISIBLE, dict(place, invisibleTime=2000, failureReason=GIVEN))


def send_back(record, group, level, **more):
    client.at(broker, SEND_BACK, dict(offset=record["place"], group=group, delayLevel=level, **more))


def states():
    return {g["group"]: (g["state"], g.get("failure")) for g in printed("where order-17 -t orders")["messages"][0]["groups"]}


client = start()
crocket("admin updateTopic -b 127.0.0.1:10911 -t orders -r 1 -w 1")
for name in GROUPS:
    crocket(f"admin updateSubGroup -c DefaultCluster -g {name}")
until(lambda: bool(client.brokers("orders")), 30, "the topic has a route")
broker = client.writer("orders")
client.send("orders", "a lamp", key="order-17")
(first,) = client.consume("orders", "pulls")
send_back(first.handle[1], "pulls", 1, failureReason=GIVEN)
fail_popped("pops")
fail_popped("ordered")
until(lambda: [failure for _, failure in states().values()] == [KEPT] * 3, 30, "where tells why a retry waits")

servers["a"].end()
client = start()
retries = []
until(lambda: retries.extend(client.retries("orders", "pulls")) or bool(retries), 30, "the retry comes")
send_back(retries[0].handle[1], "pulls", -1)  # the last attempts give no reason, as if the consumer had crashed
for name in ("pops", "ordered"):
    send_back(pop(name)[0], name, -1)
until(lambda: states() == dict.fromkeys(GROUPS, ("deadLetter", KEPT)), 30, "where tells why they are dead letters")
assert crocket("where order-17 -t orders").stdout.count(f"  {KEPT}\n") == 3
for name in GROUPS:
    until(lambda name=name: bool(client.brokers(f"%DLQ%{name}")), 30, "the dead letters have a route")
    assert f"failure=[{KEPT}]  a lamp" in crocket(f"tail %DLQ%{name} --from-beginning --end").stdout
