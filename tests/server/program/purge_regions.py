"""A purge takes only what the operator's region has: nothing through a standby, and nothing that a lost primary still holds."""
# label: patient


from harness.regions import east, mirror, status, west
from harness.servers import says, servers, will_say

east.start()
west.start()
east.topic("orders")
east.send(1, 8)
mirror()
will_say("^orders +forward +0 ", lambda: status("--standby"))
will_say('"east"', f"admin topicRoute -n {west} -t orders")
says("in its primary region", f"admin purgeTopic -n {west} -t orders")
says("^8 different", east.stored())

servers["mirror"].end()
east.send(9, 14)
servers["east"].end()
west.switch("--force --yes")
will_say("purged messages +8", f"admin purgeTopic -n {west} -t orders")
east.start()
mirror()
will_say("^6 different, 6 in all", west.stored())
west.gets(9, 14)
will_say("purged 14 messages", servers["east"].log)
