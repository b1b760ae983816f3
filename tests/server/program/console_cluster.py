"""What the console reports of a change on three machines is what has happened."""

import os
import signal

from harness import peers
from harness.servers import crocket, servers
from harness.users import USERS, environment, secret_of
from server.program.support.console_user import Console

os.environ.update(environment("admin"))
peers.start_cluster(**USERS)
console = Console("admin")

print("an administrator changes its own secret")
console("user/create", name="second", secret=secret_of("second"), role="administrator")
Console("second")("user/change", name="second", secret=secret_of("renewed"))
console("login", name="second", secret=secret_of("renewed"))

print("a topic that only some brokers accept messages for is not listed as read-only")
crocket("create topic orders")
crocket("admin updateTopicPerm -t orders -p 4 -b", console("topic?name=orders")["routes"][0]["addresses"][0])
assert [topic["perm"] for topic in console("topics")["items"] if topic["name"] == "orders"] == [6]

print("a user that is created while a machine hangs has its permissions, and the same form can be sent again")
SHOP = dict(name="shop", secret=secret_of("shop"), role="team", topics="shop-*")
servers[3].send_signal(signal.SIGSTOP)
print(console("user/create", None, **SHOP))  # fails if the name servers still list the replicas of that machine
servers[3].send_signal(signal.SIGCONT)
peers.await_in_sync()
console("user/create", **SHOP)
(shop,) = (user for user in console("users")["items"] if user["name"] == "shop")
assert [policy["resource"] for policy in shop["policies"]] == ["Topic:shop-*"] and not shop["differsOn"], shop
