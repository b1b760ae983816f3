"""Two regions write to one topic: each has all messages once, and a group that moves over finds its positions."""


from harness.regions import east, mirror, west
from harness.servers import crocket, says, servers, will_say

east.start()
west.start()
east.send(1, 30, "news")
west.admin("updateTopic -c DefaultCluster -t news")
west.send(31, 50, "news")
mirror("--topics news --both-ways 8")
will_say("^50 different, 50 in all", east.stored("news"))
will_say("^50 different, 50 in all", west.stored("news"))
west.send(51, 60, "news")
will_say("^60 different, 60 in all", east.stored("news"))
says("^60 different, 60 in all", west.stored("news"))
local = crocket(f"tail -n {east} news --from-beginning --end --raw --sql", "MIRRORED_FROM IS NULL").stdout.split()
assert sorted(map(int, local)) == list(range(1, 31)), local

servers.spawn("consumer", f"consume -n {east} news -g moving")
will_say("^moving +0 +0 +news", f"groups -n {west}")
servers["consumer"].end()
east.send(61, 63, "news")
west.send(64, 66, "news")
west.gets(61, 66, "news", "moving")
says("mirrored both ways", f"mirror switch --to {west}")
