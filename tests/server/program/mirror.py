"""Two mirrors copy the same topic while one of them dies, and the target hangs and dies: each message is in the target once, at the same
offset. A group goes on there at the next message.
"""

import signal
import subprocess
import time
from pathlib import Path

from harness.brokers import stored
from harness.machines import suspend
from harness.servers import CROCKET, START_S, crocket, lines, servers, will_say

SOURCE, TARGET = "127.0.0.2:9876", "127.0.0.3:9876"
MIRROR = f"mirror --from {SOURCE} --to {TARGET} --topics ord* --brokers a=b"


def start(cluster, host, broker):
    command = f"server --data {cluster} --listen {host} --advertise {host} --grpc-port -1 --remoting-port -1 --console-port -1"
    keys = dict(enableLmq="true", enableMultiDispatch="true", mappedFileSizeCommitLog=16 << 20)
    return servers.start(cluster, command, brokerName=broker, brokerClusterName=cluster, **keys)


def messages(names):
    return sorted(stored("orders", rf"-n {names} --format %q,%o,%k,%s\n"))


start("source", "127.0.0.2", "a")
target = start("target", "127.0.0.3", "b")
crocket(f"send -n {SOURCE} orders", input=lines(1, 999))
crocket(f"send -n {SOURCE} orders -m 1000 --property INNER_MULTI_DISPATCH=%LMQ%device")
will_say("^orders +forward +1000 .*the target does not have the topic", f"{MIRROR} --status")
crocket(f"consume -n {SOURCE} orders -g readers --count 1000")

first = servers.spawn("first", MIRROR)
servers.spawn("second", MIRROR)
Path("input").write_text(lines(1001, 20000))
with open("input") as file:
    sender = subprocess.Popen([CROCKET, "send", "-n", SOURCE, "orders", "-q"], stdin=file)
time.sleep(0.3)  # the pauses only spread the faults: the result must be the same at any moment
suspend(target)
time.sleep(0.3)
target.send_signal(signal.SIGCONT)
first.crash()
time.sleep(0.2)
target.crash()
start("target", "127.0.0.3", "b")
assert sender.wait(START_S) == 0

will_say("^orders +forward +0 +0.0 +0 *$", f"{MIRROR} --status")
originals, copies = messages(SOURCE), messages(TARGET)
assert len(originals) == 20000
assert copies == originals, f"the target has {len(copies)} messages"
will_say("^readers +0 +19000 ", f"groups -n {TARGET}")
