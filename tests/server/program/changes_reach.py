"""Runs each row of change_table.py while servers are away. Afterwards all servers have the change, or the command has
failed with the name of the missing one, doctor has a finding, and repeating the command completes it."""
# Each changing command reaches all servers or fails with a name, while a replica group and a name server are away.
# test changes_reach_all: fixed
# Each changing command reaches all servers or fails with a name, while a cluster of --peers has a failover, and loses, replaces and adds a machine.
# test changes_reach_peers, patient: peers

import json
import os
import re
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from http.client import HTTPConnection
from pathlib import Path

from harness import peers
from harness.machines import until
from harness.protocols import Refused, now_ms
from harness.servers import CROCKET, crocket, servers
from server.program.support.change_table import ONLY_JAVA, OTHERS, ROWS, SEND, WITH_SHARDS, WITH_TRANSACTIONS, Server

CLUSTER_INFO, SEND_MESSAGE = 106, 310
WAIT_S = 120
SMALL = dict(mappedFileSizeCommitLog=1 << 20)


def admin(line, check=True):
    return crocket(f"admin {line}", check=check, seconds=WAIT_S)


def doctor():
    return crocket("doctor --json", check=False, seconds=WAIT_S).stdout


def eventually(condition, what):
    def is_true():
        with suppress(OSError, Refused, KeyError):  # of a server that is starting, or copying its tables
            return condition()

    until(is_true, WAIT_S, what)


def each(work, items, at_once=4):
    with ThreadPoolExecutor(at_once) as pool:
        errors = [f.exception() for f in [pool.submit(work, item) for item in items] if f.exception()]
    assert not errors, "\n".join(map(repr, errors))


def namesrvs():
    return [Server(address) for address in os.environ["NAMESRV_ADDR"].split(";")]


def brokers(only_masters=False, namesrv=None):
    table = (namesrv or namesrvs()[0]).json(CLUSTER_INFO)["brokerAddrTable"]
    return [Server(address, name) for name, b in table.items() for i, address in b["brokerAddrs"].items() if i == "0" or not only_masters]


def await_brokers(count):
    eventually(lambda: all(len(brokers(namesrv=one)) == count for one in namesrvs()), f"{count} brokers register")


class Case:
    """A row in one situation."""

    def __init__(self, row, name, value):
        self.row, self.name, self.value, self.done = row, name, value, None
        self.words = {b.group[-1]: b.address for b in brokers(True)} | dict(n=name, v=value)
        self.words["controllers"] = ";".join(f"127.0.0.{i}:{9872 + i}" for i in (1, 2, 3))

    def __str__(self):
        return f"{self.row.line.format(**self.words)}: {self.done and (self.done.returncode, self.done.stderr)}"

    def servers(self):
        if self.row.needs == "namesrvs":
            return namesrvs()
        return [b for b in brokers() if b.group != "broker-d" or self.row.in_new_group]

    def holds(self, servers=None):
        return self.row.holds is None or all(self.row.holds(one, self.name, self.value) for one in servers or self.servers())

    def prepare(self):
        Path(f"{self.name}.topics").write_text(f"{self.name} 1\n")
        Path(f"{self.name}.groups").write_text(json.dumps([dict(groupName=self.name, retryMaxTimes=3)]))
        for line in self.row.before:
            if line != SEND:
                admin(line.format(**self.words))
                continue
            for master in brokers(True):
                master.ask(SEND_MESSAGE, b"x", a="p", b=self.name, c="TBW102", d=1, e=0, f=0, g=now_ms(), h=0, i="", j=0)
        assert self.row.holds is None or not self.holds(), f"{self} would change nothing"

    def run(self, more=""):
        self.done = admin(f"{self.row.line.format(**self.words)} {more}", check=False)

    def expect(self, code, name=""):
        assert self.done.returncode == code and name in self.done.stderr, f"{self}; expected {code} and {name!r}"

    def complete(self):
        if self.done.returncode:
            self.run()
            self.expect(0)
        with suppress(TimeoutError):
            return eventually(self.holds, "the change")
        masters = brokers(True)
        lacking = [f"{one.group} {one.address}{' (master)' * (one in masters)}" for one in self.servers() if not self.holds([one])]
        raise TimeoutError(f"after {WAIT_S} s these servers lack the change: {lacking}; {self}")


