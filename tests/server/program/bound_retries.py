"""--retries and --retry-delays beat the defaults of clients, but not what an application has chosen. Other tools only move such a bound."""

from harness.machines import until
from harness.protocols.remoting import SEND_BACK, Remoting
from harness.servers import NAMES, crocket, says, servers

BROKER, MAX_OFFSET = "127.0.0.1:10911", 30


def is_dead(group):
    return Remoting(NAMES).ask(BROKER, MAX_OFFSET, dict(topic=f"%DLQ%{group}", queueId=0))[1]["offset"] != "0"


def java_gives_up(group, most=16):
    Remoting(NAMES).ask(BROKER, SEND_BACK, dict(offset=offset, group=group, delayLevel=0, maxReconsumeTimes=most, unitMode=False))
    return is_dead(group)


def attempts(group, options):
    says("ordered consumers go on with the next", f"create group {group} --retries 2 --retry-delays 100ms")
    consumer = servers.spawn(group, f"consume orders -g {group} --fail {options}")
    until(lambda: is_dead(group), 35, "the last attempt fails")  # the default delays are 10 and 30 s
    return consumer.log().count("a-lamp")


servers.start("a", "server --data a --advertise 127.0.0.1", timerPrecisionMs=100)
crocket("create topic orders --queues 1")
until(lambda: Remoting(NAMES).brokers("orders"), 30, "the topic has its route")
offset = int(Remoting(NAMES).send("orders", "a-lamp").handle[1]["msgId"][-16:], 16)
crocket("create group bound --retries 0")
crocket("create group changed --retries 1")
for name in "older", "changed":
    crocket(f"admin updateSubGroup -c DefaultCluster -g {name} -r 0")
crocket("create group older --retries 0")
servers["a"].end()
servers.start("a", "server --data a --advertise 127.0.0.1", timerPrecisionMs=100)
assert not java_gives_up("bound", 5) and java_gives_up("bound")
assert java_gives_up("changed") and not java_gives_up("older")
crocket("set group older --retries 0")
assert java_gives_up("older")
assert attempts("pulls", "") == attempts("pops", "--pop") == 3
assert attempts("chosen", "--max-attempts 17") == 17
