"""The discard journal of a master and its slave: a damaged message is a finding on whichever of them remains, until it is acknowledged;
records reach a new replica, come back from it, and are in a backup.
"""

import re
from pathlib import Path

from harness.brokers import FIRST_LOG, SLAVE, await_slave, create_topic, start_broker, start_name_server
from harness.servers import crocket, says, servers, will_say

LOST = re.escape("1 message of topic orders (queue 0, offset 5) for the group shop: damaged")


def start_master():
    return start_broker("master", "pair", brokerRole="SYNC_MASTER")


def start_slave():
    start_broker("slave", "pair", 10921, **SLAVE)
    await_slave()


def change_log(old, new):
    servers["master"].end()
    log = Path("master", FIRST_LOG)
    log.write_bytes(log.read_bytes().replace(old, new))
    start_master()


start_name_server()
start_master()
create_topic("orders")
says("success", "admin updateSubGroup -c DefaultCluster -g shop")
crocket("send orders -q", input="".join(f"order-{number}-body\n" for number in range(10)))
change_log(b"order-5-body", b"Xrder-5-body")

will_say('"maxOffset":10', "admin topicStatus -t orders --json")
says("order-9-body", "consume orders -g shop --count 9")
will_say(LOST, "doctor")
will_say(f"not delivered: {LOST}", servers["master"].log)
will_say('"discarded":1', "topic orders --json")
will_say('"from":5,"to":6', "admin listDiscards --findings -g shop --json")
will_say("acknowledge findings", "admin acknowledgeDiscards --dry-run")
crocket("store backup master copy")
assert any(b'"damaged"' in file.read_bytes() for file in Path("copy/config").glob("discards.json*")), "the backup lacks the journal"

# The slave cannot copy a damaged log, so that is repaired first.
change_log(b"Xrder-5-body", b"order-5-body")
start_slave()
will_say(f"finding .*{LOST}", "admin listDiscards -b 127.0.0.1:10921")

# A master without the record, as after a failover to a replica that was behind, gets it from its slave.
servers["master"].end()
for file in Path("master/config").glob("discards.json*"):
    file.unlink()
start_master()
will_say(LOST, "admin listDiscards -b 127.0.0.1:10911")
await_slave()
will_say("acknowledged 1 finding", "admin acknowledgeDiscards")
will_say("^Nothing found", "doctor")

# A slave recognizes its master by its newest message, also if that is purged.
crocket("admin sendMessage -t orders -p newest")
will_say("^purged topic", "admin purgeTopic -t orders")
servers["slave"].end()
start_slave()

crocket("admin sendMessage -t orders -k late -p body")
crocket("admin skipAccumulatedMessage -g shop -t orders")
will_say("shop +not delivered: skipped by an operator", "where late")
servers["master"].crash()
will_say(f"acknowledged .*{LOST}", "admin listDiscards -b 127.0.0.1:10921")
says("for the group shop: skipped by an operator", "admin listDiscards -b 127.0.0.1:10921")
assert servers["slave"].end() == 0
