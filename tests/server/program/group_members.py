"""What the commands say about a group depends on the members that it has."""

from harness.servers import crocket, printed, says, servers, will_say

servers.start("server", "server --data data", mappedFileSizeCommitLog=1 << 22)
crocket("create topic orders --ordered")
servers.spawn("plain", "consume orders -g plain")

# libcrocket calls itself C++ in its requests, also for Python.
will_say(r"127\.0\.0\.1:\d+ +C$", "group plain")
assert [member["language"] for member in printed("group plain")["members"]] == ["C"]

# Nobody can tell whether a group without members is ordered.
assert crocket("set group plain --retries 3 --retry-delays 1s").stderr == ""
assert "Java" not in says("ordered consumers go on", "create group later --retries 3")
crocket("set group plain --ordered")
says("ordered consumers go on", "set group plain --retries 4")
