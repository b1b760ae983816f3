"""What each unmodified client sees of an event in a cluster with users.

All clients send and consume plain and ordered messages, and repeat a send that fails. The event hits the first machine of their list,
which is the only one that Node.js and Rust are given. A cell fails if a message is lost, a key is in another queue than Java's selector
chooses, or the client stops for good. It has missed if sends pause longer than the manual says, or deliveries after a death.

rolling-restart only restarts one machine after the other. planned-restart runs the command rollingRestart, while two more processes of each
client share jobs of 70 s. Its cells also fail if a send fails (except with Rust), or a job overlaps with itself or with the next one of its key.

unplugged is a dead node of Kubernetes, with --balancer silent: the SDKs' endpoint is a service, and the brokers have names and default
settings. Sends and deliveries have to go on while the machine is away, except the ordered ones of Node.js: its producer and
its push consumer keep the first address that they have learned for a queue.
With --set grpcBehindBalancer=true the cells fail.
"""

import contextlib
import fcntl
import itertools
import json
import math
import os
import shutil
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from harness.applications import CLIENTS, GRPC, HTTP, NAMES, Application, StartTimedOut, build
from harness.balancer import CLOSING, SILENT, start_balancer
from harness.cluster import HERE, Cluster, Setup, until
from harness.isolation import MISSED, isolated
from harness.keys import queue_of_key
from harness.machines import run as run_command
from harness.users import USERS, secret_of

from . import conclude, number_in, report

KEYS, QUEUES = 17, 8
EVERY_S, WATCH_S, DRAIN_S = 0.25, 40, 150
BROKERS = ["broker-a", "broker-b", "broker-c"]
IN_FLIGHT = 64  # asynchronous sends
PLANNED, PLANNED_PAUSE_S = "planned-restart", 3
UNPLUGGED, UNPLUGGED_S = "unplugged", 150
JOB_S, JOBS_EVERY_S = 70, 30
READ_LAG_S = 2  # an application's line may be read so much later
ROW = "{:15} {:>5} {:>8} {:>5} {:>9} {:>13} {:>14} {:>17}"
JOBS_ROW = " {:>5} {:>9} {:>9}"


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


def unplugged(cluster, _):
    cluster[1].unplug()
    time.sleep(UNPLUGGED_S)
    cluster[1].plug_in()


def rolling_restart(cluster, _):
    for machine in cluster.machines.values():
        machine.restart()
        time.sleep(5)
        until(cluster.is_whole, 90, "the machine is back")


def planned_restart(cluster, _):
    cluster.rolling_restart()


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


COLUMNS = {event.__name__.replace("_", "-"): event for event in (idle, dies, hangs, cut_off, unplugged, rolling_restart, planned_restart, restart_of_all, scale)}


def add_options(parser):
    parser.add_argument("columns", nargs="*", metavar="COLUMN", help=f"{', '.join(COLUMNS)} (default all but {UNPLUGGED})")
    parser.add_argument("--rows", default=",".join(CLIENTS), help="some of: %(default)s")
    parser.add_argument("--balancer", nargs="?", const=CLOSING, choices=(CLOSING, SILENT), help="the SDKs are given a load balancer (default %(const)s)")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting of all servers")
    parser.add_argument("--at-once", type=number_in(1, len(COLUMNS)), default=1, help="so many columns run at the same time")


class Sender(threading.Thread):
    def __init__(self, application):
        super().__init__(daemon=True)
        self.application = application
        self.sent = {}  # number: when it was first tried, and acknowledged
        self.failed = []  # the number of each send that the application had to repeat

    def send(self, number, key=""):
        began = time.monotonic()
        while not self.application.send(number, key):
            self.failed.append(number)
            time.sleep(EVERY_S)
        self.sent[number] = began, time.monotonic()


