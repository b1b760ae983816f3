"""whether operators are left in peace while a cluster works under load and is looked after as the manual says

The cluster starts with the release --older and is upgraded machine by machine. Then a master moves, all machines restart once more, and the consumers are
deployed anew. Meanwhile crocket doctor, the console and the alerts are asked all the time, and whatever one of them finds is a failure.
"""

import argparse
import os
import shutil
import subprocess
import threading
import time
from collections.abc import Callable

from harness.cluster import START_S, Cluster, Machine, Setup, java_command, until
from harness.isolation import CANNOT, isolated

from ..troubles import faces
from ..troubles.faces import PROMETHEUS, Faces, Told, fetch

SENDS_EVERY_S = 0.01
CONSUMERS = 3
DEPLOYED_S = 5  # until the next consumer is replaced
ASKED_S = 3
OVER_S = 20  # a finding that comes again so much later is another one
DISK = "1500m"  # of each machine, in memory: other programs may hold up the real disk for seconds


class Keeper(threading.Thread):
    """Starts the server of a machine again when it ends, as systemd does."""

    def __init__(self, machine: Machine) -> None:
        super().__init__(daemon=True)
        self.machine = machine

    def run(self) -> None:
        while True:
            assert self.machine.process
            with open(f"{self.machine.folder}/pid", "w", encoding="ascii") as file:
                file.write(str(self.machine.process.pid))
            self.machine.process.wait()
            self.machine.start()


class Findings:
    """What the faces have said since the cluster was whole."""

    def __init__(self) -> None:
        self.began = time.monotonic()
        self.doing = "work"
        self.last: dict[tuple[str, str], float] = {}
        self.count = 0

    def say(self, text: str) -> None:
        seconds = int(time.monotonic() - self.began)
        print(f"{seconds // 60:02}:{seconds % 60:02}  {text}", flush=True)

    def add(self, face: str, told: list[Told]) -> None:
        now = time.monotonic()
        for found in told:
            if found.name in ("open-to-missing", "flush-unsafe"):  # true of the older release
                continue
            before = self.last.get((face, found.text))
            self.last[face, found.text] = now
            if before is None or now - before > OVER_S:
                self.count += 1
                self.say(f"FAIL  {face}, during {self.doing}: {found.name}: {found.text}")


class Watcher(threading.Thread):
    """Asks one face all the time."""

    def __init__(self, findings: Findings, face: str, ask: Callable[[], list[Told]]) -> None:
        super().__init__(daemon=True)
        self.findings, self.face, self.ask = findings, face, ask
        self.over = False

    def run(self) -> None:
        while not self.over:
            try:
                self.findings.add(self.face, self.ask())
            except KeyError:  # a console of the older release, whose findings have no names
                pass
            except (OSError, subprocess.SubprocessError) as error:
                self.findings.add(self.face, [Told("silent", str(error), "")])
            time.sleep(ASKED_S)