def prepared(situation, value, rows=ROWS):
    cases = [Case(row, f"{situation}{i:02}", value) for i, row in enumerate(rows)]
    each(Case.prepare, cases)
    return cases


def each_command_has_a_row():
    commands = set(re.findall(r"^  (\w+) ", admin("help").stdout, re.M))
    changing, others = {row.line.split()[0] for row in ROWS} | ONLY_JAVA | WITH_SHARDS | WITH_TRANSACTIONS, set(" ".join(OTHERS.values()).split())
    assert commands == changing | others, f"change_table.py and the command table differ in {commands ^ (changing | others)}"
    declared = {name for name in commands if "--skip-missing" in admin(f"help {name}").stdout}
    assert declared == changing, f"change_table.py and .changes in the command table differ in {declared ^ changing}"


# ---- fixed roles ----


def console(path, **body):
    with closing(HTTPConnection("127.0.0.1", 8080, timeout=WAIT_S)) as connection:
        connection.request("POST", f"/api/{path}", json.dumps(body), {"Content-Type": "application/json"})
        response = connection.getresponse()
        return response.status, response.read().decode()


CONSOLE_CALLS = {
    "topic/create": dict(name="page-new"),
    "topic/change": dict(name="page", readQueues=9),
    "topic/purge": dict(name="page"),
    "group/create": dict(name="page-new"),
    "group/reset": dict(group="page", topic="page", time=-1),
    "group/delete": dict(name="page-old"),
    "user/create": dict(name="page", secret="a secret", role="reader"),
    "user/delete": dict(name="page-old"),
}


def start_namesrv(port):
    servers.start(port, f"namesrv --data {port} --namesrv-port {port} --console-port -1")


def start_broker(letter, **keys):
    port = 10911 + 10 * "abcx".index(letter)
    ports = f"--broker-port {port} --grpc-port -1 --console-port {8080 if letter == 'a' else -1}"
    command = f"broker --data {letter} --advertise 127.0.0.1 -n {os.environ['NAMESRV_ADDR']} {ports}"
    servers.start(letter, command, brokerName=f"broker-{letter}", haListenPort=port + 1, **SMALL, **keys)


def stop(process):
    process.terminate()
    process.wait()


def misses(name, reached):
    def check(case):
        case.run()
        case.expect(0 if case.row.needs == "named" else 1, name)
        assert case.holds(reached) != case.row.all_or_none, f"the servers that run after {case}"

    return check


def a_replica_group_is_away(cases):
    for line in "updateTopic -t page", "updateSubGroup -g page", "updateSubGroup -g page-old":
        admin(f"{line} -c DefaultCluster")
    admin("updateTopic -b 127.0.0.1:10921 -t only-b")
    stop(servers["b"])
    await_brokers(2)
    stop(servers[9876])  # which remembers it over a restart
    start_namesrv(9876)
    await_brokers(2)
    each(misses("broker-b is stopped", brokers()), cases)
    assert "broker-b" in admin("updateTopic -c DefaultCluster -t only-b -a +reserve.time=720", check=False).stderr
    assert not any(one.topic("only-b") for one in brokers())
    for line in "deleteUser -c DefaultCluster -u nobody --skip-missing", "topicStatus -t page", "listUser -c DefaultCluster":
        done = admin(f"{line} --json")
        assert "broker-b" in done.stderr and "error" not in json.loads(done.stdout), done
    for path, body in CONSOLE_CALLS.items():
        status, text = console(path, **body)
        assert status == 502 and "broker-b" in text, (path, status, text)
    status, text = console("user/delete", name="nobody", skipMissing=True)
    assert status == 200 and "broker-b" in json.loads(text)["missed"], text
    start_broker("b")
    await_brokers(3)
    for path, body in CONSOLE_CALLS.items():
        status, text = console(path, **body)
        assert status == 200 and '"error"' not in text, (path, status, text)


def a_name_server_is_away(cases):
    stop(servers[9876])
    each(misses("127.0.0.1:9876", namesrvs()[1:]), cases)
    assert "127.0.0.1:9876" in admin("deleteTopic -c DefaultCluster -t page --skip-missing").stderr
    start_namesrv(9876)
    await_brokers(3)