class Lane(Sender):
    """Sends one message after the other; only plain asynchronous sends do not wait for each other. The numbers of the ordered ones are odd."""

    def __init__(self, application, is_ordered):
        super().__init__(application)
        self.is_ordered, self.topic = is_ordered, application.ordered if is_ordered else application.plain
        self.every_s = EVERY_S
        self.start()

    def run(self):
        with ThreadPoolExecutor(IN_FLIGHT) as pool:
            for number in itertools.count(int(self.is_ordered), 2):
                if self.is_ordered:
                    self.send(number, f"order-{number % KEYS}")
                elif CLIENTS[self.application.row].is_async:
                    pool.submit(self.send, number)
                else:
                    self.send(number)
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
            if queues[:1] != [queue_of_key(f"order-{key}", BROKERS, QUEUES)] or len(queues) > 1 + may_move:
                yield f"order-{key} is in {queues}"


class Jobs(Sender):
    """Long jobs, in topics and processes of their own, so that no message of a lane waits behind one.

    There are two workers, because a Remoting client never runs two ordered messages of a queue at once, whatever the brokers do.
    """

    def __init__(self, workers):
        super().__init__(workers[0])
        self.workers, self.enough = workers, threading.Event()
        self.keys = []  # by number; "" for a plain job

    def run(self):
        """Each round has a plain job for each broker, and an ordered one with its successor in a queue that is free."""
        key_of = {queue_of_key(key, BROKERS, QUEUES): key for key in map("job-{}".format, range(1000))}
        for queue in itertools.cycle(range(QUEUES)):
            for key in [""] * len(BROKERS) + [key_of[broker, queue] for broker in BROKERS] * 2:
                self.keys.append(key)
                self.send(len(self.keys) - 1, key)
            if self.enough.wait(JOBS_EVERY_S):
                return

    def starts(self):
        return sorted((when, number) for one in self.workers for group in (one.plain, one.ordered) for number, when in list(one.got[group]))

    def missing(self):
        return len(set(self.sent) - {number for _, number in self.starts()})

    def overlaps(self):
        latest = {}
        for when, number in self.starts():
            key = self.keys[number]
            began, other = latest.get(key or number, (-math.inf, None))
            if when - began < JOB_S - READ_LAG_S:
                yield f"{'ordered' if key else 'plain'} job {number} began when job {other} had run for {when - began:.0f} s"
            latest[key or number] = when, number

    def figures(self):
        """Returns jobs sent, repeated and overlapping."""
        numbers = [number for _, number in self.starts()]
        return len(self.sent), len(numbers) - len(set(numbers)), len(list(self.overlaps()))

    def faults(self, lanes):
        failed = sum(len(sender.failed) for sender in (self, *lanes))
        if failed and self.application.row != "rust":  # it keeps its first route and repeats no send, so no server can move it away
            yield f"{failed} sends have failed"
        if self.is_alive():
            yield "its sends of jobs do not go on"
        if missing := self.missing():
            yield f"{missing} jobs have not come"
        yield from self.overlaps()


@contextlib.contextmanager
def processors(options, how):
    """Clients that start use all processors, which would lengthen the pauses in other columns."""
    with open(f"{options.data}/lock", "w") as lock:
        fcntl.flock(lock, how)
        yield


def use_names(cluster):
    """As pods do. A route then has only the master of each group, since SDKs take no lists of names."""
    names = {machine.address: f"{machine.net}.test" for machine in cluster.machines.values()}
    with open(f"{cluster.folder}/hosts", "w") as hosts:
        hosts.writelines(f"{address} {name}\n" for address, name in {"127.0.0.1": f"localhost {os.uname().nodename}", **names}.items())
    run_command("mount", "--bind", hosts.name, "/etc/hosts")
    for machine in cluster.machines.values():
        machine.peers = ",".join(f"{name}:{NAMES}" for name in names.values())


