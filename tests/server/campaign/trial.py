"""One cluster, and operations on it. Before each operation, messages of every kind are left pending through every protocol."""

import contextlib
import os
import shutil
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

from harness.cluster import HERE, Cluster, until
from harness.isolation import Aborted, isolated
from harness.protocols import FAILURES, http_api, libraries, patiently
from harness.protocols.grpc import Grpc
from harness.protocols.remoting import Remoting

from . import kinds, modules_of, operations, scenarios
from .expected import known, passed_unexpectedly
from .operations import SETTINGS, SMALL_FILES, TOPOLOGIES
from .truth import CHECKS

SETTLE_S = 75  # libcrocket asks for routes every 30 s
HEALTHY_S = 70
AGREE_S = 30
# On a busy machine the first round takes all the time. A case has up to four clients, and each can cost a round when a server has closed
# its idle connection or a master has gone back home.
AGREE_ROUNDS = 6
MEANWHILE_S, MEANWHILE_MOST = 0.5, 60  # crocket where shows 64 messages of a key
AT_THE_END = "at the end"
AT_ONCE = 12
PROXY_GRPC, PROXY_REMOTING, PROXY_HTTP = f"{HERE}:8081", f"{HERE}:8080", f"{HERE}:{http_api.PORT}"
WITH_HTTP = f"httpPort={http_api.PORT}"
# Left out by --defaults: features that are off, and our own gRPC client, whose empty receives would take 5 s each.
NEED_SETTINGS = {"lite", "recalled", "remoting-proxy", *kinds.GRPC, *kinds.HTTP}
KINDS, OPERATIONS = modules_of(kinds), modules_of(operations)


@dataclass
class Result:
    """Checks have the names CHECK:KIND:PROTOCOL."""

    operations: tuple[str, ...] = ()
    topology: str = ""
    checked: set[str] = field(default_factory=set)
    failures: dict[str, dict[str, str]] = field(default_factory=dict)  # for each check: how it has failed, and details
    excused: set[str] = field(default_factory=set)  # kinds with promises that a documented limit has released

    def fail(self, name, how, details):
        self.failures.setdefault(name, {}).setdefault(how, details)

    def wrong(self):
        return [f"{name} {how}: {text}" for name, ways in self.failures.items() if not known(name, self) for how, text in ways.items()]


