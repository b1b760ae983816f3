"""A group whose workers change between HTTP and pulls gets what the former ones have left, also after a failover. Tools lock no worker out."""
# label: patient


from harness.machines import until
from harness.peers import in_sync, name_servers, start_cluster
from harness.protocols.http_api import Http
from harness.protocols.remoting import Remoting
from harness.servers import crocket, servers

NAMES = name_servers()
KEYS = dict(maxHashSlotNum=1000, maxIndexNum=100000)
BODIES = {f"order-{i}" for i in range(12)}
http = Http(lambda: ["127.0.0.3:8282"])


def create(topic):
    crocket(f"admin updateTopic -c DefaultCluster -t {topic} -r 1 -w 1")
    crocket(f"admin updateSubGroup -c DefaultCluster -g {topic}")
    until(lambda: all(len(Remoting(name).brokers(topic)) == 3 for name in NAMES), 30, f"{topic} has its route")
    assert not list(http.consume(topic, topic))
    crocket(f"send {topic} -q", input="\n".join(BODIES))


def await_all(take, what):
    got = set()
    until(lambda: got.update(message.body for message in take()) or got == BODIES, 90, what)


def the_tool_joins_workers_that_pop():
    create("shop")
    assert "pops" in crocket("consume shop -g shop --count 1").stderr
    crocket("bench consume -t shop -g shop --count 1")
    crocket("send shop -m paid")
    until(lambda: "paid" in [message.body for message in http.consume("shop", "shop")], 60, "the workers go on")
    http.take("shop", "shop", order=True)
    refused = crocket("consume shop -g shop --count 1", check=False)
    assert refused.returncode == 1 and "in order" in refused.stderr, refused


def dead_letters_return_to_workers_that_are_not_connected():
    create("dead")
    crocket("admin updateSubGroup -c DefaultCluster -g dead --retryMaxTimes 0")

    def all_are_dead():
        http.take("dead", "dead", order=True, max=16, invisible=1)  # ordered pops leave no mark on a message
        return len(crocket("tail %DLQ%dead --from-beginning --end", check=False).stdout.splitlines()) == len(BODIES)

    until(all_are_dead, 60, "the messages are dead letters")
    until(lambda: all(len(Remoting(name).brokers("%DLQ%dead")) == 3 for name in NAMES), 30, "the dead letters have their route")
    crocket("admin resendDeadLetters -g dead")
    await_all(lambda: http.consume("dead", "dead"), "receives get the dead letters")


def nothing_is_stranded_by_a_change_and_a_failover():
    create("popped")
    await_all(lambda: http.receive("popped", "popped", 10), "the messages are in flight")
    create("pulled")
    crocket("admin setConsumeMode -c DefaultCluster -t pulled -g pulled -m PULL")
    crocket(f"consume pulled -g pulled --fail --delay-level 3 --count {len(BODIES)}")
    servers[1].kill()
    until(lambda: "127.0.0.1:" not in crocket("admin topicRoute -t popped").stdout and len(Remoting(NAMES[2]).masters()) == 3, 60, "failover")
    # The other two masters take no commits either, until the controllers' new leader has confirmed them.
    until(lambda: in_sync(asked=3) == 6, 60, "all groups go on without the machine")
    puller = Remoting(NAMES[2])
    puller.join("popped", "popped")
    until(lambda: len(puller.brokers("%RETRY%popped")) == 3, 30, "the retry topic has its route")
    await_all(lambda: [*puller.consume("popped", "popped"), *puller.retries("popped", "popped")], "pulls get what was in flight")
    await_all(lambda: http.consume("pulled", "pulled"), "receives get the retries of pulls")


start_cluster(**KEYS, httpPort=8282)
crocket("health --wait")
the_tool_joins_workers_that_pop()
dead_letters_return_to_workers_that_are_not_connected()
nothing_is_stranded_by_a_change_and_a_failover()