def start(options, column, rows, folder):
    settings = USERS | dict(httpPort=HTTP, mappedFileSizeCommitLog=64 << 20) | ({"grpcBehindBalancer": "true"} if options.balancer == CLOSING else {})
    settings |= dict(one.split("=", 1) for one in options.set)
    cluster = Cluster(options.crocket, options.clock, folder, Setup(tuple(f"{k}={v}" for k, v in settings.items()), user="admin", secret=secret_of("admin")))
    if options.balancer == SILENT:
        use_names(cluster)
    hosts = [machine.start() or machine.address for machine in cluster.machines.values()]
    until(cluster.is_whole, 90, "the cluster starts")
    cluster.admin("createUser", "-c", "DefaultCluster", "-u", "shop", "-p", secret_of("shop"))
    cluster.admin("createAcl", "-c", "DefaultCluster", "-s", "User:shop", "-r", "Topic:*,Group:*", "-a", "Pub,Sub", "-d", "Allow")
    if options.balancer:
        start_balancer(HERE, hosts, GRPC, options.balancer)
    paths = f"{cluster.python_package()}:{os.environ['PYTHONPATH']}"
    environment = os.environ | dict(ROCKETMQ_ACCESS_KEY="shop", ROCKETMQ_SECRET_KEY=secret_of("shop"), PYTHONPATH=paths)

    def launch(row, name, count=1, job_s=0):
        prefix = name.replace(".", "")
        for command in f"topic {prefix}-plain", f"topic {prefix}-ordered --ordered", f"group {prefix}-ordered --ordered":
            cluster.tool("create", *command.split())
        given = [HERE] if options.balancer and CLIENTS[row].port == GRPC else hosts
        applications = []
        for number in range(1, count + 1):
            applications.append(Application(row, prefix, given, f"{folder}/client-{name}-{number}", environment, job_s))
            applications[-1].await_ready()
        return applications

    jobs = {row: Jobs(launch(row, f"{row}-jobs", 2, JOB_S)) for row in rows if column == PLANNED}
    applications = [one for row in rows for one in launch(row, row)]
    return cluster, {one.row: (Lane(one, False), Lane(one, True)) for one in applications}, jobs


def allowed_pause_s(row, column, has_balancer):
    if column == PLANNED:
        return allowed_wait_s(row, column)
    if column == UNPLUGGED:
        return 100  # until their next routes
    if row == "go-sdk-5.1.2" and column in ("dies", "cut-off") and not has_balancer:
        return math.inf  # it draws an address for each call, and dials a dead one for 5 s under a lock
    if CLIENTS[row].port == NAMES and row != "python":
        return 75 if column in ("hangs", "cut-off") else 45  # the first route refresh may go to that machine
    return math.inf if column == "hangs" and CLIENTS[row].port == GRPC and not has_balancer else 20


def allowed_wait_s(row, column):
    if column == "dies" and CLIENTS[row].port == NAMES:
        return 75  # two route refreshes, if the first goes to the dead name server
    if column == PLANNED:
        return 20 if row == "rust" else PLANNED_PAUSE_S  # Rust waits until the machine is back
    return 1 if column == "idle" else math.inf


def watch(cluster, column, lanes, jobs):
    """Returns when the event began."""
    for one in jobs:
        one.start()
    until(lambda: all(len(one.starts()) > len(BROKERS) for one in jobs), 120, "plain and ordered jobs run")
    for sender in *lanes, *jobs:
        sender.failed.clear()  # not the event's doing
    since = time.monotonic()
    COLUMNS[column](cluster, lanes)
    for one in jobs:
        one.enough.set()
    time.sleep(JOB_S if jobs else WATCH_S)
    for lane in lanes:
        lane.every_s = 0
    end = time.monotonic() + DRAIN_S
    while time.monotonic() < end and any(sender.is_alive() or sender.missing() for sender in (*lanes, *jobs)):
        time.sleep(0.5)
    return since


