"""purgeTopic and expire.after as an operator sees them: dry run, where, the journal, doctor, dead letters, and a mirror's copy."""

import re
import time

from harness.regions import direction, east, mirror, status, west
from harness.servers import crocket, output, says, servers, will_say

PURGE, RESEND, DEAD = f"admin purgeTopic -n {east} -t orders", f"admin resendDeadLetters -n {east} -g readers", "%DLQ%readers"
east.start()
west.start()
east.topic("orders")
east.topic("prices", "-a +expire.after=1")
east.send(1, 10)
east.gets(1, 10)
east.send(11, 11, options="--key eleven")
east.send(1, 1, "prices", "--key old")
east.send(99, 99, options="--delay 30d")
mirror("--topics ord*")
will_say("^11 different", west.stored())
servers["mirror"].end()
east.send(50, 53)  # these are purged before they are mirrored

will_say("delayed messages that stay.* 1", f"{PURGE} --dry-run")
says("messages.* 15 -> 0", f"{PURGE} --dry-run")
says("after 1970", f"{PURGE} --before 0")
says("past time", f"{PURGE} --before {time.time() + 60:.0f}000")
says("purged messages.* 0", f"{PURGE} --before 1h")
says("^15 different", east.stored())
says('"purged": *15', f"{PURGE} --json")
says("^0 different", east.stored())
says("readers +not delivered: purged by an operator", f"where -n {east} eleven")
says("purged by an operator", f"admin listDiscards -n {east}")
east.admin("updateSubGroup -c DefaultCluster -g later")
east.admin("cloneGroupOffset -s readers -d later -t orders")
says("later .*before it was purged", f"where -n {east} eleven")

# The mirror was down, and more was sent meanwhile.
east.send(12, 15)
says("purged in the primary region, but not in the copy", status)
mirror("--topics ord*")
will_say("^4 different, 4 in all", west.stored())
east.gets(12, 15)
will_say("older than the topic.s retention", f"where -n {east} old")
crocket(f"mirror {direction()} --topics ord* --status")
will_say("topic orders.*group readers.*purged by an operator", f"doctor -n {east}")
assert not re.search("messages-expire|discarded-", output(f"doctor -n {east} --json"))

east.topic(DEAD)
east.send(1, 3, DEAD)
says("cannot be used with", f"{RESEND} --purge -s 1h")
says("no consumer", f"{RESEND} --purge")
servers.spawn("consumer", f"consume -n {east} orders -g readers")
will_say("^readers +1 ", f"groups -n {east}")
east.admin("updateSubGroup -c DefaultCluster -g readers -q 0")
says("retryQueueNums=0", f"{RESEND} --purge")
says("retryQueueNums=0", RESEND)
east.admin("updateSubGroup -c DefaultCluster -g readers -q 1")
says("^3 sent back and purged", f"{RESEND} --purge")
says("^0 sent back and purged", f"{RESEND} --purge")

# Dead letters in a queue that cannot be read are not sent back, so they have to stay.
for queue in 3, 2, 1, 0:
    east.send(4 + queue * 2, 5 + queue * 2, DEAD, f"--queue {queue}")
east.admin(f"updateTopic -c DefaultCluster -t {DEAD} -r 2 -w 4")
will_say('readQueueNums": *2', f"admin topicRoute -n {east} -t {DEAD}")
says("other messages of that time", f"{RESEND} --purge")
east.topic(DEAD)
will_say("^8 different", east.stored(DEAD))

# A deletion does not undo a purge.
east.topic("notes")
east.send(1, 8, "notes")
east.admin("purgeTopic -t notes")
east.send(9, 11, "notes")
east.admin("deleteTopic -c DefaultCluster -t notes")
says("has 3 messages", f"admin restoreTrash -n {east} -t notes --as notes-old")
says("has 3 messages", f"admin restoreTrash -n {east} -t notes")
