"""A server that has not delivered an ordered batch leaves it to the broker whether a handle has expired. tests/sim/deliveries has the times."""

from harness.protocols import Refused
from harness.protocols.grpc import Grpc, duration
from harness.protocols.http2 import field
from harness.servers import NAMES, crocket, servers

INVALID_RECEIPT_HANDLE = 40013
POP_TIME, INVISIBLE_TIME = 1, 2


def refusal(handle, changes):
    parts = [changes.get(at, part) for at, part in enumerate(handle.decode().split(" "))]
    try:
        other.call(broker, "AckMessage", {1: {2: "ledger"}, 2: {2: "accounts"}, 3: {1: "id", 2: " ".join(parts)}})
    except Refused as refused:
        return str(refused)
    return ""


servers.start("broker", "server --data data --advertise 127.0.0.1")
crocket("create topic accounts --ordered --queues 1")
crocket("create group ledger --ordered")
servers.start("proxy", f"proxy -n {NAMES} --grpc-port 18081 --remoting-port -1")
first, other = Grpc(NAMES), Grpc(NAMES, "127.0.0.1:18081")
for body in "ab":
    first.send("accounts", body, order="key")
[broker] = first.routes.brokers("accounts")
request = {1: {2: "ledger"}, 2: {1: {2: "accounts"}, 2: -1, 4: {1: broker.name}}, 3: {1: 1, 2: "*"}, 4: 32, 6: 1, 7: duration(20000)}
a, b = [field(field(response, 2), 3, 12) for response in first.call(broker, "ReceiveMessage", request) if field(response, 2)]

assert not refusal(a, {INVISIBLE_TIME: "0"}), "the consumer still has the batch, though the time in its handle is over"
assert str(INVALID_RECEIPT_HANDLE) in refusal(b, {POP_TIME: "1"}), "the handle is of an earlier pop"