class Trial:
    def __init__(self, options, folder, topology, steps):
        operations, self.pauses = [OPERATIONS[name].Row() for name, _ in steps], [seconds for _, seconds in steps]
        self.options, self.folder, self.topology, self.operations = options, folder, topology, operations
        extra = tuple(setting.format(folder) for operation in operations for setting in operation.settings)
        setup = topology.setup._replace(settings=SMALL_FILES + extra)
        if not options.defaults:
            setup = setup._replace(settings=(*SETTINGS, *setup.settings, WITH_HTTP))
        self.cluster = Cluster(options.crocket, options.clock, folder, setup)
        self.cluster.environment["TMPDIR"] = folder
        os.dup2(os.open(f"{folder}/clients.log", os.O_WRONLY | os.O_CREAT | os.O_APPEND), sys.stderr.fileno())  # libcrocket logs there
        sys.path.insert(0, self.cluster.python_package())
        self.homes = topology.homes
        self.operation = None  # the present one
        self.standbys = []  # machines of another region, which clients know, too
        self.late = []  # machines that an operation starts
        self.operation_s = 0
        self.cases, self.result = [], Result(tuple(name for name, _ in steps), topology=topology.name)
        self.applications = {}  # by library
        self.pool = ThreadPoolExecutor(AT_ONCE)

    # ---- for kinds and operations ----

    def remoting(self):
        return Remoting(self.cluster.name_servers)

    def machine_at(self, address):
        return self.cluster[int(address.split(":")[0].rsplit(".", 1)[1])]

    def master(self):
        """Returns the machine with the master that has the pending messages."""
        admin = self.remoting()
        until(lambda: self.homes[0] in patiently(admin.masters), 60, f"{self.homes[0]} has a master")
        return self.machine_at(patiently(admin.masters)[self.homes[0]])

    def servers(self):
        return [self.cluster[number] for number in self.topology.brokers]

    def wait_until_whole(self):
        until(lambda: self.topology.is_whole(self), 90, "all replicas are in sync")

    # ---- the run ----

    def http_servers(self):
        return [f"{machine.address}:{http_api.PORT}" for machine in self.servers()]

    def client(self, protocol, kind):
        if protocol in kinds.HTTP:
            return http_api.Http(self.http_servers if protocol == "http" else lambda: [PROXY_HTTP])
        if protocol in libraries.LIBRARIES:
            if protocol not in self.applications:
                endpoints = ";".join(f"{machine.address}:8081" for machine in self.servers() + self.standbys)
                self.applications[protocol] = libraries.Application(protocol, self.folder, self.cluster.name_servers, endpoints)
            return libraries.Library(self.applications[protocol], self.remoting(), kind.in_order)
        if protocol == "libcrocket":
            from harness.protocols.libcrocket import Libcrocket  # loads the library, which only this process needs

            return Libcrocket(self.cluster.name_servers, kind.in_order)
        if protocol in kinds.GRPC:
            return Grpc(self.cluster.name_servers, PROXY_GRPC if protocol == "grpc-proxy" else None)
        return Remoting(PROXY_REMOTING if protocol == "remoting-proxy" else self.cluster.name_servers)

    def start(self):
        for machine in self.servers() if any(operation.needs_disks for operation in self.operations) else ():
            machine.disk.make_on_image("2g")
        for operation in self.operations:
            operation.prepare(self)
        for machine in self.cluster.machines.values():
            if machine not in self.late:
                machine.start()
        self.wait_until_whole()
        for operation in self.operations:
            operation.begin(self)
        if not self.options.defaults:
            self.start_proxy()

    def start_proxy(self):
        command = ["proxy", "-n", self.cluster.name_servers, "--listen", HERE, "--set", "grpcClientConsumerMinLongPollingTimeoutMillis=10"]
        command += ["--set", WITH_HTTP]
        with open(os.path.join(self.folder, "proxy.log"), "wb") as log:
            subprocess.Popen([self.options.crocket, *command], stdout=log, stderr=log, cwd=self.folder)

    def each(self, call, cases):
        return list(self.pool.map(call, cases))

    def leave_pending(self, number):
        wave = [
            module.Case(self, kind, protocol, number)
            for kind, module in KINDS.items()
            for protocol in module.Case.protocols + (module.Case.libraries() if self.options.long else ())
            if not self.options.only or {kind, protocol} & set(self.options.only)
            if not any(kind in one.left_out for one in self.operations if one is self.operation or one.needs_older)
            if self.operation.moves_topics or not module.Case.needs_move
            if not (self.options.defaults and {kind, protocol} & NEED_SETTINGS)
        ]
        assert wave, "--only leaves no kind of message: the unmodified clients need --long"
        self.each(lambda case: case.prepare_cluster(), wave)
        self.each(lambda case: case.prepare(), wave)
        self.each(lambda case: case.begin(), sorted(wave, key=lambda case: case.waits))
        self.cases += wave
        return wave

    @contextlib.contextmanager
    def traffic(self, cases):
        """Producers go on meanwhile. A send that fails promises nothing."""

        def produce(case):
            for number in range(MEANWHILE_MOST):
                with contextlib.suppress(*FAILURES):
                    case.send_meanwhile(f"{case.topic} meanwhile {number}")
                if ended.wait(MEANWHILE_S):
                    return

        ended, cases = threading.Event(), [case for case in cases if case.send_meanwhile]
        with ThreadPoolExecutor(len(cases) + 1) as producers:
            runs = producers.map(produce, cases)
            try:
                yield
            finally:
                ended.set()
            list(runs)

    def excuse(self, operation):
        """Releases the promises that the manual does not make."""
        for case in self.cases:
            before = repr(case.ledger.promises)
            operation.excuse(case.kind, case)
            case.is_excused |= repr(case.ledger.promises) != before
            case.excuse(operation)
            if repr(case.ledger.promises) != before:
                self.result.excused.add(case.kind)

    def settle(self):
        pending, end = self.cases, time.monotonic() + SETTLE_S
        while pending and time.monotonic() < end:
            pending = [case for case, done in zip(pending, self.each(lambda c: c.is_settled(), pending), strict=True) if not done]
            time.sleep(0.5)
        self.each(lambda case: case.is_settled(), self.cases)  # what must stay away may have come meanwhile
        for case, violations in zip(self.cases, self.each(lambda case: case.violations(), self.cases), strict=True):
            for how, bodies in violations.items():
                self.result.fail(f"delivery:{case.kind}:{case.protocol}", how, f"{len(bodies)}, such as {bodies[0]!r} {case.problem}")
            self.result.checked.add(f"delivery:{case.kind}:{case.protocol}")

    def findings(self):
        found = self.cluster.json("doctor").get("findings", [{"kind": "problem", "name": "no-answer", "text": "doctor fails"}])
        expected = {name for operation in self.operations for name in operation.findings} | {"discarded-late-commit"}  # of kinds/transaction.py
        # The consumers of real libraries hold their queues, and are paused during an operation.
        paused = [f"-{library}-" for library in ("libcrocket", *libraries.LIBRARIES)]
        idle = [f for f in found if f.get("name") == "queue-blocked" and any(word in f["text"] for word in paused)]
        intended = [f for f in found if f.get("name") == "subscriptions-differ" and "g-differing-filters-" in f["text"]]  # of that kind
        return [f["text"] for f in found if f["kind"] != "note" and f.get("name") not in expected and f not in idle + intended]

    def ask_doctor(self, when):
        if any(case.ledger.missing() for case in self.cases) and when == AT_THE_END:
            if not self.findings():
                self.result.fail("doctor", "silent", "messages are lost, and it finds nothing")
            return
        end = time.monotonic() + HEALTHY_S
        while (found := self.findings()) and time.monotonic() < end:
            time.sleep(2)
        if found:
            self.result.fail("doctor", f"wrong {when}", "; ".join(found))

    def ask_tools(self, when):
        """They may take a while to agree: offsets are committed, and keys are indexed, a little later."""

        def ask(question):
            name, check, case = question
            try:
                if when == AT_THE_END:
                    case.collect()
                return check(case, when == AT_THE_END)
            except FAILURES as failure:
                return str(failure)

        self.ask_doctor(when)
        end = time.monotonic() + AGREE_S
        for tool, (check, protocols) in CHECKS.items():
            cases = [case for case in self.cases if case.has_messages and case.protocol in (protocols or (case.protocol,))]
            open_questions = [(f"{tool}:{case.kind}:{case.protocol}", check, case) for case in cases]
            self.result.checked |= {name for name, _, _ in open_questions}
            rounds = 0
            while open_questions:
                wrong = [(question, text) for question, text in zip(open_questions, self.each(ask, open_questions), strict=True) if text]
                rounds += 1
                is_late, open_questions = rounds >= AGREE_ROUNDS and time.monotonic() > end, []
                for question, text in wrong:
                    if is_late or known(question[0], self.result):
                        self.result.fail(question[0], f"wrong {when}", f"{question[2].topic}: {text}")
                    else:
                        open_questions.append(question)
                time.sleep(bool(open_questions))

    def run(self):
        self.start()
        for number, operation in enumerate(self.operations):
            self.operation, self.operation_s = operation, operation.seconds
            wave = self.leave_pending(number)
            with self.traffic(wave if operation.has_traffic else ()):
                time.sleep(self.pauses[number])
                operation.run(self)
                self.wait_until_whole()
            self.each(lambda case: case.end(), wave)
            self.excuse(operation)
            self.ask_tools(f"after operation {number + 1}")
        self.settle()
        self.ask_tools(AT_THE_END)
        return self.result


