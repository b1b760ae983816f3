"""What each unmodified client sees of an event in a cluster with users.

All clients send and consume plain and ordered messages, and repeat a send that fails. The event hits the first machine of their list,
which is the only one that Node.js and Rust are given. A cell fails if a message is lost, a key is in another queue than Java's selector
chooses, or the client stops for good. It has missed if sends pause longer than the manual says, or deliveries after a death.
"""

import itertools
import json
import math
import os
import shutil
import threading
import time

from harness.applications import CLIENTS, GRPC, HTTP, NAMES, Application, StartTimedOut, build
from harness.balancer import start_balancer
from harness.cluster import HERE, Cluster, Setup, until
from harness.isolation import MISSED, isolated
from harness.keys import queue_of_key
from harness.users import USERS, secret_of

from . import conclude, report

KEYS, QUEUES = 17, 8
EVERY_S, WATCH_S, DRAIN_S = 0.25, 40, 150
ROW = "{:11} {:>5} {:>8} {:>5} {:>9} {:>13} {:>14} {:>17}"


def idle(cluster, lanes):
    for lane in lanes:
        lane.every_s = 7


def dies(cluster, _):
    cluster[1].kill()


def hangs(cluster, _):
    cluster[1].hang()
    time.sleep(70)  # two route refreshes; a longer pause lasts as long as the hang
    cluster[1].wake()


def cut_off(cluster, _):
    for other in 2, 3:
        cluster[other].refuse_all(cluster[1].address)
    cluster[1].refuse_all(cluster[2].address, cluster[3].address)
    time.sleep(60)  # Go asks each name server once


def rolling_restart(cluster, _):
    for machine in cluster.machines.values():
        machine.restart()
        time.sleep(5)
        until(cluster.is_whole, 90, "the machine is back")


def restart_of_all(cluster, _):
    for machine in cluster.machines.values():
        machine.process.terminate()
    for machine in cluster.machines.values():
        machine.process.wait()
    for machine in cluster.machines.values():
        machine.start()


def scale(cluster, lanes):
    moves = [cluster.spawn("admin", "scale", lane.topic, "--brokers", "broker-b,broker-c", stderr=None) for lane in lanes]
    assert not any(move.wait() for move in moves)


COLUMNS = {event.__name__.replace("_", "-"): event for event in (idle, dies, hangs, cut_off, rolling_restart, restart_of_all, scale)}


def add_options(parser):
    parser.add_argument("columns", nargs="*", metavar="COLUMN", help=f"{', '.join(COLUMNS)} (default all)")
    parser.add_argument("--rows", default=",".join(CLIENTS), help="some of: %(default)s")
    parser.add_argument("--balancer", action="store_true", help="the SDKs are given a load balancer")


class Lane(threading.Thread):
    """Sends one message after the other. The numbers of the ordered ones are odd."""

    def __init__(self, application, is_ordered):
        super().__init__(daemon=True)
        self.application, self.is_ordered, self.topic = application, is_ordered, application.ordered if is_ordered else application.plain
        self.every_s, self.sent = EVERY_S, {}  # number: when it was first tried, and acknowledged
        self.failed = 0  # sends that the application had to repeat
        self.start()

    def run(self):
        for number in itertools.count(int(self.is_ordered), 2):
            began = time.monotonic()
            while not self.application.send(number, f"order-{number % KEYS}" if self.is_ordered else ""):
                self.failed += 1
                time.sleep(EVERY_S)
            self.sent[number] = began, time.monotonic()
            time.sleep(self.every_s)
            if not self.every_s:
                return

    def deliveries(self):
        return [list(self.application.got[group]) for group, topic in self.application.groups.items() if topic == self.topic]

    def missing(self, among=None):
        return sum(len(set(among or self.sent) - set(dict(got))) for got in self.deliveries())

    def figures(self, since):
        """Returns messages sent, lost, repeated and out of order, the longest send, and the longest wait for a delivery."""
        repeated = disordered = wait = 0
        sent = dict(self.sent)
        for got in self.deliveries():
            first, newest = {}, {}
            for number, when in got:
                if number in first:
                    repeated += 1
                    continue
                first[number] = when
                disordered += self.is_ordered and newest.get(number % KEYS, 0) > number
                newest[number % KEYS] = max(number, newest.get(number % KEYS, 0))
            wait = max([wait, *(first[n] - ended for n, (_, ended) in sent.items() if n in first and ended > since)])
        return len(sent), self.missing(), repeated, disordered, max([0, *(ended - began for began, ended in sent.values() if ended > since)]), wait

    def misplaced_keys(self, cluster, may_move):
        text = cluster.tool("tail", self.topic, "--from-beginning", "--end", "--json", "-n", f"{cluster[3].address}:{NAMES}").stdout
        stored = sorted((int(m["body"]), m["brokerName"], m["queueId"]) for m in map(json.loads, text.splitlines()))
        for key in range(KEYS):
            queues = [queue for queue, _ in itertools.groupby(one[1:] for one in stored if one[0] % KEYS == key)]
            if queues[:1] != [queue_of_key(f"order-{key}", ["broker-a", "broker-b", "broker-c"], QUEUES)] or len(queues) > 1 + may_move:
                yield f"order-{key} is in {queues}"


