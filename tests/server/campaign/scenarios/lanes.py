"""whether each message is handled by a lane or its base group, with unmodified clients, while lanes open, die and close, and masters change

A third of the messages is for the lane. None may be missing, and a lane may get no others. A message may be handled twice only if a member or a master
died before its offset was committed.
"""

import contextlib
import json
import os
import shutil
import subprocess
import threading
import time
from collections import defaultdict

from harness.cluster import MACHINES, Cluster, Setup, address, until
from harness.isolation import Aborted, isolated
from harness.protocols import FAILURES, libraries, patiently
from harness.protocols.remoting import SEND, Remoting

from . import conclude, report

PAIRS = {"java": "go", "go": "java-sdk", "java-sdk": "java", "spring": "spring"}  # the library of a base group, and that of its lane
CONTROLS = {"java": "+handover=calm,+consume.rate=200", "go": "+consume.rate=200"}  # of a base group and its lane
SETTINGS = ("slowMasterStepsAside=false", "masterReturnsAfter=600000", "grpcClientConsumerMinLongPollingTimeoutMillis=10")
SEND_S, PHASE_S, IDLE_S = 0.05, 8, 10
COMMIT_S = 12  # clients commit every 5 s, and replicas copy that a little later
FIND_S = 240  # in which clients start on a busy machine, or find a new master or retry topic


def add_options(parser):
    parser.add_argument("bases", nargs="*", metavar="LIBRARY", help=f"only the base groups of these: {', '.join(PAIRS)}")


class Member:
    """A process that consumes, and notes when it has handled each message."""

    def __init__(self, pair, library, group):
        self.pair, self.group, cluster = pair, group, pair.cluster
        folder = f"{cluster.folder}/{group}"
        os.makedirs(folder, exist_ok=True)
        if library == "spring":
            classes = f"{libraries.BUILT}/programs/classes:{libraries.BUILT}/programs/lib/*"
            command = [*libraries.JAVA[:-1], classes, f"-Duser.home={folder}", "crocket.e2e.lanes.Billing", f"--rocketmq.name-server={cluster.name_servers}"]
            self.process = subprocess.Popen(command, env=dict(os.environ, TOPIC=pair.topic, GROUP=group), stdout=subprocess.PIPE, text=True)
            bodies = (line.split()[1] for line in self.process.stdout if line.startswith("handled "))
        else:
            application = libraries.Application(library, folder, cluster.name_servers, ";".join(f"{address(m)}:8081" for m in MACHINES))
            self.process, bodies = application.process, self.poll(application)
        threading.Thread(target=self.note, args=(bodies,), daemon=True).start()

    def poll(self, application):
        while self.process.poll() is None:
            with contextlib.suppress(*FAILURES, RuntimeError):
                got = application.ask("consume", topic=self.pair.topic, group=self.group, most=32, how="accept")
                yield from (body for body, _ in got or ())
            time.sleep(0.05)

    def note(self, bodies):
        for body in bodies:
            self.pair.handled[int(body)].append((self.group, time.monotonic()))

    def kill(self):
        """What it has handled is asked for first: the application keeps that in memory."""
        self.pair.sending.clear()
        time.sleep(2)
        self.process.kill()
        self.pair.deaths.append((self.group, time.monotonic(), time.monotonic()))
        self.pair.sending.set()


