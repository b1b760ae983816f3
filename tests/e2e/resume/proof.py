"""The steps of parts/resume.sh: STEP BUILD_FOLDER."""

import os
import re
import sys
from contextlib import closing
from pathlib import Path

from harness.machines import until
from harness.protocols.frames import ANY_CODE, Connection, loads
from harness.protocols.remoting import COMMITTED
from harness.servers import crocket, lines, servers

step, built = sys.argv[1:]
os.environ["NAMESRV_ADDR"] = "127.0.0.1:9876"
JAVA = "java4", "java5"
MEMBERS, CONSUME_STATS = 38, 208


def start_server():
    servers.start("server", "server --data data", enablePropertyFilter="true")


def start_java(name, kind):
    options = "-Xmx256m -XX:TieredStopAtLevel=1 -Duser.home=. -Dcom.rocketmq.remoting.client.connect.timeout=20000"
    servers.spawn(name, f"{options} -cp {built}/resume:{built}/clients/{name}/lib/* Member {name} {kind}", "java")


def got(group):
    servers.check()
    return set(re.findall(rf"got {group} (\S+)\n", servers[group.split("-")[0]].log()))


def ask(code, group):
    with closing(Connection("127.0.0.1:10911", 60)) as broker:
        return broker.ask(code, dict(consumerGroup=group, topic="jobs", queueId=0), good=ANY_CODE)


def committed(group):
    return int(ask(COMMITTED, group)[1].get("offset", -1))


def fetched(group):
    return loads(re.search(rb'\{[^{}]*"pullOffset"[^{}]*\}', ask(CONSUME_STATS, group)[2])[0])["pullOffset"]


def deliver(number, groups):
    """Returns the groups that got their message while the broker had no heartbeat of them."""
    for tag in "other", "BB", "Aa":  # the last two have one hash code
        crocket(f"send jobs --tag {tag} -m {tag}{number}")
    waiting, early = set(groups), set()

    def all_have_it():
        served = {group for group in waiting if f"Aa{number}" in got(group)}
        early.update(group for group in served if ask(MEMBERS, group)[0] != 0)
        waiting.difference_update(served)
        return not waiting

    until(all_have_it, 120, "all groups get their message")
    return early


def restart():
    filtering = [f"{name}-{kind}" for name in (*JAVA, "go") for kind in ("tag", "sql")]
    groups, early = [*filtering, "go-all"], set()
    servers.spawn("go", "", f"{built}/resume/go")
    for name in JAVA:
        start_java(name, "push")
    deliver(0, groups)
    wanted = {"java4-tag", "go-all"}  # Java 5 sends a heartbeat when it connects
    for number in range(1, 6):  # a heartbeat may happen to come first
        until(lambda: all(ask(MEMBERS, group)[0] == 0 and committed(group) > 0 for group in groups), 120, "all groups are known")
        assert servers["server"].end() == 0
        start_server()
        early |= deliver(number, groups)
        if wanted <= early:
            break
    assert early - {"java5-tag"} == wanted, early
    for group in filtering:
        assert all(body.startswith("Aa") for body in got(group)), (group, got(group))


def consume_all():
    for name in JAVA:
        start_java(name, "lite")
    until(lambda: all(len(got(name)) == 20 for name in JAVA), 120, "all messages are consumed")
    # If a consumer starts late in a replay, its commit looks like a stale one, and counts only after the reset's 5 minutes.
    until(lambda: all(committed(name) == 20 for name in JAVA), 360, "they are committed")


def reset():
    crocket("send jobs", input=lines(1, 20))
    consume_all()
    Path("busy").touch()
    until(lambda: all("busy" in servers[name].log() for name in JAVA), 60, "the consumers are busy")
    for name in JAVA:
        crocket(f"reset group {name} --topic jobs --to start")
    until(lambda: all(fetched(name) == 19 for name in JAVA), 60, "they fetch all but the last message")
    Path("end").touch()
    for name in JAVA:
        assert servers[name].wait() == 0 and committed(name) == 0, name
    Path("end").unlink()
    Path("busy").unlink()
    consume_all()


start_server()
crocket("create topic jobs --queues 1")
{"restart": restart, "reset": reset}[step]()