def doctor_names_what_differs(cases):
    """Doctor lists only some of many differences, so those that it names are repaired first."""
    left = {case.row.finding.format(n=case.name): case for case in cases if case.row.finding and not case.holds()}
    assert left

    def repair_named():
        report = doctor()
        each(Case.complete, [left.pop(name) for name in list(left) if name in report])
        return not left

    with suppress(TimeoutError):
        until(repair_named, WAIT_S, "findings")
    assert not left, f"doctor misses {[str(case) for case in left.values()]}: {doctor()}"


def only_members_are_missed():
    start_broker("x", brokerClusterName="Other")
    await_brokers(4)
    stop(servers["x"])
    await_brokers(3)
    for line in "updateTopic -c DefaultCluster -t last", "resetOffsetByTime -g page -t last -s now":
        assert admin(line).stderr == ""
    servers["b"].kill()
    await_brokers(2)
    assert "broker-b does not run" in admin("updateTopic -c DefaultCluster -t last", check=False).stderr and "last-broker-gone" in doctor()
    admin("cleanGoneBrokers")
    assert admin("purgeTopic -t last").stderr == ""


def fixed():
    each_command_has_a_row()
    os.environ["NAMESRV_ADDR"] = "127.0.0.1:9876;127.0.0.1:9886"
    each(lambda port: start_namesrv(port), (9876, 9886))
    each(lambda letter: start_broker(letter), "abc")
    await_brokers(3)
    cases = prepared("away", 720, [row for row in ROWS if row.needs != "controllers"])
    a_replica_group_is_away([case for case in cases if case.row.needs != "namesrvs"])
    a_name_server_is_away([case for case in cases if case.row.needs == "namesrvs"])
    doctor_names_what_differs(cases)
    each(Case.complete, cases)
    only_members_are_missed()


# ---- --peers ----


def start_machine(i, count=3):
    peers.start_machine(i, count, slowMasterStepsAside="false")


def await_in_sync(count=9):
    peers.await_in_sync(count)
    await_brokers(count)


def a_machine_dies(situation, value, awaits_masters):
    def has_master():
        return any(b.address.startswith("127.0.0.2:") for b in brokers(True))

    eventually(lambda: has_master() or admin("switchMaster -b broker-b", check=False) and has_master(), "a master to kill")
    await_in_sync()
    cases = prepared(situation, value)
    servers[2].crash()
    eventually(lambda: len(brokers()) == 6, "the name server loses the machine")
    if awaits_masters:
        eventually(lambda: len(brokers(True)) == 3, "new masters")
    each(Case.run, cases, len(cases))
    each(lambda case: case.expect(0) if case.row.converges else case.expect(1, "127.0.0.2"), cases)
    assert "127.0.0.2" in doctor()
    start_machine(2)
    await_in_sync()
    each(Case.complete, cases)


def change_machines(command, count):
    """Does what the command asks of an operator."""
    arguments = f"admin {command} -m {peers.name_servers(4)[3]} -w 0 -n {peers.name_servers(1)[0]}"
    process = subprocess.Popen([CROCKET, *arguments.split()], stdout=subprocess.PIPE, text=True)
    for line in process.stdout:
        if asked := re.match(r"127.0.0.(\d): (\w+) its server now", line):
            if asked[2] != "start":
                stop(servers[int(asked[1])])
            if asked[2] != "stop":
                start_machine(int(asked[1]), count)
    assert process.wait() == 0, command
    os.environ["NAMESRV_ADDR"] = ";".join(peers.name_servers(count))
    await_brokers(count * count)


def with_peers():
    os.environ["NAMESRV_ADDR"] = ";".join(peers.name_servers(3))
    for i in 1, 2, 3:
        start_machine(i)
    await_in_sync()
    a_machine_dies("failover", 721, False)
    a_machine_dies("down", 722, True)
    cases = prepared("before", 723)
    each(lambda case: case.run() or case.expect(0), cases)
    stop(servers[3])
    shutil.rmtree("data3")
    start_machine(3)
    await_in_sync()
    each(Case.complete, cases)
    change_machines("addMachine", 4)
    each(Case.complete, cases)
    change_machines("removeMachine", 3)
    for namesrv in peers.name_servers(3):
        assert admin(f"resumeRetention -n {namesrv}").stderr == "", "the brokers of a removed machine are not missed"


dict(fixed=fixed, peers=with_peers)[sys.argv[1]]()
