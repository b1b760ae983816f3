"""The console creates a team's user, offers it only what it may do, and lets nobody lock themselves out."""

from harness.servers import crocket, printed
from harness.users import secret_of
from server.program.support.console_user import Console, start_server

start_server()
admin = Console("admin")
for call in "user/lock", "user/delete":
    assert "locked out" in admin(call, 400, name="admin")["error"]
assert {user["name"]: user["protected"] and user["enabled"] for user in admin("users")["items"]} == dict(admin=True, inner=True)

for topic in "shop-orders", "bank-loans", "%DLQ%shop-billing", "%RETRY%shop-billing":
    admin("topic/create", name=topic)
admin("group/create", name="shop-billing")
admin("group/reset", group="shop-billing", topic="shop-orders", time=0)  # the console reads as a group that is in use
SHOP = dict(name="shop", secret=secret_of("shop"))
for wrong in dict(role="team"), dict(role="reader", topics="shop-*"), dict(role="team", topics="shop-a shop-b"), dict(role="boss"):
    admin("user/create", 400, **SHOP, **wrong)
admin("user/create", **SHOP, role="team", topics="shop-*, prices", groups="shop-*")
crocket("create user twin --topic shop-*,prices --group shop-* --consume %DLQ%shop-*")
users = printed("export users")["users"]
assert users["shop"] == users["twin"], users
shop = Console("shop")
assert [topic["name"] for topic in shop("topics")["items"]] == ["shop-orders"]
shop("message/send", topic="shop-orders", body="x")
assert len(shop("messages?topic=shop-orders")["items"]) == 1 and shop("messages?topic=bank-loans")["forbidden"]
assert shop("dead-letters?group=shop-billing")["count"] == 0

# What is not listed as refused succeeds, and what is listed is refused.
admin("user/create", name="operator", secret=secret_of("operator"), role="operator")
letter = admin("message/send", topic="%DLQ%shop-billing", body="x", properties=dict(RETRY_TOPIC="shop-orders"))
TOPIC, GROUP = dict(name="shop-orders"), dict(name="shop-billing")
CHANGES = {
    "": {"topic/create": dict(name="shop-new"), "group/create": dict(name="shop-new"), "user/create": dict(name="x", secret="a-long-one")},
    "&topic=shop-orders": {"message/send": dict(topic="shop-orders", body="x"), "topic/purge": TOPIC},
    "&group=shop-billing": {
        "dead-letter/resend": dict(group="shop-billing", id=letter["id"]),
        "group/reset": dict(group="shop-billing", topic="shop-orders", time=0),
        "group/delete": GROUP,
    },
}
for user, allowed in (shop, 2), (Console("operator"), 7):
    done = 0
    for subject, calls in CHANGES.items():
        refused = user(f"rights?calls=1{subject}")["refused"]
        for call, body in calls.items():
            user(call, 403 if call in refused else 200, **body)
            done += call not in refused
    assert done == allowed
assert {"topic/change", "group/change"} <= set(shop("rights?calls=1&topic=shop-orders&group=shop-billing")["refused"])

assert [broker.get("forbidden") for user in (admin, shop) for broker in user("cluster")["brokers"]] == [None, True]
admin("group/create", name="bank-audit")
shop("group/settings?name=bank-audit", 403)
assert "lag" not in shop("group?name=bank-audit")
assert "user shop exists already" in admin("user/create", 403, name="shop", secret="another-long-one")["error"]
