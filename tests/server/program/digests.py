"""Which digest of a body each SDK gets, at a broker and through a proxy. tests/e2e/sdk shows that they accept it."""

import hashlib
import zlib

from harness.protocols.grpc import Grpc, duration
from harness.protocols.http2 import field
from harness.servers import crocket, servers

CRC32, MD5 = 1, 2
NAMES = "127.0.0.1:9876"
BODIES = [f"order {i}".encode() for i in range(32)]


def expected(language, body):
    crc = f"{zlib.crc32(body):08X}"
    return (CRC32, crc) if language in ("JAVA", "PYTHON") and crc[0] != "0" else (MD5, hashlib.md5(body).hexdigest().upper())


def received(language, proxy, group):
    client = Grpc(NAMES, proxy)
    [broker] = client.routes.brokers("orders")
    client.channel(broker).headers["x-mq-language"] = language
    request = {1: {2: group}, 2: {1: {2: "orders"}, 2: -1, 4: {1: broker.name}}, 3: {1: 1, 2: "*"}, 4: 32, 5: duration(600000), 7: duration(20000)}
    messages = [field(response, 2) for response in client.call(broker, "ReceiveMessage", request)]
    return {field(m, 4): (field(m, 3, 4, 1), field(m, 3, 4, 2).decode()) for m in messages if m}


assert {expected("JAVA", body)[0] for body in BODIES} == {CRC32, MD5}
servers.start("broker", "server --data data --advertise 127.0.0.1")
crocket("create topic orders --queues 1")
servers.start("proxy", f"proxy -n {NAMES} --grpc-port 18081 --remoting-port -1")
readers = [(language, proxy) for language in ("JAVA", "PYTHON", "GO", "HTTP", "RUST", "") for proxy in (None, "127.0.0.1:18081")]
for number in range(len(readers)):
    crocket(f"create group readers{number}")
crocket("send orders", input=b"\n".join(BODIES).decode())
for number, (language, proxy) in enumerate(readers):
    got = received(language, proxy, f"readers{number}")
    assert got == {body: expected(language, body) for body in BODIES}, (language, proxy, got)
