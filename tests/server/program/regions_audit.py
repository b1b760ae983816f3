"""Topics and brokers change under a mirror. Each change is mirrored, or is a finding that both regions show and that blocks the switch of only its topic."""

import re
import signal

from harness.machines import suspend
from harness.regions import await_copied, east, mirror, status, west
from harness.servers import crocket, page, says, servers, will_say

east.start(enableLmq="true", enableMultiDispatch="true")
west.start()
for name in "orders", "ord_again", "ord_gone", "ord_set", "ord_stuck":
    east.topic(name)
    east.send(1, 20, name)
east.topic("ord_lite", "-a +message.type=LITE")
mirror()
await_copied("ord_set")
await_copied()

# The new topic soon has more messages than the copy of the old one, and the mirror does not look in between.
suspend(servers["mirror"])
for n in range(21, 29):  # these end the mirror's waiting pulls, so that its next ones go to the new topic
    east.send(n, n, "ord_again", f"--queue {n % 4}")
east.admin("deleteTopic -c DefaultCluster -t ord_again")
east.topic("ord_again")
east.send(101, 200, "ord_again")
servers["mirror"].send_signal(signal.SIGCONT)
east.admin("deleteTopic -c DefaultCluster -t ord_gone")
east.topic("ord_set", "-a +message.type=FIFO,+reserve.time=10")
east.topic("orders", "-a +reserve.time=100")  # a standby follows a longer time, or the switch would leave this topic behind
crocket(f"send -n {east} ord_stuck -q -m 21 --property large={0:032640}")  # no room for those of a copy
west.topic("ord_new")
west.send(1, 10, "ord_new")
says("^diverged:ord_again: message 4 of queue . on broker east is not the one", status)
says("^ord_again +forward +- +- ", status)
says("^deleted:ord_gone", status)
says("^kind:ord_lite", status)
says('"topic":"ord_again","copied":"forward","messagesBehind":null', lambda: status("--json"))

# The standby's console does not change the home.
says("use the console there", page("127.0.0.3:8080/api/topic/change", '{"name":"orders","readQueues":2,"writeQueues":2}'))
says('"writeQueueNums":4', f"admin topicRoute -n {east} -t orders")
await_copied("ord_new", "back")
will_say("^settings:ord_set: reserve.time is 10 in the primary region", status)  # message.type has followed
will_say("^stuck:ord_stuck: the mirror cannot copy", status)
says("^diverged:ord_again", status)
for region in east, west:
    will_say("fails the audit of the mirror", f"doctor -n {region}")
    will_say("^orders +0.0 +0 +(home|copy) +passes", f"top -n {region} --once")
    says("^ord_again .* - +(home|copy) +fails +message 4 ", f"top -n {region} --once")
    says('"topic":"ord_again","messages":null,.*"audit":"fails"', page(f"{region.ip}:8080/api/cluster"))
    metrics = says(r'^crocket_mirror_audit_passes\{.*topic="ord_lite".*\} 0', page(f"{region.ip}:8080/metrics"))
    assert not re.search(r'\ncrocket_mirror_lag_messages\{.*topic="ord_again"', metrics), "an unknown lag has a value"

switch = servers.spawn("switch", f"mirror switch --to {west}")
assert switch.wait() != 0, "it has left topics behind"
says("is the primary region of 1 topic", switch.log)
says("topic ord_again stays where it is: .*delete the copy", switch.log)
says("topic ord_lite stays where it is", switch.log)
says("topic ord_set stays where it is: .*--accept settings:ord_set", switch.log)
says("topic ord_stuck stays where it is: .*cannot be copied: .*properties", switch.log)
assert switch.log().count("topic ord_gone is left out") == 1
west.gets(101, 200, "ord_again")
says("nothing was changed", f"mirror switch --to {west} --topics ord_again --accept diverged:*")
west.switch("--topics ord_set --accept settings:ord_set")

# The remedy
west.admin("deleteTopic -c DefaultCluster -t ord_again")
await_copied("ord_again")
west.switch("--topics ord_again")
says("^100 different, 100 in all", west.stored("ord_again"))

# A broker without a counterpart, in the region that is the home now
west.add_broker("west2", "127.0.0.5")
west.admin("updateTopic -b 127.0.0.5:10911 -t orders")
will_say("^broker:orders: broker west2 has no counterpart", status)
said = says("topic orders stays where it is: broker west2 has no counterpart", f"mirror switch --to {east} --topics orders,ord_new")
assert "is the primary region of 1 topic" in said, said
