"""What the commands say about a group depends on the members that it has."""

from harness.servers import crocket, printed, says, servers, will_say

servers.start("server", "server --data data", mappedFileSizeCommitLog=1 << 22)
crocket("create topic orders --ordered")
servers.spawn("plain", "consume orders -g plain")

# libcrocket calls itself C++ in its requests, also for Python.
will_say(r"127\.0\.0\.1:\d+ +C$", "group plain")
assert [member["language"] for member in printed("group plain")["members"]] == ["C"]