def add_options(parser):
    parser.add_argument("--at-once", type=int, default=3, help="so many trials run at the same time")
    names = [*KINDS, *kinds.ALL, *libraries.LIBRARIES]
    parser.add_argument("--only", action="append", default=[], choices=names, metavar="KIND|PROTOCOL", help="leaves the others out; may be repeated")
    parser.add_argument("--defaults", action="store_true", help="with default settings, but small files; leaves out what needs another one")
    parser.add_argument("--real-size", action="store_true", help="floods fill an ext4 of 24 GiB for each machine, with log files of 1 GiB")
    parser.add_argument("--long", action="store_true", help=f"also with unmodified clients: {', '.join(libraries.LIBRARIES)}")


def run_trial(options, folder, topology, steps):
    return Trial(options, folder, TOPOLOGIES[topology], steps).run()


def run_isolated(options, topology, steps, label):
    """Runs a trial in namespaces of its own. steps: the name of each operation, and the seconds to wait before it."""
    folder = os.path.join(options.data, label)
    shutil.rmtree(folder, ignore_errors=True)
    try:
        result = isolated(run_trial, options, folder, topology, steps)
    except Aborted as failure:
        result = Result()
        result.fail("trial", "broke off", str(failure))
    if not result.wrong():
        shutil.rmtree(folder, ignore_errors=True)
    return result


def conclude(results):
    passed = passed_unexpectedly(results)
    if passed:
        scenarios.report("expected failures", [f"{k.pattern} passes: remove it from expected.py" for k in passed])
    return scenarios.conclude([result.wrong() for result in results] + [passed] * bool(passed))
