"""A master with fixed roles has lost its disk, and its slave has messages that it lacks. Neither copies from the other: crocket doctor
says why, and does not advise to start what runs.
"""

import shutil

from harness.brokers import SLAVE, await_slave, start_broker, start_name_server
from harness.servers import crocket, lines, will_say

start_name_server()
master = start_broker("master", "pair", brokerRole="SYNC_MASTER")
start_broker("slave", "pair", 10921, **SLAVE)
await_slave()
crocket("send orders -q", input=lines(1, 20))
will_say("^Nothing found", "doctor")

master.crash()
shutil.rmtree("master")
start_broker("master", "pair", brokerRole="SYNC_MASTER")
findings = will_say("replica of pair at 127.0.0.1:10921 has messages that its master does not have: ", "doctor")
assert "Start the missing" not in findings, findings
