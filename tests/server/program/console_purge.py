"""A purge in the console deletes what its preview has counted, and nothing that has arrived since."""

from harness.machines import until
from harness.servers import START_S, crocket, lines
from server.program.support.console_user import Console, start_server


def bodies():
    return sorted(message["text"] for message in console("messages?topic=orders")["items"])


start_server()
console = Console("admin")
crocket("create topic orders --queues 2")
crocket("send orders", input=lines(1, 6))
crocket("send orders -m delayed --delay 5s")
preview = console("topic/purge", name="orders", preview=True)
counted = preview["messages"]
assert counted in (6, 7), preview  # on a starved machine the delayed message is due already
crocket("send orders", input=lines(10, 49))
until(lambda: len(bodies()) == 47, START_S, "the delayed message is due")
expected = [str(number) for number in range(10, 50)] + ["delayed"] * (7 - counted)

console("topic/purge", 400, name="orders", upTo="all")
console("topic/purge", 400, name="orders", upTo=[dict(broker="broker-a")])
assert console("topic/purge", name="orders", upTo=[])["messages"] == 0, "a broker that was not counted"
assert console("topic/purge", name="orders", upTo=preview["upTo"])["messages"] == counted
assert bodies() == expected
assert console("topic/purge", name="orders", upTo=preview["upTo"])["messages"] == 0
assert console("topic/purge", name="orders")["messages"] == len(expected)
