"""Brokers with users, but without credentials of their own, cannot ask each other when a group began. A group that runs still gets
the messages of a broker that was away, and crocket doctor names the cause."""

import json
import os
from base64 import b64encode
from urllib.request import Request, urlopen

from harness.machines import until
from harness.servers import NAMES, crocket, servers

PORTS = dict(a=10911, b=10921)
ADMIN = dict(ROCKETMQ_ACCESS_KEY="admin", ROCKETMQ_SECRET_KEY="password")
USERS = dict(authenticationEnabled="true", authorizationEnabled="true", initAuthenticationUser='{"username":"admin","password":"password"}')


def start(name, **keys):
    port = PORTS[name]
    for key in ADMIN:  # a server would sign with them
        os.environ.pop(key, None)
    options = f"broker --data {name} --advertise 127.0.0.1 --broker-port {port} --grpc-port -1 --http-port {port + 4} -n {NAMES}"
    servers.start(name, options, brokerName=name, haListenPort=port + 1, initPopOffsetByCheckMsgInMem="false", **USERS, **keys)
    os.environ.update(ADMIN)
    until(lambda: f":{port}" in crocket("admin clusterList", check=False).stdout, 30, f"{name} registers")


def stop(name):
    servers[name].end()


def receive(name, wait):
    url = f"http://127.0.0.1:{PORTS[name] + 4}/topics/orders/messages/receive?consumer=shop&max=16&wait={wait}"
    login = {"Authorization": f"Basic {b64encode(b'admin:password').decode()}"}
    with urlopen(Request(url, b"", login), timeout=60) as response:
        return response.read().decode()


def findings():
    return [finding["name"] for finding in json.loads(crocket("doctor --json", check=False).stdout)["findings"]]


servers.start("names", "namesrv --data names")
start("a")
start("b")
crocket("admin updateTopic -c DefaultCluster -t orders -r 1 -w 1")
stop("b")
receive("a", 0)
start("b")
for _ in range(3):
    crocket(f"send orders -m order --address 127.0.0.1:{PORTS['b']} --queue 0")
received = receive("b", 20)
assert received.count('"body"') == 3, received
assert "brokers-refuse" in findings()
for name in PORTS:
    stop(name)
    start(name, innerClientAuthenticationCredentials='{"accessKey":"inner","secretKey":"secret"}')
assert "brokers-refuse" not in findings()