def measure(options, column, names, folder):
    """Returns what is wrong in each row, and what was missed."""
    try:
        with processors(options, fcntl.LOCK_EX):
            cluster, rows, jobs = start(options, column, names, folder)
    except StartTimedOut as timeout:
        return {}, [f"{column}: {timeout}"]
    lanes = [lane for pair in rows.values() for lane in pair]
    until(lambda: all(len(lane.sent) > KEYS and not lane.missing(list(lane.sent)[:-2]) for lane in lanes), 120, "all clients work")
    with processors(options, fcntl.LOCK_SH):
        since = watch(cluster, column, lanes, jobs.values())
    lines = [ROW.format(column, "sent", "failed", "lost", "repeated", "out of order", "longest send", "longest delivery")]
    if jobs:
        lines[0] += JOBS_ROW.format("jobs", "repeated", "overlaps")
    groups = cluster.tool("groups", "-n", f"{cluster[3].address}:{NAMES}").stdout
    members = {words[0]: words[1] for words in map(str.split, groups.splitlines()) if len(words) > 1}
    wrong, missed = {}, []
    for row, (plain, ordered) in rows.items():
        *counts, sends, waits = zip(plain.figures(since), ordered.figures(since), strict=True)
        sent, lost, repeated, disordered = map(sum, counts)
        lines.append(ROW.format(row, sent, f"{len(plain.failed)}, {len(ordered.failed)}", lost, repeated, disordered, "%.1f, %.1f" % sends, "%.1f, %.1f" % waits))
        wrong[row] = [
            *[f"{lost} messages have not come"] * (lost > 0),
            *[f"{disordered} messages are out of order"] * (disordered > 0),
            *["its sends do not go on"] * (plain.is_alive() or ordered.is_alive()),
            *["its consumer is not listed"] * (CLIENTS[row].has_simple and members.get(plain.topic, "0") == "0"),
            *ordered.misplaced_keys(cluster, column == "scale"),
        ]
        if jobs:
            lines[-1] += JOBS_ROW.format(*jobs[row].figures())
            wrong[row] += jobs[row].faults((plain, ordered))
        if column == UNPLUGGED:
            if row == "node":
                sends, waits = sends[:1], waits[:1]
            wrong[row] += ["it waits for the machine"] * (max(*sends, *waits) > UNPLUGGED_S - 10)
        if max(sends) > allowed_pause_s(row, column, options.balancer) or max(waits) > allowed_wait_s(row, column):
            missed.append(f"{column}, {row}: a send took {max(sends):.0f} s, and a delivery {max(waits):.0f} s")
    print("\n".join(lines), flush=True)
    for row in {"java4", "java5", "spring"} & set(rows):
        if "Connected: " not in (said := cluster.tool("set", "group", f"{row}-ordered", "--retries", "3", "-n", f"{cluster[3].address}:{NAMES}").stderr):
            wrong[row].append(f"--retries does not name its ordered consumer: {said}")
    for machine in cluster.machines.values():
        machine.check()
    return wrong, missed


def run_column(options, column, rows):
    # Rust's SDK never asks for a route again, so the manual tells its users to run a load balancer.
    rows = [row for row in rows if row != "rust" or options.balancer or column not in ("dies", "cut-off")]
    folder = f"{options.data}/{column}"
    shutil.rmtree(folder, ignore_errors=True)
    wrong, missed = isolated(measure, options, column, rows, folder)
    for row, faults in wrong.items():
        if faults:
            report(f"{column}, {row}", [*faults, f"the logs are in {folder}"])
    if not any(wrong.values()) and not missed:
        shutil.rmtree(folder)
    return wrong.values(), missed


def run(options):
    rows = list(filter(build, options.rows.split(",")))
    os.makedirs(options.data, exist_ok=True)
    columns = options.columns or [column for column in COLUMNS if column != UNPLUGGED]
    failures, late = [], []
    with ThreadPoolExecutor(options.at_once) as pool:
        for wrong, missed in pool.map(lambda column: run_column(options, column, rows), columns):
            failures += wrong
            late += missed
    print("".join(f"missed: {what}\n" for what in late), end="")
    return conclude(failures) or (MISSED if late else 0)
