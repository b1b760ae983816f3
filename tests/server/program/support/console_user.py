"""A user of the console's API on a single server with users."""

import json
import os
from http.client import HTTPConnection

from harness.servers import START_S, servers
from harness.users import USERS, environment, secret_of


def start_server():
    """Commands then sign as the administrator."""
    os.environ.update(environment("admin"))
    servers.start("server", "server", **USERS)


class Console:
    def __init__(self, user):
        """None: the server has no users."""
        self.cookie = ""
        if user:
            self("login", name=user, secret=secret_of(user))

    def __call__(self, path, status=200, /, **body):
        """With a body it is a POST. The status None accepts any."""
        connection = HTTPConnection("127.0.0.1", 8080, timeout=START_S)
        headers = {"Content-Type": "application/json", "Cookie": self.cookie}
        connection.request("POST" if body else "GET", f"/api/{path}", json.dumps(body) if body else None, headers)
        response = connection.getresponse()
        text = response.read().decode()
        connection.close()
        self.cookie = response.getheader("Set-Cookie", self.cookie).split(";")[0]
        assert status in (None, response.status), (path, response.status, text)
        return json.loads(text)
