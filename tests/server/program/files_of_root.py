"""The lost+found of a disk does not stop a start, and a file that root has left says how to take it back."""

import os

from harness.machines import run
from harness.servers import CROCKET, START_S, crocket, says, servers

SERVER = "server --data data --set mappedFileSizeCommitLog=1048576"
AS_USER = "setpriv", "--bounding-set=-dac_override,-dac_read_search"  # permissions count, as for a user who is not root

os.makedirs("data/consumequeue")
os.mkdir("data/consumequeue/lost+found", 0)
server = servers.start("server", SERVER, inside=AS_USER)
crocket("send orders -m lamp")
crocket("create topic a|b")
says(r"crocket restore topic 'a\|b'$", "delete topic a|b")
assert server.end() == 0
run(*AS_USER, CROCKET, "store", "check", "data", seconds=START_S)

os.chmod("data/config/topics.json", 0)
refusal = run(*AS_USER, CROCKET, *SERVER.split(), check=False, seconds=START_S).stderr
assert "chown -R" in refusal and "remove it" not in refusal, refusal
