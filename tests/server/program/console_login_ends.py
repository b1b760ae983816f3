"""A login ends for good when its user is locked, deleted or gets a new secret. A missing permission or a hanging server ends none."""

import os
import signal

from harness.machines import suspend
from harness.servers import crocket, servers
from harness.users import USERS, environment, secret_of
from server.program.support.console_user import Console

os.environ.update(environment("admin"))
servers.start("names", "namesrv", **USERS)
servers.start("broker", "broker -n 127.0.0.1:9876 --console-port 8080", **USERS).wait_until_joined()
admin = Console("admin")
CREATE = f"create user shop --topic orders --secret {secret_of('shop')}"
crocket(CREATE)

for change, undo in [
    ("pause user shop", "resume user shop"),
    ("set user shop --secret another-long-one", f"set user shop --secret {secret_of('shop')}"),
    ("delete user shop", CREATE),
]:
    logins = {call: Console("shop") for call in ("session", "topics")}
    logins["session"]("users", 403)
    for call, login in logins.items():
        login(call)
    crocket(change)
    for call, login in logins.items():
        assert "log in again" in login(call, 401)["error"], change
    crocket(undo)
    for call, login in logins.items():
        login(call, 401)
    admin("users")

shop = Console("shop")
suspend(servers["names"])
assert shop("session")["name"] == "shop"
servers["names"].send_signal(signal.SIGCONT)
assert shop("session")["name"] == "shop"
