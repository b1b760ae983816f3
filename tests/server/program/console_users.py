"""The console creates a team's user, offers it only what it may do, and lets nobody lock themselves out."""

from harness.servers import crocket, printed
from harness.users import secret_of
from server.program.support.console_user import Console, start_server

start_server()
admin = Console("admin")
for call in "user/lock", "user/delete":
    assert "locked out" in admin(call, 400, name="admin")["error"]
assert {user["name"]: user["protected"] and user["enabled"] for user in admin("users")["items"]} == dict(admin=True, inner=True)
