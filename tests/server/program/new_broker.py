"""A new broker takes the settings of a group from the others: also if a consumer has created the group on it before its election, and if
the broker that has the settings has no master at first.
"""

import json
import time

from harness.brokers import CONTROLLER, ELECTED, SLAVE, start_broker, start_controller, start_name_server
from harness.protocols.frames import Connection
from harness.protocols.remoting import HEARTBEAT
from harness.servers import crocket, will_say

start_name_server()
start_controller()
start_broker("a-slave", "a", 10921, **SLAVE)
master = start_broker("a", "a")
crocket("admin updateSubGroup -b 127.0.0.1:10911 -g shop --attributes +consume.rate=50")
master.end()

new = start_broker("b", "b", 10931)
time.sleep(3)  # it has asked by now
start_broker("a", "a")
will_say("took the settings of 1 groups from broker a", new.log)

# The second replica of c is not elected while the first one is away.
first = start_broker("c1", "c", 10941, **ELECTED)
will_say("is master of c", first.log)
first.end()
second = start_broker("c2", "c", 10951, **ELECTED)
consumer = dict(groupName="shop", consumeType="CONSUME_PASSIVELY", messageModel="CLUSTERING", subscriptionDataSet=[])
Connection("127.0.0.1:10951", 60).ask(HEARTBEAT, {}, json.dumps(dict(clientID="one", consumerDataSet=[consumer])).encode())
will_say("created subscription group shop on its first use", second.log)
time.sleep(3)
crocket(f"admin updateControllerConfig -a {CONTROLLER} -k enableElectUncleanMaster -v true")
will_say("took the settings of 1 groups", second.log)
