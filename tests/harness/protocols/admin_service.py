"""Calls of the Admin service on the loopback address, and SDKs for it to report."""

from ..machines import until
from .http2 import Channel, field, take_varint

OK, SIMPLE_CONSUMER = 20000, 3


def ask_admin(port, method, request, headers=None):
    """Returns the response of the Admin service; None if the call was refused."""
    channel = Channel(f"127.0.0.1:{port}", "dashboard", "Admin")
    channel.headers |= headers or {}
    with channel.socket:
        return next(iter(channel.call(method, request)), None)


def repeated(data, number):
    """Returns all values of a field, in a message without floating-point numbers."""
    found = []
    while data:
        key, data = take_varint(data)
        size, data = take_varint(data)
        size *= key & 7 == 2
        found += [data[:size]] * (key >> 3 == number)
        data = data[size:]
    return found


def connect_consumer(port, client_id, group, topic, agent=None):
    """Registers an SDK. Returns its channel and its telemetry stream."""
    channel = Channel(f"127.0.0.1:{port}", client_id)
    settings = {1: SIMPLE_CONSUMER, 6: {1: {2: group}, 2: {1: {2: topic}, 2: {1: 1, 2: "*"}}}, 7: agent or {}}
    stream = channel.begin("Telemetry", {2: settings}, ends=False)
    until(lambda: any(field(command, 1, 1) == OK for command in channel.responses(stream)), 30, f"{client_id} is registered")
    return channel, stream
