"""usage: python3 -m server.tenants.sdk_sender USER [FILE]

Sends to the topic "orders" through the gRPC port of this machine: once, or until the file exists. It repeats sends that fail, as
SDKs do, but ends with an error if one is refused for its user."""

import itertools
import os
import sys
import time

from harness.protocols.http2 import field

from .clients import Grpc

OK, UNAUTHORIZED, FORBIDDEN = 20000, 40100, 40300
ATTEMPTS = 100


def send(client, number):
    """Returns the number of failed attempts."""
    message = {1: {1: {2: "orders"}, 3: {3: f"ID{number}", 5: 1, 6: 1}, 4: f"sdk-{number}"}}
    for failed in range(ATTEMPTS):
        response = client.call("SendMessage", message)[0]
        code = field(response, 1, 1)
        if code == OK:
            return failed
        if code in (UNAUTHORIZED, FORBIDDEN):
            break
        time.sleep(0.2)
    sys.exit(f"message {number} is refused with {code}: {field(response, 1, 2)}")


def main(user, last_file=None):
    client, repeated = Grpc(8081, user), 0
    for number in itertools.count(1):
        repeated += send(client, number)
        if last_file is None or os.path.exists(last_file):
            break
        time.sleep(0.1)
    print(f"through the proxy: {number} messages, {repeated} repeated sends")


main(*sys.argv[1:])
