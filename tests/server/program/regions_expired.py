"""The log expires in the home before it is mirrored, and in the copy before it is consumed. That loses messages only with a topic's own
retention, and the audit finds those. A server deletes nothing in its first minute.
"""
# label: patient

import re
from pathlib import Path

from harness.machines import until
from harness.regions import await_copied, east, mirror, status, west
from harness.servers import crocket, lines, says, servers, will_say

east.start()
west.start(fileReservedTime=0, cleanResourceInterval=1000, mappedFileSizeCommitLog=1 << 20, deleteWhen=";".join(lines(0, 23, 2).split()))
west.send(1, 20, "ord_hole")
west.send(1, 20, "ord_gone")
east.send(1, 20)
east.gets(1, 20)
mirror()
await_copied("ord_hole", "back")
await_copied("ord_gone", "back")
east.send(1, 800, width=4000)
await_copied()
servers["mirror"].end()

# A reset moves the mirror's group forward as expiry does, but the messages are still there.
east.send(1, 8, "resets")
east.admin("resetOffsetByTime -g CID_RMQ_SYS_MIRROR_TO_DefaultCluster -t resets -s now")
mirror("--topics resets")  # without --standby, which would send the reader to east
will_say("^8 different, 8 in all", west.stored("resets"))
servers["mirror"].end()

west.send(101, 120, "ord_gone")  # all of these will expire, so no later message leads the mirror past them
west.gets(1, 20, "ord_hole")
last = max(Path("west/commitlog").glob("0*"))
west.send(1, 800, "ord_hole", width=4000)
west.gets(1, 800, "ord_hole")
until(lambda: not last.exists(), 120, "the log expires")
assert not re.search("^(hole|unread):", text := status(), re.M), text

for topic in "ord_hole", "ord_gone", "orders":
    crocket(f"set topic {topic} --retention 1s -n {west}")
will_say("^hole:ord_hole: the copy lacks [0-9]+ messages", status)
will_say("^hole:ord_gone: the copy lacks 20 messages", status)
will_say("^unread:orders: broker west has deleted the copies of [0-9]+ messages that group readers", status)
says("nothing was changed.*--accept unread:orders", f"mirror switch --to {west} --topics orders")
mirror()
will_say("^ord_hole +back +0 +0.0 +0 +the copy lacks", status)
says("nothing was changed.*--accept hole:ord_hole", f"mirror switch --to {east} --topics ord_hole --accept hole:orders,unread:ord_hole")
# Only west has the short retention, so that east keeps what it has.
says("is the primary region of 2 topics", f"mirror switch --to {east} --accept hole:ord_hole,hole:ord_gone,settings:ord_hole,settings:ord_gone")
east.send(21, 24, "ord_gone")
says("^24 different, 24 in all", east.stored("ord_gone"))
will_say("^ord_gone +forward +0 +0.0 +0 +expire.after is not set in the primary region and 1 in the copy *$", status)
