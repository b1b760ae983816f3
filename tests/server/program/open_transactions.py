"""A producer of libcrocket that never sends is asked about the transactions that others of its group have left open: by brokers with
users and without automatic topic creation, also by those that start, restart or become master after it, and through a proxy.
"""

import os
from pathlib import Path

from harness.brokers import ELECTED, await_in_sync, await_master, create_topic, start_broker, start_controller, start_name_server, stored
from harness.machines import run, until
from harness.servers import CROCKET, NAMES, crocket, exits, output, servers, will_say
from harness.users import USERS, environment, secret_of

TOP, BUILD = Path(__file__).parents[3], Path(CROCKET).parent
SOON_S = 20  # less than the intervals of heartbeats and routes
PORTS = dict(a=11011, b=11111, c1=11211, c2=11311)
KEYS = dict(USERS, autoCreateTopicEnable="false", transactionTimeOut=200, transactionCheckInterval=300, transactionCheckMax=1000)
SHOP = environment("shop")


def build_cases():
    symbols = run("nm", "-D", f"{BUILD}/libcrocket.so").stdout
    sanitize = [f"-fsanitize={kinds}" for name, kinds in dict(asan="address,undefined", tsan="thread").items() if f" U __{name}_init" in symbols]
    library = f"-L{BUILD}", "-lcrocket", f"-Wl,-rpath,{BUILD}"
    run("cc", "-std=gnu23", f"-I{TOP}/include", *sanitize, "-o", "cases", f"{TOP}/tests/e2e/clib/cases.c", *library, seconds=300)


def start(name, **keys):
    start_broker(name, name[0], PORTS[name], **KEYS, **keys)


def prepare(name, topic):
    broker = f"-b 127.0.0.1:{PORTS[name]}"
    create_topic(topic, broker)
    output(f"admin createUser {broker} -u shop -p {secret_of('shop')}")  # it may have taken the user from another broker
    crocket(f"admin createAcl {broker} -s User:shop -r Topic:{topic} -a Pub -d Allow")
    will_say(f'"brokerName":"{name[0]}"', f"admin topicRoute -t {topic}")


def start_producer(names=NAMES, options=""):
    return servers.spawn("producer", f"case=answers stays=true namesrv={names} {options}", program="./cases", env=SHOP)


def abandon(topic):
    exits(0, "", f"case=abandons namesrv={NAMES} topic={topic}", SOON_S, program="./cases", env=SHOP)


def await_commits(topic, count, what):
    until(lambda: len(stored(topic, r"--format %k\n")) >= count, SOON_S, what)


build_cases()
os.environ.update(environment("admin"))
start_name_server()
for name in "ab":
    start(name)
for name in "ab":
    prepare(name, "T")

abandon("T")
producer = start_producer()
await_commits("T", 2, "a producer is asked before its first send")

servers["a"].crash()
start("a")
abandon("T")
await_commits("T", 4, "a broker that has restarted asks")
producer.crash()

abandon("T")
for name in "ab":
    servers[name].end()
producer = start_producer(options="routes=1000")
start("a")
await_commits("T", 3, "the first broker, which started after the producer, asks")
start("b")
await_commits("T", 6, "a broker that was added asks")
producer.crash()

abandon("T")
servers.start("proxy", "proxy --advertise 127.0.0.1")
start_producer("127.0.0.1:8080")
await_commits("T", 8, "a producer behind a proxy is asked")
for name in "producer", "proxy", "a", "b":
    servers[name].end()

start_controller()
start("c1", **ELECTED)
await_master("c", PORTS["c1"])
prepare("c1", "U")
start("c2", **ELECTED)
await_in_sync(2, "c")
start_producer()
abandon("U")
await_commits("U", 2, "the first master asks")
servers["c1"].crash()
abandon("U")
await_commits("U", 4, "the next master asks")
