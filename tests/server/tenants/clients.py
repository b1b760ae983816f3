"""Clients that sign as a user, and note whatever they get."""

import base64
import contextlib
import hashlib
import hmac
import http.client
import json
import struct
import time
import urllib.parse

from harness.protocols import frames, http2, is_readable
from harness.users import secret_of

PATIENCE_S = 40
SERVICES = {"grpc": "MessagingService", "admin": "Admin"}


def digest(user, text):
    return hmac.new(secret_of(user).encode(), text, hashlib.sha1).digest()


class Remoting(frames.Connection):
    def __init__(self, port, user):
        super().__init__(f"127.0.0.1:{port}", PATIENCE_S)
        self.user, self.got = user, []

    def frame(self, code, fields, body=b""):
        fields = {name: frames.field_text(value) for name, value in fields.items()} | {"AccessKey": self.user}
        signed = "".join(fields[name] for name in sorted(fields)).encode() + body
        return super().frame(code, fields | {"Signature": base64.b64encode(digest(self.user, signed)).decode()}, body)

    def receive(self):
        """Also answers the server's requests, so that it does not wait."""
        head, body = super().receive()
        self.got.append(json.dumps(head).encode() + body)
        if not head["flag"] & (frames.RESPONSE | frames.ONE_WAY):
            answer = json.dumps({"code": 0, "flag": frames.RESPONSE, "opaque": head["opaque"]}).encode()
            self.socket.sendall(struct.pack(">II", 4 + len(answer), len(answer)) + answer)
        return head, body

    def call_all(self, requests):
        """Sends requests of (code, fields, body) at once. Returns the header and body of each response."""
        first, answers = self.number + 1, {}
        self.socket.sendall(b"".join(self.frame(*request) for request in requests))
        while len(answers) < len(requests):
            head, body = self.receive()
            if head["flag"] & frames.RESPONSE:
                answers[head["opaque"]] = head, body
        return [answers[first + i] for i in range(len(requests))]

    def call(self, code, fields, body=b""):
        return self.call_all([(code, fields, body)])[0]

    def take(self):
        self.take_requests()
        got, self.got = self.got, []
        return b"".join(got)


class Grpc(http2.Channel):
    def __init__(self, port, user, service="grpc"):
        super().__init__(f"127.0.0.1:{port}", f"{user}-sdk", SERVICES[service])
        self.socket.settimeout(PATIENCE_S)
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        signature = digest(user, now.encode()).hex().upper()
        self.headers["x-mq-date-time"] = now
        self.headers["authorization"] = f"MQv2-HMAC-SHA1 Credential={user}, SignedHeaders=x-mq-date-time, Signature={signature}"

    def settings(self, request):
        """Opens a telemetry stream. Returns it, and the first responses."""
        stream = self.begin("Telemetry", request, ends=False)
        while stream in self.open and not self.received[stream]:
            self.read()
        return stream, self.responses(stream)

    def cancel(self, stream):
        if stream in self.open:
            self.write(http2.RESET, 0, stream, struct.pack(">I", 8))
            self.open.discard(stream)

    def take(self):
        with contextlib.suppress(ConnectionResetError):  # servers close idle connections
            while is_readable(self.socket):
                self.read()
        got = b"".join(self.received.values())
        self.received = dict.fromkeys(self.received, b"")
        return got


class Console:
    def __init__(self, port, user):
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)
        self.headers = {"Content-Type": "application/json"}
        status, text = self.call("/api/login", True, {"name": user, "secret": secret_of(user)})
        assert status == 200, text

    def call(self, path, changes, values):
        if changes:
            self.connection.request("POST", path, json.dumps(values), self.headers)
        else:
            self.connection.request("GET", f"{path}?{urllib.parse.urlencode(values)}", None, self.headers)
        response = self.connection.getresponse()
        if cookie := response.getheader("Set-Cookie"):
            self.headers["Cookie"] = cookie.split(";")[0]
        return response.status, response.read()
