"""The console lists the users of all brokers, says where they differ, and changes them as the commands do."""

import os
import signal

from harness.machines import until
from harness.servers import NAMES, crocket, printed, servers
from harness.users import USERS, as_admin, environment, secret_of
from server.program.support.console_user import Console


def start_broker(letter, port, console_port):
    ports = f"--broker-port {port} --grpc-port -1 --console-port {console_port}"
    command = f"broker --data {letter} --advertise 127.0.0.1 -n {NAMES} {ports}"
    servers.start(letter, command, brokerName=f"broker-{letter}", haListenPort=port + 1, **USERS)


def user(name):
    (found,) = (one for one in console("users")["items"] if one["name"] == name)
    return [policy["resource"] for policy in found["policies"]], found["differsOn"]


os.environ.update(environment("admin"))
servers.start("names", "namesrv --data names --console-port -1", **USERS)
start_broker("a", 10911, 8080)
start_broker("b", 10921, -1)
until(lambda: "broker-b" in crocket("admin clusterList", check=False).stdout, 60, "both brokers register")
console = Console("admin")

print("a user that only the second broker has is listed, and the same form completes it")
as_admin("createUser", "-b", "127.0.0.1:10921", "-u", "shop", "-p", secret_of("shop"))
assert user("shop") == ([], ["broker-a"])
console("user/create", 403, name="shop", secret="another-long-one")
console("user/create", name="shop", secret=secret_of("shop"))
assert user("shop") == ([], [])

print("so is a permission, which can then be removed")
as_admin("createAcl", "-b", "127.0.0.1:10921", "-s", "User:shop", "-r", "Topic:bank", "-a", "Sub", "-d", "Allow")
assert user("shop") == (["Topic:bank"], ["broker-b"])
console("user/disallow", name="shop", resource="topic:bank")
assert user("shop") == ([], [])

print("a creation can be repeated, but gives a user that exists no other role")
for _ in range(2):
    console("user/create", name="rita", secret=secret_of("rita"), role="reader")
before = printed("export users")
for role in "operator", "administrator":
    assert "exists already" in console("user/create", 403, name="rita", secret=secret_of("rita"), role=role)["error"]
assert "Pubb" in console("user/allow", 400, name="rita", resource="Topic:orders", actions="Get, Pubb")["error"]
for resource in "Topic:", "Topic:x,Topic:y", "orders":
    console("user/allow", 400, name="rita", resource=resource, actions="Get")
console("user/disallow", 400, name="rita", resource="-userType")
console("user/allow", 403, name="nobody", resource="Topic:orders", actions="Get")
assert printed("export users") == before

print("nobody takes their own permission to change users")
crocket("create user keeper --secret", secret_of("keeper"))
console("user/allow", name="keeper", resource="Cluster:*", actions="All")
assert "locked out" in Console("keeper")("user/disallow", 400, name="keeper", resource="Cluster:*")["error"]

print("the list says that it lacks a broker that does not respond")
assert "incomplete" not in console("users")
servers["b"].send_signal(signal.SIGSTOP)
listed = console("users")
servers["b"].send_signal(signal.SIGCONT)
assert "broker-b" in listed["incomplete"] and "rita" in [one["name"] for one in listed["items"]], listed
