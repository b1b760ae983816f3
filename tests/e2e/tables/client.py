#!/usr/bin/env python3
"""Client of the part `tables`: a group of brokers with very many topics and positions changes its master.

client.py write DIR TOPICS GROUPS            configuration files of a broker, as it would save them
client.py users NAMESRV COUNT                creates users
client.py change CROCKET NAMESRV BROKERS     creates topics at the master until that many brokers are in sync
client.py count POSITIONS PORT...            each of these brokers has that many positions
client.py switch CROCKET NAMESRV             a planned change of master does not lose the last position
client.py death NAMESRV PORT=PID...          kills the master: positions are at most a second old

A request that is refused ends the program with an error.
"""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path

from harness.protocols.frames import ANY_CODE, Connection
from harness.protocols.remoting import COMMIT, COMMITTED, ROUTE

CREATE_TOPIC, CREATE_USER, GET_OFFSET_CHANGES = 17, 3001, 7700011
PATIENCE_S = 120
CHANGE_MOST_S = 3.0  # clients wait as long for a new topic
OLD_MOST_S = 2.0  # a second, and what a busy machine needs for a copy
QUEUES = 1


def connect(port: int) -> Connection:
    return Connection(f"127.0.0.1:{port}", patience_s=10)


def position(port: int, group: str, topic: str) -> int:
    queue = {"consumerGroup": group, "topic": topic, "queueId": 0, "setZeroIfNotFound": False}
    code, fields, _ = connect(port).ask(COMMITTED, queue, good=ANY_CODE)
    return int(fields["offset"]) if code == 0 else -1


def commit(connection: Connection, group: str, topic: str, offset: int) -> None:
    connection.ask(COMMIT, {"consumerGroup": group, "topic": topic, "queueId": 0, "commitOffset": offset})


def create_topic(connection: Connection, name: str) -> None:
    fields = {"topic": name, "defaultTopic": "TBW102", "readQueueNums": QUEUES, "writeQueueNums": QUEUES, "perm": 6}
    connection.ask(CREATE_TOPIC, fields | {"topicFilterType": "SINGLE_TAG", "topicSysFlag": 0, "order": False})


def master(namesrv: int) -> int:
    """Returns the port of the group's master; 0: it has none."""
    code, _, body = connect(namesrv).ask(ROUTE, {"topic": "TBW102"}, good=ANY_CODE)
    brokers = json.loads(body)["brokerDatas"] if code == 0 else []
    addresses = brokers[0]["brokerAddrs"] if brokers else {}
    return int(addresses["0"].rsplit(":", 1)[1]) if "0" in addresses else 0


def wait_for(what: str, condition) -> None:
    until = time.monotonic() + PATIENCE_S
    while time.monotonic() < until:
        try:
            if condition():
                return
        except OSError:
            pass  # a server that starts or ends
        time.sleep(0.02)
    sys.exit(f"never: {what}")


def miss(what: str) -> None:
    print(f"missed: {what}")
    sys.exit(75)


def topic(number: int) -> str:
    return f"topic-{number:06}"


def write(directory: str, topics: int, groups: int) -> None:
    config = Path(directory) / "config"
    config.mkdir(parents=True)
    kinds = {"perm": 6, "readQueueNums": QUEUES, "writeQueueNums": QUEUES, "topicFilterType": "SINGLE_TAG", "topicSysFlag": 0, "order": False}
    names = [topic(i) for i in range(topics)]
    version = {"counter": 1, "stateVersion": 0, "timestamp": 1}
    table = {name: {"topicName": name, **kinds} for name in names}
    (config / "topics.json").write_text(json.dumps({"dataVersion": version, "topicConfigTable": table}))
    members = {name: {"groupName": name} for name in ["last", "dying", *(f"group-{g}" for g in range(groups))]}
    (config / "subscriptionGroup.json").write_text(json.dumps({"dataVersion": version, "subscriptionGroupTable": members}))
    positions = {f"{name}@group-{g}": {"0": 0} for name in names for g in range(groups)}
    (config / "consumerOffset.json").write_text(json.dumps({"dataVersion": version, "offsetTable": positions}))


