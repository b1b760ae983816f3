"""A name server and a broker that hang, the first ones in each list, cost a tool less than 2 s in all; twice that is allowed here,
beside other tests.
"""
# label: patient

import os
import subprocess
import sys

from harness.brokers import SMALL
from harness.isolation import MISSED
from harness.machines import suspend
from harness.servers import NAMES, crocket, servers, will_say

COMMANDS = "top --once", "topic T", "doctor", "history", "health", "send T --broker well -m hello", "tail T --from-beginning --end"


def is_slow(command):
    try:
        crocket(command, check=False, seconds=4)
    except subprocess.TimeoutExpired:
        print(f'missed: "{command}" takes more than 4 s')
        return True
    return False


servers.start("well", "server --data well --console-port -1", **SMALL, brokerName="well")
crocket(f"send T -n {NAMES} -m hello")
servers.start("hangs", "server --data hangs --console-port -1 --port-offset 100", **SMALL, brokerName="hangs", namesrvAddr=NAMES)
will_say("hangs", f"admin clusterList -n {NAMES}")
suspend(servers["hangs"])
os.environ["NAMESRV_ADDR"] = f"127.0.0.1:9976;{NAMES}"
if sum(map(is_slow, COMMANDS)):
    sys.exit(MISSED)
