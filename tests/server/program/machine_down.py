"""While the first machine of three hangs, or is dead, the console responds within 3 s, also with 200 groups. It lists the machine, and like
crocket doctor it has one finding for it.
"""
# label: patient

import json
import os
import re
import signal
import sys
import time
from pathlib import Path

from harness.isolation import MISSED
from harness.machines import run, suspend, until
from harness.peers import await_in_sync, name_servers, start_cluster, start_machine
from harness.servers import crocket, exits, lines, servers
from harness.users import USERS, environment, secret_of

KEYS = dict(USERS, slowMasterStepsAside=False)
DOWN = "Machine 127.0.0.1 is down. The cluster still accepts messages, but would not survive another failure"
CALLS = (
    "messages?topic=orders", "topic?name=orders", "groups", "groups?sort=-dead&size=200", "groups?sort=-lag", "group?name=service-7",
    "group/settings?name=service-7", "group/holders?name=service-7", "topics", "topics/carriers", "flow?topic=orders", "tail?topic=orders", "cluster", "health",
    "history?series=group.lag", "events", "broker?name=broker-a", "waiting", "discards", "trash", "users",
)  # fmt: skip
slow = []


def get(call, *more):
    began = time.monotonic()
    done = run("curl", "-sS", "--noproxy", "*", "-b", "cookies", *more, f"127.0.0.2:8080/api/{call}", seconds=120)
    if (took := time.monotonic() - began) > 3:
        slow.append(f"{call} takes {took:.1f} s")
    return json.loads(done.stdout)


def log_in():
    login = json.dumps(dict(name="admin", secret=secret_of("admin")))
    assert get("login", "-c", "cookies", "-H", "Content-Type: application/json", "-d", login)["administrator"]


def open_all_pages():
    log_in()
    return {call: get(call) for call in CALLS}


def away():
    """The name servers may list a broker that hangs for a while."""
    cluster = get("cluster")
    return [broker["address"].split(":")[0] for broker in cluster["away"] + [one for one in cluster["brokers"] if "error" in one]]


def is_one_finding(found):
    return [one["text"] for one in found.get("machines", [])] == [DOWN] and {one.get("machine") for one in found["findings"]} == {"127.0.0.1"}


def tells_of_the_machine(among):
    until(lambda: is_one_finding(get("health")), 90, "the console has one finding")
    text = exits(1, rf"\APROBLEM +{DOWN}\n +Start its server.*\n( +- .*\n)+Who can connect: .*\n\Z", "doctor", 30)
    found = json.loads(crocket("doctor --json", check=False).stdout)
    assert is_one_finding(found) and {among, "no-redundancy"} <= {one["name"] for one in found["findings"]}, found
    assert re.search("- .*name server 127.0.0.1:9871", text), text
    until(lambda: away() == ["127.0.0.1"] * 3, 90, "the machine's brokers are listed")
    pages = open_all_pages()
    assert not [call for call, page in pages.items() if "error" in page], pages
    assert pages["groups"]["total"] == 200 and {group["lag"] for group in pages["groups?sort=-dead&size=200"]["items"]} == {30}


os.environ.update(environment("admin", ";".join(name_servers())))
start_cluster(**KEYS)
crocket("create topic orders")
Path("groups.yml").write_text("groups:\n" + "".join(f"  service-{i}: {{start: {{orders: start}}}}\n" for i in range(200)))
crocket("apply -f groups.yml")
crocket("send orders -q", input=lines(1, 30))
assert open_all_pages()["health"]["machines"] == away() == []

suspend(servers[1])
time.sleep(1)  # for so long the console relies on its last check
open_all_pages()  # before the failover
tells_of_the_machine("server-hangs")
assert not any(broker["stopped"] for broker in get("cluster")["away"])
servers[1].send_signal(signal.SIGCONT)
await_in_sync()
until(lambda: not away(), 90, "the machine is back in the console")

servers[1].crash()
tells_of_the_machine("namesrv-silent")
servers[2].end()
start_machine(2, **KEYS).wait_until_ready()
until(lambda: "PROBLEM  " + DOWN in crocket("doctor", check=False).stdout, 90, "the cluster works again")
log_in()
until(lambda: set(away()) == {"127.0.0.1"}, 90, "a console that has started later lists the machine, too")

servers[3].crash()
# A machine that is cut off sees the same, so nobody is blamed.
assert "is down" not in exits(1, r"^PROBLEM +only 1 of the cluster's 3 machines", "doctor", 90)
log_in()

servers.stop()
os.mkdir("five")
os.chdir("five")
start_cluster(5, **KEYS)
servers[5].crash()
exits(1, "^PROBLEM +Machine 127.0.0.5 is down. The cluster still accepts messages$", "doctor", 90)
crocket("admin updateBrokerConfig -c DefaultCluster -k brokerPermission -v 4 --skip-missing")
assert "still accepts" not in exits(1, "accepts none", "doctor", 90)
if slow:
    print("missed:", "; ".join(slow))
    sys.exit(MISSED)