class Pair:
    def __init__(self, cluster, library):
        self.cluster, self.library = cluster, library
        self.topic, self.base, self.lane = f"orders-{library}", f"billing-{library}", f"billing-{library}-blue"
        self.sent, self.unsure, self.handled = {}, set(), defaultdict(list)
        self.deaths, self.open_times = [], []  # of a group's member, or None for a master, with begin and end
        self.sending = threading.Event()
        cluster.admin("updateTopic", "-c", "DefaultCluster", "-t", self.topic, "-r", "2", "-w", "2")
        cluster.admin("updateSubGroup", "-c", "DefaultCluster", "-g", self.base)
        rule = f"+lane.of={self.base},+lane.property=env,+lane.value=blue,+lane.idle={IDLE_S}"
        cluster.admin("updateSubGroup", "-c", "DefaultCluster", "-g", self.lane, "--attributes", rule)
        for group in (self.base, self.lane) if library in CONTROLS else ():
            cluster.admin("updateSubGroup", "-c", "DefaultCluster", "-g", group, "--attributes", CONTROLS[library])
        self.base_member = Member(self, library, self.base)
        threading.Thread(target=self.produce, daemon=True).start()

    def produce(self):
        client = Remoting(self.cluster.name_servers)
        for number in range(10**6):
            self.sending.wait()
            began = time.monotonic()
            try:
                brokers = client.brokers(self.topic)
                broker = brokers[number // 3 % len(brokers)]
                properties = f"UNIQ_KEY\1{number:032X}\2env\1{'green' if number % 3 else 'blue'}\2"
                client.at(broker, SEND, dict(a="p", b=self.topic, c="TBW102", d=2, e=number % 2, f=0, g=1, h=0, j=0, i=properties), str(number).encode())
                self.sent[number] = began
            except (*FAILURES, ZeroDivisionError):
                self.unsure.add(number)
            time.sleep(SEND_S)

    def base_reads_everywhere(self):
        admin = Remoting(self.cluster.name_servers)
        tables = [patiently(lambda at=at: admin.ask(at, 43, {})[2]) for at in admin.masters().values()]
        return all(f'"{self.topic}@{self.base}"'.encode() in table for table in tables)

    def is_in(self, state):
        rows = self.cluster.json("admin", "laneStatus", "-g", self.lane).get("lanes", ())
        return [row["state"] for row in rows if row["topic"] == self.topic] == [state] * len(MACHINES)

    def start_lane(self):
        self.lane_member = Member(self, PAIRS[self.library], self.lane)

    def missing(self):
        return [number for number in list(self.sent) if number not in self.handled]

    def may_repeat(self, times):
        group, at = times[0]
        return any(who in (group, None) and began - COMMIT_S < at < ended + 1 for who, began, ended in self.deaths)

    def judge(self):
        by_lane = {number for number, times in self.handled.items() if any(group == self.lane for group, _ in times)}
        twice = [number for number, times in self.handled.items() if len(times) > 1]
        for_lane = [n for n, at in self.sent.items() if n % 3 == 0 and any(began < at < ended for began, ended in self.open_times)]
        found = {
            "handled by neither": self.missing(),
            "never sent": sorted(self.handled.keys() - self.sent.keys() - self.unsure),
            "handled by a lane that does not match": [number for number in by_lane if number % 3],
            "not handled by the open lane": [number for number in for_lane if number not in by_lane],
            "handled twice": [(n, [group for group, _ in self.handled[n]]) for n in twice if not self.may_repeat(self.handled[n])],
        }
        label = f"base {self.library}, lane {PAIRS[self.library]}: {len(self.sent)} sent, {len(by_lane)} by the lane, {len(twice)} twice"
        return label, [f"{len(numbers)} {how}: {json.dumps(numbers[:5])}" for how, numbers in found.items() if numbers] + ["nothing was for the lane"] * (not for_lane)


def wait_for_all(pairs, condition, what):
    until(lambda: all(map(condition, pairs)), FIND_S, what)


def run_with_lanes(pairs, meanwhile):
    for pair in pairs:
        pair.start_lane()
    wait_for_all(pairs, lambda pair: pair.is_in("open"), "the lanes open")
    began = time.monotonic()
    time.sleep(PHASE_S)
    for pair in pairs:
        pair.open_times.append((began, time.monotonic()))
    meanwhile()
    time.sleep(PHASE_S)
    wait_for_all(pairs, lambda pair: pair.is_in("open") and len(pair.missing()) < 20, "all consumers follow the new master")


def trial(options, folder):
    cluster = Cluster(options.crocket, options.clock, folder, Setup(settings=SETTINGS))
    for machine in cluster.machines.values():
        machine.start()
    until(cluster.is_whole, 90, "the cluster starts")
    pairs = [Pair(cluster, library) for library in options.bases or PAIRS]
    wait_for_all(pairs, Pair.base_reads_everywhere, "the base groups consume")
    for pair in pairs:
        pair.sending.set()

    def kill_master():
        began, master = time.monotonic(), cluster.master("broker-a")
        master.kill()
        time.sleep(3)
        master.start()
        until(cluster.is_whole, 90, "all replicas are back")
        for pair in pairs:
            pair.deaths.append((None, began, time.monotonic() + 30))

    run_with_lanes(pairs, lambda: cluster.admin("switchMaster", "-b", "broker-a"))
    for pair in pairs:
        pair.lane_member.kill()
    wait_for_all(pairs, lambda pair: pair.is_in("closed"), "the lanes close")
    time.sleep(PHASE_S)
    run_with_lanes(pairs, kill_master)
    for pair in pairs:
        pair.lane_member.kill()
        time.sleep(1)
        cluster.tool("admin", "deleteSubGroup", "-c", "DefaultCluster", "-g", pair.lane, check=False)
        pair.sending.clear()
    with contextlib.suppress(TimeoutError):
        wait_for_all(pairs, lambda pair: not pair.missing(), "all is handled")
    time.sleep(3)
    return [pair.judge() for pair in pairs]


def run(options):
    libraries.build()
    script = '. "$E2E_DIR/lib.sh" && . "$E2E_DIR/parts/programs.sh" && build_programs'
    subprocess.run(["bash", "-c", script], env={**os.environ, "E2E_DIR": f"{libraries.ROOT}/tests/e2e"}, check=True)
    folder = os.path.join(options.data, "lanes")
    shutil.rmtree(folder, ignore_errors=True)
    try:
        results = isolated(trial, options, folder)
    except Aborted as failure:
        results = [("lanes", [str(failure)])]
    for label, wrong in results:
        report(label, wrong)
    if not any(wrong for _, wrong in results):
        shutil.rmtree(folder, ignore_errors=True)
    return conclude([wrong for _, wrong in results])
