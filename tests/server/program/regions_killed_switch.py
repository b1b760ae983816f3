"""While a switch waits for the offsets of consumers, producers go on. Ctrl-C opens the topic again; after kill -9 it is a finding."""
# label: patient


from harness.machines import suspend
from harness.regions import await_copied, east, mirror, status, west
from harness.servers import says, servers, will_say


def begin_switch():
    """The consumer hangs, so that the switch waits for it."""
    servers.spawn("switch", f"mirror switch --to {west}")
    will_say("^closed:orders: a switch has closed it for consumers", status)


east.start()
west.start()
east.send(1, 20)
mirror()
servers.spawn("consumer", f"consume -n {east} orders -g hanging")
will_say("^hanging +1 +0 ", f"groups -n {east}")
await_copied()
suspend(servers["consumer"])
east.send(21, 40)

begin_switch()
east.send(41, 50)
assert servers["switch"].end() != 0
says("stay where they are, and are open: interrupted", servers["switch"].log)
west.gets(1, 50)

begin_switch()
for name in "switch", "mirror", "consumer":
    servers[name].crash()
will_say("has left a topic closed on the broker east .*orders", f"doctor -n {east}")
says("topic orders is open again", f"mirror switch --to {east}")
west.send(51, 60)
west.gets(51, 60)
