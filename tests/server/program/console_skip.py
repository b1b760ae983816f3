"""A skip in the console ends at the messages that its preview has counted, and leaves those that have arrived since."""
# test console_skip: true
# test console_skip_in_clients: false

import os
import sys

from harness.protocols import now_ms
from harness.servers import crocket, lines, servers
from harness.users import USERS, environment
from server.program.support.console_user import Console


def reset(status=200, **more):
    return console("group/reset", status, group="billing", topic="orders", **more)


def unread():
    return reset(time=-1, preview=True)["skipped"]


os.environ.update(environment("admin"))
servers.start("server", "server", useServerSideResetOffset=sys.argv[1], **USERS)
console = Console("admin")
crocket("create topic orders --queues 2")
crocket("create group billing")
crocket("send orders", input=lines(1, 20))
crocket("consume orders -g billing --count 20")
reset(time=0)

for time in -1, now_ms() + 3600000:
    counted = unread()
    preview = reset(time=time, preview=True)
    crocket("send orders", input=lines(1, 40))
    reset(400, time=time, upTo="all")
    reset(400, time=time, upTo=[dict(broker="broker-a", queue=0)])
    assert reset(time=time, upTo=preview["upTo"])["skipped"] == preview["skipped"] == counted > 0
    assert unread() == 40

assert "upTo" not in reset(time=0, preview=True)
assert reset(time=-1)["skipped"] == 40
late = reset(time=-1, upTo=preview["upTo"])
assert (late["again"], late["skipped"], unread()) == (0, 0, 0), "a group that has read on is not set back"
