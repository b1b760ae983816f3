"""The Remoting protocol: frames with JSON headers, and the records of messages."""

import json
import re
import socket
import struct
import zlib
from compression import zstd

from . import Refused, is_readable

RESPONSE, ONE_WAY = 1, 2
COMPRESSED, ZSTD, INNER_BATCH = 0x1, 0x200, 0xC0  # system flags of a record
PATIENCE_S = 6
ANY_CODE = range(-(2**15), 2**15)


def loads(text):
    """RocketMQ's JSON has numbers as keys."""
    return json.loads(re.sub(rb"([{,])(-?\d+):", rb'\1"\2":', text))


def read_exactly(connection, size):
    data = bytearray()
    while len(data) < size:
        part = connection.recv(size - len(data))
        if not part:
            raise ConnectionResetError("the server has closed the connection")
        data += part
    return bytes(data)


def field_text(value):
    return str(value).lower() if isinstance(value, bool) else str(value)


def properties_text(properties):
    return "".join(f"{key}\x01{value}\x02" for key, value in properties.items())


def entries(bodies_and_properties):
    """Encodes the messages of a batch."""
    out = b""
    for body, properties in bodies_and_properties:
        text = properties_text(properties).encode()
        out += struct.pack(f">iiiii{len(body)}sH", 22 + len(body) + len(text), 0, 0, 0, len(body), body.encode(), len(text)) + text
    return out


def entry_bodies(data):
    while data:
        size, _, _, _, length = struct.unpack_from(">iiiii", data)
        yield data[20 : 20 + length]
        data = data[size:]


def records(data):
    """Decodes the records of a response. All hosts of the campaign have IPv4 addresses."""
    while data:
        size, _, _, queue, _, offset, place, flags, _, _, stored, _, _, _, length = struct.unpack_from(">iiiiiqqiq8sq8siqi", data)
        rest = data[88 + length : size]
        text = rest[rest[0] + 3 :].decode()
        properties = dict(pair.split("\x01") for pair in text.split("\x02") if pair)
        body = data[88 : 88 + length]
        if "INNER_NUM" in properties and flags & COMPRESSED:
            body = (zstd if flags & 0x700 == ZSTD else zlib).decompress(body)
        for one in entry_bodies(body) if "INNER_NUM" in properties else [body]:
            yield dict(body=one.decode(), queue=queue, offset=offset, place=place, stored=stored, properties=properties)
        data = data[size:]


class Connection:
    language = "JAVA"
    flag = 0

    def __init__(self, address, patience_s=PATIENCE_S, version=501, source=""):
        host, port = address.rsplit(":", 1)
        self.socket = socket.create_connection((host, int(port)), patience_s, source and (source, 0))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.version = version  # of the client, by which servers choose some responses
        self.number = 0
        self.requests = []  # those of the server

    def close(self):
        self.socket.close()

    def frame(self, code, fields, body=b""):
        """Encodes the next request. The fields are a dictionary, or a list of pairs, in which a name may occur twice."""
        self.number += 1
        pairs = fields.items() if isinstance(fields, dict) else fields
        written = ",".join(f"{json.dumps(name)}:{json.dumps(field_text(value))}" for name, value in pairs)
        head = f'{{"code":{code},"flag":{self.flag},"language":"{self.language}","version":{self.version},"opaque":{self.number},"extFields":{{{written}}}}}'
        return struct.pack(">II", 4 + len(head) + len(body), len(head)) + head.encode() + body

    def receive(self):
        size, head_size = struct.unpack(">II", read_exactly(self.socket, 8))
        data = read_exactly(self.socket, size - 4)
        head_size &= 0xFFFFFF
        head = json.loads(data[:head_size]) if data[:1] == b"{" else binary_header(data[:head_size])
        if not head["flag"] & RESPONSE:
            self.requests.append((head["code"], head.get("extFields") or {}, data[head_size:]))
        return head, data[head_size:]

    def response(self, good=(0,), number=None):
        """Returns the code, fields and body of the next response, or of that to one request. Raises Refused unless the code is a good one."""
        while True:
            head, data = self.receive()
            if head["flag"] & RESPONSE and number in (None, head["opaque"]):
                if head["code"] not in good:
                    raise Refused(f"code {head['code']}, {head.get('remark')}")
                return head["code"], head.get("extFields") or {}, data

    def ask(self, code, fields, body=b"", good=(0,)):
        """Sends a request and returns its response."""
        self.socket.sendall(self.frame(code, fields, body))
        try:
            return self.response(good, self.number)
        except Refused as refusal:
            raise Refused(f"request {code}: {refusal}") from None

    def take_requests(self):
        while is_readable(self.socket):
            self.receive()
        taken, self.requests = self.requests, []
        return taken


def binary_header(data):
    code, _, _, opaque, flag, remark = struct.unpack_from(">hbhiii", data)
    rest, fields = data[21 + remark :], {}
    while rest:
        at = 2 + int.from_bytes(rest[:2], "big")
        end = at + 4 + int.from_bytes(rest[at : at + 4], "big")
        fields[rest[2:at].decode()], rest = rest[at + 4 : end].decode(), rest[end:]
    return dict(code=code, opaque=opaque, flag=flag, remark=data[17 : 17 + remark].decode(), extFields=fields)