class Clients:
    """Producers and consumers. No send may fail, as masters only stop when clients know the new ones."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.over = False
        self.wrong: list[str] = []
        self.stop = os.path.join(cluster.folder, "java.stop")
        self.consumers = [self.consume() for _ in range(CONSUMERS)]
        self.sender = threading.Thread(target=self.send)
        self.sender.start()
        for topic in ("free", "kept"):
            cluster.admin("updateTopic", "-c", "DefaultCluster", "-t", topic)
        with open(os.path.join(cluster.folder, "java.log"), "wb") as log:
            command = [*java_command("SteadyClients"), "free=free", "ordered=kept", "deaths=yes", "pause=120", f"stop={self.stop}"]
            names = {**cluster.environment, "CROCKET_E2E_NAMESRV": cluster.name_servers}
            self.java = subprocess.Popen(command, env=names, stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def consume(self) -> subprocess.Popen[bytes]:
        return self.cluster.spawn("consume", "orders", "-g", "shop")

    def send(self) -> None:
        """Starts the producer again when it ends: it asks for routes only once."""
        while not self.over:
            producer = self.cluster.spawn("send", "orders", "-q", stdin=subprocess.PIPE)
            assert producer.stdin
            try:
                while not self.over:
                    producer.stdin.write(b"an order\n")
                    producer.stdin.flush()
                    time.sleep(SENDS_EVERY_S)
                producer.stdin.close()
            except BrokenPipeError:
                pass
            producer.wait()

    def deploy(self) -> None:
        """Replaces the consumers one after the other, then all at once."""
        for i, old in enumerate(self.consumers):
            old.terminate()
            old.wait()
            self.consumers[i] = self.consume()
            time.sleep(DEPLOYED_S)
        for old in self.consumers:
            old.terminate()
        time.sleep(DEPLOYED_S)
        self.consumers = [self.consume() for _ in range(CONSUMERS)]

    def end(self) -> list[str]:
        self.over = True
        self.sender.join()
        with open(self.stop, "wb"):
            pass
        bad = self.java.wait()
        with open(os.path.join(self.cluster.folder, "java.log"), encoding="utf-8") as log:
            said = log.read().strip()
        if bad or said.count(", 0 sent again") != 2:
            self.wrong.append(f"sends of the Java clients failed: {said}")
        return self.wrong


class Care:
    """What operators do with the cluster."""

    def __init__(self, cluster: Cluster, clients: Clients) -> None:
        self.cluster, self.clients = cluster, clients

    def restart(self, *options: str) -> None:
        command = f"kill $(cat {self.cluster.folder}/${{0##*.}}/pid)"  # $0: the address of a machine
        done = subprocess.run(
            [self.cluster.crocket, "admin", "rollingRestart", "--restart", f"sh -c '{command}' {{}}", *options],
            env=self.cluster.environment, text=True, capture_output=True, stdin=subprocess.DEVNULL)  # fmt: skip
        if done.returncode:
            self.clients.wrong.append(f"rollingRestart: {done.stdout}{done.stderr}")

    def upgrade(self) -> None:
        for machine in self.cluster.machines.values():
            machine.crocket = self.cluster.crocket
        self.restart("--check", 'test -n "$CROCKET_OPEN_TO"')  # the machines have the same variable

    def move_master(self) -> None:
        self.cluster.admin("switchMaster", "-b", "broker-b")


def work(options: argparse.Namespace) -> int:
    """In namespaces of its own."""
    cluster = Cluster(options.crocket, options.clock, options.data, Setup(("mappedFileSizeCommitLog=16777216",)))
    for machine in cluster.machines.values():
        machine.disk.make_in_memory(DISK)
        machine.crocket = options.older
        machine.start()
        Keeper(machine).start()
    until(cluster.is_whole, START_S, "the cluster starts")
    cluster.admin("updateTopic", "-c", "DefaultCluster", "-t", "orders")
    # The changelog asks for this before the upgrade, on one of the machines.
    step = "admin updateBrokerConfig -c DefaultCluster -k transactionCheckMax -v 2147483647"
    cluster[1].run(cluster.crocket, *step.split(), "-n", cluster.name_servers)
    clients = Clients(cluster)
    asked = Faces(cluster, options.prometheus)
    until(lambda: "data" in fetch(f"http://{PROMETHEUS}/api/v1/alerts"), START_S, "Prometheus starts")
    findings = Findings()
    watchers = [
        Watcher(findings, face, ask) for face, ask in (("doctor", asked.doctor), ("console", asked.console), ("alerts", asked.alerts))
    ]
    for watcher in watchers:
        watcher.start()
    care = Care(cluster, clients)
    plan: tuple[tuple[float, str, Callable[[], None]], ...] = (
        (0.05, "the upgrade", care.upgrade),
        (0.4, "the planned change of a master", care.move_master),
        (0.5, "the rolling restart", care.restart),
        (0.8, "the deployment of consumers", clients.deploy),
        (1, "the last minute", lambda: None),
    )
    for share, what, do in plan:
        time.sleep(max(0, findings.began + options.minutes * 60 * share - time.monotonic()))
        findings.say(what)
        findings.doing = what
        do()
        findings.say("done")
    for watcher in watchers:
        watcher.over = True
    for watcher in watchers:
        watcher.join()
    wrong = clients.end()
    for text in wrong:
        findings.say(f"FAIL  {text}")
    print(f"{options.minutes:g} minutes of healthy work: {findings.count} findings, {len(wrong)} other failures")
    return int(findings.count + len(wrong) > 0)


def add_options(parser: argparse.ArgumentParser) -> None:
    faces.add_options(parser)
    parser.add_argument("minutes", nargs="?", type=float, default=60, help="default: 60. The two rolling restarts take five in any case")


def run(options: argparse.Namespace) -> int:
    if not options.older:
        print("skipped: no released executable in CROCKET_OLDER")
        return CANNOT
    shutil.rmtree(options.data, ignore_errors=True)
    return isolated(work, options)