def start(options, folder):
    settings = USERS | dict(httpPort=HTTP, mappedFileSizeCommitLog=64 << 20) | ({"grpcBehindBalancer": "true"} if options.balancer else {})
    cluster = Cluster(options.crocket, options.clock, folder, Setup(tuple(f"{k}={v}" for k, v in settings.items()), user="admin", secret=secret_of("admin")))
    hosts = [machine.start() or machine.address for machine in cluster.machines.values()]
    until(cluster.is_whole, 90, "the cluster starts")
    cluster.admin("createUser", "-c", "DefaultCluster", "-u", "shop", "-p", secret_of("shop"))
    cluster.admin("createAcl", "-c", "DefaultCluster", "-s", "User:shop", "-r", "Topic:*,Group:*", "-a", "Pub,Sub", "-d", "Allow")
    if options.balancer:
        start_balancer(HERE, hosts, GRPC)
    paths = f"{cluster.python_package()}:{os.environ['PYTHONPATH']}"
    environment = os.environ | dict(ROCKETMQ_ACCESS_KEY="shop", ROCKETMQ_SECRET_KEY=secret_of("shop"), PYTHONPATH=paths)
    applications = {}
    for row in options.rows:
        for command in f"topic {row}-plain", f"topic {row}-ordered --ordered", f"group {row}-ordered --ordered":
            cluster.tool("create", *command.split())
        one = applications[row] = Application(row, [HERE] if options.balancer and CLIENTS[row].port == GRPC else hosts, f"{folder}/client-{row}", environment)
        one.await_ready()
    return cluster, {row: (Lane(one, False), Lane(one, True)) for row, one in applications.items()}


def allowed_pause_s(row, column, has_balancer):
    if CLIENTS[row].port == NAMES and row != "python":
        return 75 if column in ("hangs", "cut-off") else 45  # the first route refresh may go to that machine
    return math.inf if column == "hangs" and CLIENTS[row].port == GRPC and not has_balancer else 20


def allowed_wait_s(row, column):
    if column == "dies" and CLIENTS[row].port == NAMES:
        return 75  # two route refreshes, if the first goes to the dead name server
    return 1 if column == "idle" else math.inf


def measure(options, column, folder):
    """Returns what is wrong in each row, and what was missed."""
    try:
        cluster, rows = start(options, folder)
    except StartTimedOut as timeout:
        return {}, [f"{column}: {timeout}"]
    lanes = [lane for pair in rows.values() for lane in pair]
    until(lambda: all(len(lane.sent) > KEYS and not lane.missing(list(lane.sent)[:-2]) for lane in lanes), 120, "all clients work")
    since = time.monotonic()
    COLUMNS[column](cluster, lanes)
    time.sleep(WATCH_S)
    for lane in lanes:
        lane.every_s = 0
    end = time.monotonic() + DRAIN_S
    while time.monotonic() < end and any(lane.is_alive() or lane.missing() for lane in lanes):
        time.sleep(0.5)
    print(ROW.format(column, "sent", "failed", "lost", "repeated", "out of order", "longest send", "longest delivery"))
    groups = cluster.tool("groups", "-n", f"{cluster[3].address}:{NAMES}").stdout
    members = {words[0]: words[1] for words in map(str.split, groups.splitlines()) if len(words) > 1}
    wrong, missed = {}, []
    for row, (plain, ordered) in rows.items():
        *counts, sends, waits = zip(plain.figures(since), ordered.figures(since), strict=True)
        sent, lost, repeated, disordered = map(sum, counts)
        print(ROW.format(row, sent, f"{plain.failed}, {ordered.failed}", lost, repeated, disordered, "%.1f, %.1f" % sends, "%.1f, %.1f" % waits))
        wrong[row] = [
            *[f"{lost} messages have not come"] * (lost > 0),
            *[f"{disordered} messages are out of order"] * (disordered > 0),
            *["its sends do not go on"] * (plain.is_alive() or ordered.is_alive()),
            *["its consumer is not listed"] * (CLIENTS[row].has_simple and members.get(plain.topic, "0") == "0"),
            *ordered.misplaced_keys(cluster, column == "scale"),
        ]
        if max(sends) > allowed_pause_s(row, column, options.balancer) or max(waits) > allowed_wait_s(row, column):
            missed.append(f"{column}, {row}: a send took {max(sends):.0f} s, and a delivery {max(waits):.0f} s")
    for row in {"java4", "java5", "spring"} & set(rows):
        if "Connected: " not in (said := cluster.tool("set", "group", f"{row}-ordered", "--retries", "3", "-n", f"{cluster[3].address}:{NAMES}").stderr):
            wrong[row].append(f"--retries does not name its ordered consumer: {said}")
    for machine in cluster.machines.values():
        machine.check()
    return wrong, missed


def run(options):
    rows = list(filter(build, options.rows.split(",")))
    failures, late = [], []
    for column in options.columns or COLUMNS:
        # Rust's SDK never asks for a route again, so the manual tells its users to run a load balancer.
        options.rows = [row for row in rows if row != "rust" or options.balancer or column not in ("dies", "cut-off")]
        folder = f"{options.data}/{column}"
        shutil.rmtree(folder, ignore_errors=True)
        wrong, missed = isolated(measure, options, column, folder)
        for row, faults in wrong.items():
            if faults:
                report(f"{column}, {row}", [*faults, f"the logs are in {folder}"])
        if not any(wrong.values()) and not missed:
            shutil.rmtree(folder)
        failures += wrong.values()
        late += missed
    print("".join(f"missed: {what}\n" for what in late), end="")
    return conclude(failures) or (MISSED if late else 0)
