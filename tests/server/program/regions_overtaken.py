"""A mirror whose knowledge is out of date does no harm: it has slept through switches, or the standby has lost its disk."""

import shutil
import signal
import time

from harness.machines import suspend
from harness.regions import await_copied, east, mirror, status, west
from harness.servers import says, servers, will_say


def sleeping_mirror(number):
    """Starts a mirror, which will not look at the topics again for 10 s, and stops it once it has copied this message to west."""
    east.send(number, number)
    mirror()
    await_copied()
    suspend(servers["mirror"])


def both_have(count, home, standby):
    """Once the mirror has noticed everything. A standby cannot be read, so it becomes the home."""
    servers["mirror"].send_signal(signal.SIGCONT)
    time.sleep(1)
    home.send(count, count)
    will_say("^orders +(forward|back) +0 ", status)
    servers["mirror"].end()
    says(f"^{count} different, {count} in all", home.stored())
    standby.switch()
    says(f"^{count} different, {count} in all", standby.stored())


east.start()
west.start()
east.send(1, 19)
sleeping_mirror(20)
west.switch()
east.switch()
both_have(21, east, west)
east.switch()

# It takes the messages of the new home for the last ones of a former home.
sleeping_mirror(22)
east.send(23, 40)
west.switch()
west.send(41, 59)
both_have(60, west, east)

# It takes the copies in the home for new messages.
sleeping_mirror(61)
west.switch()
west.send(62, 79)
east.switch()
both_have(80, east, west)
east.switch()

# A new standby gets all messages, not only those since the last switch.
servers["west"].crash()
shutil.rmtree("west")
west.start()
sleeping_mirror(81)
servers["mirror"].crash()
sleeping_mirror(82)
both_have(83, east, west)
