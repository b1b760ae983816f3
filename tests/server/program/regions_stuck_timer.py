"""A timed message has no room for the properties of a copy. That is a finding, and keeps only its own topic from a switch."""


from harness.regions import await_copied, east, mirror, status, west
from harness.servers import crocket, says, servers, will_say

east.start()
west.start()
east.topic("orders")
east.topic("ord_large")
mirror()
await_copied("ord_large")
for size in range(32700, 32000, -10):
    if crocket(f"send -n {east} ord_large -q -m 1 --delay 1h --property large={0:0{size}}", check=False).returncode == 0:
        break
east.send(1, 1, options="--delay 8s")
will_say("^stuck:ord_large: .*waiting messages are not copied", status)
servers["mirror"].terminate()
said = says("topic ord_large stays where it is: a delayed or timed message", f"mirror switch --to {west}")
assert "is the primary region of 1 topic" in said, said
west.gets(1, 1)
