"""The console and the plain commands name the unread and delayed messages of a topic or group that they delete."""

import re

from harness.machines import until
from harness.servers import crocket, lines, output
from server.program.support.console_user import Console, start_server

start_server()
console = Console("admin")
for line in "create topic orders", "create group billing", "reset group billing --topic orders --to end":
    crocket(line)
assert not re.search("unread|delayed", output("delete topic orders --dry-run"))
crocket("send orders", input=lines(1, 12))

warning = "unread messages: billing 12"
assert warning in console("topic/delete", name="orders", preview=True)["warnings"]
assert output("delete topic orders --dry-run").count(warning) == 1
assert output("apply -f - --prune --dry-run", input="topics: {}").count(warning) == 1

assert console("group/delete", name="billing", preview=True)["unread"] == 12
assert "gives up 12 unread messages" in output("delete group billing --dry-run")

crocket("send orders --delay 1h", input=lines(1, 3))
warning = "delayed messages that will not be delivered: 3"
until(lambda: warning in output("delete topic orders --dry-run"), 10, "the deletion names the delayed messages")
assert warning in console("topic/delete", name="orders", preview=True)["warnings"]
assert output("apply -f - --prune --dry-run", input="topics: {}").count(warning) == 1
