"""Popped messages are not skipped, so a skip does not count them, and does not set their group back."""

from harness.protocols.grpc import Grpc
from harness.servers import NAMES, crocket, lines, says, servers
from server.program.support.console_user import Console


def skip(**more):
    return console("group/reset", group="billing", topic="orders", time=-1, **more)


def pop(most):
    return [message.body for message in consumer.receive("orders", "billing", 600, most=most)]


servers.start("server", "server")
console, consumer = Console(None), Grpc(NAMES)
crocket("create topic orders --queues 1")
crocket("create group billing")
crocket("send orders", input=lines(1, 6))
assert pop(2) == ["1", "2"]
preview = skip(preview=True)
assert preview["skipped"] == 4
says("that it skips: +4", "reset group billing --topic orders --to end --dry-run")

crocket("send orders", input=lines(7, 9))
assert pop(6) == ["3", "4", "5", "6", "7", "8"]
assert skip(upTo=preview["upTo"])["skipped"] == 0
assert pop(6) == ["9"]
