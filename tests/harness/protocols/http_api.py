"""Clients of the HTTP port (docs/http.md): one connection, and the client of the campaign."""

import base64
import email.utils
import hashlib
import hmac
import http.client
import json
import time
import urllib.parse
import xml.etree.ElementTree as ElementTree
from typing import NamedTuple

from . import Message, Refused, now_ms
from .frames import PATIENCE_S

PORT = 8082
MOST = 16  # messages of one receive
XML = {"x-mq-version": "2015-06-06", "Content-Type": "text/xml;charset=UTF-8"}  # headers of the clouds' SDKs
AVOID_S = 10


class Response(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    data: bytes

    def json(self):
        return json.loads(self.data)

    def xml(self):
        return ElementTree.fromstring(self.data)

    def error(self):
        """Returns the code and the text of an error, in either dialect. Of several receipt handles, those of the first."""
        if not self.headers["Content-Type"].startswith("text/xml"):
            return self.json()["code"], self.json()["error"]
        root = self.xml()
        return tuple(root.findtext(f"{{*}}{name}") or root.findtext(f"*/{{*}}Error{name}") for name in ("Code", "Message"))

    def good(self):
        if self.status >= 300:
            raise Refused(f"{self.status} {self.data[:500].decode(errors='replace')}")
        return self


def target(topic, action="", /, **query):
    text = urllib.parse.urlencode({name: str(value).lower() if isinstance(value, bool) else value for name, value in query.items()})
    return f"/topics/{urllib.parse.quote(topic, safe='')}/messages{action}{'?' * bool(text)}{text}"


def basic(user, secret):
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{secret}".encode()).decode()}


def signed(method, path, headers, user, secret):
    """Returns the headers with a date, unless they have one, and a signature."""
    headers = {"Date": email.utils.formatdate(usegmt=True), **headers}
    own = "".join(f"{name}:{headers[name]}\n" for name in sorted(headers) if name.startswith("x-mq-"))
    text = "\n".join([method, *(headers.get(name, "") for name in ("Content-MD5", "Content-Type", "Date")), own + path])
    signature = base64.b64encode(hmac.new(secret.encode(), text.encode(), hashlib.sha1).digest()).decode()
    return headers | {"Authorization": f"MQ {user}:{signature}"}


class Connection:
    """Repeats no request. keys: user and secret, with which it signs. tls: an ssl.SSLContext."""

    def __init__(self, address, patience_s=PATIENCE_S, source="", keys=None, tls=None):
        how = dict(timeout=patience_s, source_address=(source, 0) if source else None)
        self.connection = http.client.HTTPSConnection(address, context=tls, **how) if tls else http.client.HTTPConnection(address, **how)
        self.keys = keys

    def close(self):
        self.connection.close()

    def begin(self, method, path, body=None, headers=None):
        """body: bytes, or what is sent as JSON."""
        headers = dict(headers or {})
        if body is not None and not isinstance(body, bytes):
            body, headers = json.dumps(body).encode(), {"Content-Type": "application/json", **headers}
        try:
            self.connection.request(method, path, body, signed(method, path, headers, *self.keys) if self.keys else headers)
        except OSError:
            self.close()
            raise

    def response(self):
        try:
            response = self.connection.getresponse()
            return Response(response.status, response.headers, response.read())
        except (OSError, http.client.HTTPException) as failure:
            self.close()
            raise failure if isinstance(failure, OSError) else ConnectionError(repr(failure)) from None

    def call(self, *request, **more):
        self.begin(*request, **more)
        return self.response()


class Calls:
    """The four calls with JSON, for a class that has call(). They raise Refused."""

    def post(self, topic, messages, **query):
        return self.call("POST", target(topic, **query), messages).good().json()

    def take(self, topic, group, **query):
        return self.call("POST", target(topic, "/receive", consumer=group, **query)).good().json()["messages"]

    def acknowledge(self, topic, group, *handles, **query):
        self.call("DELETE", target(topic, consumer=group, **query), {"handles": handles}).good()

    def hide(self, topic, group, handle, invisible_s, **query):
        """Returns the new handle."""
        response = self.call("PATCH", target(topic, consumer=group, invisible=invisible_s, **query), {"handles": [handle]})
        return response.good().json()["results"][0]["handle"]


class Json(Calls, Connection):
    pass


FIELDS = dict(at_ms=lambda ms: {"deliverAt": ms}, key=lambda key: {"keys": [key]}, order=lambda key: {"shardingKey": key})


class Http(Calls):
    """As behind a load balancer: each request goes to the next server, but not to one that has just failed.

    servers: returns their addresses.
    """

    def __init__(self, servers):
        self.servers, self.turn, self.failed = servers, 0, {}

    def close(self):
        pass

    def call(self, *request):
        servers = self.servers()
        servers = [server for server in servers if self.failed.get(server, 0) < time.monotonic()] or servers
        self.turn += 1
        server = servers[self.turn % len(servers)]
        connection = Connection(server)
        try:
            return connection.call(*request)
        except OSError:
            self.failed[server] = time.monotonic() + AVOID_S
            raise
        finally:
            connection.close()

    def send(self, topic, body, **options):
        message = {"body": body}
        for name, value in options.items():
            message |= FIELDS[name](value)
        self.post(topic, message)
        return Message(topic, body)

    def receive(self, topic, group, invisible_s, most=MOST):
        """A response has no store time, so the time of arrival stands for it."""
        for message in self.take(topic, group, max=min(most, MOST), invisible=invisible_s):
            yield Message(topic, message["body"], now_ms(), message["handle"])

    def ack(self, message, group):
        self.acknowledge(message.topic, group, message.handle)

    def consume(self, topic, group, most=MOST):
        for message in self.receive(topic, group, 10, most):
            yield message
            self.ack(message, group)

    def fail(self, topic, group, dead):
        """A message that has had its last attempt becomes a dead letter at a later receive."""
        for message in self.receive(topic, group, 600):
            self.hide(topic, group, message.handle, 0 if dead else 10)
            yield message

    retries = consume
