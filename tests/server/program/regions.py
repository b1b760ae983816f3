"""A topic moves to a standby region and back: as planned, with a group, a delayed message and a retry; by force, after which the lost region returns with
messages that the other one lacks."""

import time

from harness.regions import await_copied, east, mirror, status, west
from harness.servers import crocket, page, says, servers, will_say

east.start()
west.start()
east.send(1, 100)
east.gets(1, 100)
east.send(101, 150)
mirror()
await_copied()
says('"brokerName":"east"', f"admin topicRoute -n {west} -t orders")
will_say("^readers ", f"groups -n {west}")
will_say("^orders +0.0 +0", f"top -n {west} --once")
says(r'^crocket_mirror_lag_seconds\{.*topic="orders"', page("127.0.0.3:8080/metrics"))
says(r'"mirrored":\[\{"topic":"orders"', page("127.0.0.3:8080/api/cluster"))

# As planned: there ...
east.send(161, 161, options="--delay 9s")
crocket(f"consume -n {east} orders -g failing --fail --delay-level 2 --count 1")
west.switch()
says("^readers +0 +5[01] ", f"groups -n {west}")
says('"brokerName":"west"', f"admin topicRoute -n {east} -t orders")
crocket("send --address 127.0.0.2:10911 orders -q -m 151")
east.send(152, 160)
east.gets(101, 161)
will_say("^orders +back +0 +0.0 +0 ", status)
says('"reconsumeTimes":1.*MIRRORED_LATE|MIRRORED_LATE.*"reconsumeTimes":1', f"consume -n {west} orders -g failing --count 161 --timeout 40s --json")

# ... and back.
west.send(162, 170)
west.gets(162, 170)
east.switch()
says("is the primary region of these topics", f"mirror switch --to {east}")
west.send(171, 180)
west.gets(171, 180)
will_say("^orders +forward +0 ", status)
says("^180 different, 180 in all", east.stored())

# By force, after messages that the mirror has missed.
will_say("^readers +0 +0 ", f"groups -n {east}")
time.sleep(4)  # offsets are copied every 3 s
servers["mirror"].end()
east.send(191, 200)
servers["east"].crash()
says("nothing was changed.*--force", f"mirror switch --to {west}")
says("add --yes", f"mirror switch --to {west} --force")
says("topic orders may lack the messages since", f"mirror switch --to {west} --force --yes")
west.send(181, 190)
west.gets(181, 190)
east.start()
will_say("^orders +back +[0-9]+ +[0-9.]+ +10 +the former primary region is not a standby yet", status)
mirror()
west.gets(191, 200)
will_say('"brokerName":"west"', f"admin topicRoute -n {east} -t orders")
will_say("^orders +back +0 ", status)
servers["mirror"].terminate()
mirror()
east.switch()
east.send(201, 210)
east.gets(201, 210)
