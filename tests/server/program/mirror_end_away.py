"""`mirror end` refuses while a broker is away that may have messages which the other region lacks."""


from harness.regions import direction, east, mirror, pairs, west
from harness.servers import says, servers, will_say

pairs["e2"] = "w2"
east.start()
west.start()
west.add_broker("w2", "127.0.0.5")
east.add_broker("e2", "127.0.0.4")
east.topic("orders")
mirror("--topics orders")
east.send(1, 8)
will_say("8 different", west.stored())
servers["mirror"].end()
servers["e2"].end()
will_say("nothing was changed, as broker e2 of", f"mirror end {direction()} --topics orders --yes")
says("8 different", west.stored())