def users(namesrv: int, count: int) -> None:
    def create(first: int, connection: Connection) -> None:
        for i in range(first, count, 8):
            name = f"user-{i:05}"
            body = json.dumps({"username": name, "password": "secret", "userType": "Normal"}).encode()
            if connection.ask(CREATE_USER, {"username": name}, body, ANY_CODE)[0]:
                failed.append(name)

    failed: list[str] = []
    wait_for("a master", lambda: master(namesrv))
    port = master(namesrv)
    threads = [threading.Thread(target=create, args=(i, connect(port))) for i in range(8)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if failed:
        sys.exit(f"{len(failed)} users were not created")


def change(crocket: str, namesrv: int, brokers: int) -> None:
    """Administrators' changes do not wait for the copy of everything that a new replica makes."""
    connection, longest, number = connect(master(namesrv)), 0.0, 0

    def in_sync() -> bool:
        nonlocal longest, number
        began, number = time.monotonic(), number + 1
        create_topic(connection, f"new-{brokers}-{number}")
        longest = max(longest, time.monotonic() - began)
        shown = subprocess.run([*command, "-b", "tables"], stdout=subprocess.PIPE, text=True, check=False).stdout
        return f"#SyncStateSetNums\t{brokers}" in shown

    command = [crocket, "admin", "getSyncStateSet", "-a", f"127.0.0.1:{namesrv + 1}"]
    wait_for(f"{brokers} brokers in sync", in_sync)
    print(f"{number} topics created meanwhile, the slowest in {longest:.2f} s")
    if longest > CHANGE_MOST_S:
        miss(f"a topic was created in {longest:.2f} s")


def count(wanted: int, ports: list[int]) -> None:
    """A broker answers a question for a single position that it does not have with the start of the queue."""
    for port in ports:
        connection, names, since, more = connect(port), set(), {}, True
        while more:
            _, fields, body = connection.ask(GET_OFFSET_CHANGES, since)
            names.update(re.findall(rb'"name":"([^"]*)"', body))  # Java's JSON has numbers as names
            since, more = {"since": fields["next"]}, fields["more"] == "true"
        if len(names) < wanted:
            sys.exit(f"the broker at {port} has {len(names)} of {wanted} positions")


def switch(crocket: str, namesrv: int) -> None:
    before = master(namesrv)
    connection = connect(before)
    for i in range(1, 100):
        commit(connection, "last", topic(0), i)
    began = time.monotonic()
    subprocess.run([crocket, "admin", "switchMaster", "-n", f"127.0.0.1:{namesrv}", "-b", "tables"], check=True, stdout=subprocess.DEVNULL)
    took = time.monotonic() - began
    after = master(namesrv)
    if after == before or position(after, "last", topic(0)) != 99:
        sys.exit(f"the master was {before} and is {after}, where the last position is {position(after, 'last', topic(0))}, not 99")
    print(f"the change took {took:.2f} s")


def death(namesrv: int, pids: dict[int, int]) -> None:
    dead = master(namesrv)
    connection, committed = connect(dead), [0.0]
    until = time.monotonic() + 3.3
    while time.monotonic() < until:
        commit(connection, "dying", topic(0), len(committed))
        committed.append(time.monotonic())
    os.kill(pids[dead], signal.SIGKILL)
    wait_for("another master", lambda: master(namesrv) not in (0, dead))
    at = position(master(namesrv), "dying", topic(0))
    if at <= 0:
        sys.exit("the position is lost")
    old = committed[-1] - committed[at]
    print(f"the position is {old:.2f} s old")
    if old > OLD_MOST_S:
        miss(f"the position is {old:.2f} s old")


def main(command: str, *args: str) -> None:
    if command == "write":
        write(args[0], int(args[1]), int(args[2]))
    elif command == "users":
        users(int(args[0]), int(args[1]))
    elif command == "change":
        change(args[0], int(args[1]), int(args[2]))
    elif command == "count":
        count(int(args[0]), [int(port) for port in args[1:]])
    elif command == "switch":
        switch(args[0], int(args[1]))
    elif command == "death":
        death(int(args[0]), {int(port): int(pid) for port, pid in (pair.split("=") for pair in args[1:])})


if __name__ == "__main__":
    main(*sys.argv[1:])
