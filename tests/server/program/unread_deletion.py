"""The console and the plain commands name the unread messages of a topic or group that they delete."""

from harness.servers import crocket, lines, output
from server.program.support.console_user import Console, start_server

start_server()
console = Console("admin")
for line in "create topic orders", "create group billing", "reset group billing --topic orders --to end":
    crocket(line)
assert "unread" not in output("delete topic orders --dry-run")
crocket("send orders", input=lines(1, 12))

warning = "unread messages: billing 12"
assert warning in console("topic/delete", name="orders", preview=True)["warnings"]
assert output("delete topic orders --dry-run").count(warning) == 1
assert output("apply -f - --prune --dry-run", input="topics: {}").count(warning) == 1

assert console("group/delete", name="billing", preview=True)["unread"] == 12
assert "gives up 12 unread messages" in output("delete group billing --dry-run")
