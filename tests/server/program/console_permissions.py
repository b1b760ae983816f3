"""Adding a permission in the console removes none."""

from server.program.support.console_user import Console, start_server


def permissions():
    (user,) = (one for one in console("users")["items"] if one["name"] == "shop")
    return [(p["resource"], p["decision"], sorted(p["actions"]), p["sourceIps"]) for p in user["policies"]]


def allow(actions, status=200, **more):
    return console("user/allow", status, **dict(name="shop", resource="Topic:shop-*", actions=actions, add=True) | more)


start_server()
console = Console("admin")
console("user/create", name="shop", secret="a-long-secret")
allow("Get, Sub")
allow("Pub, sub")
allow("List", resource="topic:shop-*")
whole = [("Topic:shop-*", "Allow", ["Get", "List", "Pub", "Sub"], [])]
assert permissions() == whole

assert "remove that permission first" in allow("Pub", 409, decision="Deny")["error"]
allow("Create", 409, sourceIps="10.0.0.0/8")
assert permissions() == whole

allow("Pub", decision="Deny", add=False)
assert permissions() == [("Topic:shop-*", "Deny", ["Pub"], [])], "scripts can still replace a permission"
