"""The console says what a deletion takes and whether it is final, and what is left of a deleted topic."""

from harness.servers import crocket, lines
from server.program.support.console_user import Console, start_server

start_server()
console = Console("admin")
console("topic/create", name="orders", queues=1)
crocket("send orders -q", input=lines(1, 11))
GROUPS = ["audit", "billing", "mail"]
for group in GROUPS:
    crocket(f"create group {group}")
    console("group/reset", group=group, topic="orders", time=0)

for call, is_final in ("topic/purge", True), ("topic/delete", False):
    preview = console(call, name="orders", preview=True)
    assert preview["final"] == is_final and all(f"{group} 11" in str(preview["warnings"]) for group in GROUPS), preview

console("topic/delete", name="orders")
console("message/send", 404, topic="orders", body="x", existing=True)
console("topic?name=orders", 404)

for call in "discards", "discards?topic=orders":
    (broker,) = console(call)["brokers"]
    assert sorted((record["group"], record["count"]) for record in broker["records"]) == [(group, 11) for group in GROUPS], broker
assert [record["count"] for record in console("discards?group=mail")["brokers"][0]["records"]] == [11]
assert console("discards?topic=other")["brokers"][0]["records"] == []
