"""A cluster of three machines, each a network namespace with an address of its own that runs "crocket server --peers", under a light load.

Its process must be in namespaces of its own (isolation.py). Clients, the operator's tools and Prometheus are at the bridge, as on a fourth
machine.
"""

import functools
import json
import os
import re
import shutil
import signal
import struct
import subprocess
import threading
import time
from collections.abc import Callable
from typing import Any, NamedTuple

from .disks import Disk
from .machines import HERE as HERE  # "as": scenarios import these from here, with the rest
from .machines import Host, make_bridge
from .machines import address as address
from .machines import run as run
from .machines import until as until

MACHINES = (1, 2, 3)
GROUPS = 3  # broker-a, broker-b and broker-c; their brokers have the ports 10911, 10921 and 10931 of each machine
START_S = 90
SEND_EVERY_S = 0.5
FIRST_MINUTE_S = 65  # after a start: until then brokers do not look at their disks, and the history does not note who leaves
SETTINGS = ("mappedFileSizeCommitLog=1048576", "metricsExporterType=PROM")  # of all clusters; files are small, as many run at once
USUAL_TCP = ("sh", "-c", "echo cubic >/proc/sys/net/ipv4/tcp_congestion_control")  # that of most systems, whatever this one has
LAST_WORDS = 300  # bytes
ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "../.."))


def java_command(program: str) -> list[str]:
    """Runs a class of tests/e2e/java, with the name servers in CROCKET_E2E_NAMESRV."""
    script = 'E2E_DIR=$0; . "$E2E_DIR/lib.sh"; NAMESRV=$CROCKET_E2E_NAMESRV; JAVA_RUN=exec java_run "$@"'
    return ["bash", "-c", script, f"{ROOT}/tests/e2e", program]


def set_clock(path: str, seconds: int = 0, flush_ms: int = 0, write_ms: int = 0) -> None:
    """Writes the file that tests/server/cluster/stepped_clock.c reads all the time."""
    with open(path, "r+b" if os.path.exists(path) else "wb") as file:
        file.write(struct.pack("qqq", seconds, flush_ms, write_ms))


class Setup(NamedTuple):
    """What is special about a cluster."""

    settings: tuple[str, ...] = ()  # KEY=VALUE, for all machines
    prepare: Callable[[Cluster], object] | None = None  # called before the machines start
    options: tuple[str, ...] = ()  # of the tools, such as --tls-config; "{}" is the cluster's folder
    user: str = ""  # of the tools
    secret: str = ""
    roles: dict[
        int, str
    ] = {}  # number of each machine: its command, such as "broker --set brokerRole=SLAVE"; none: three machines with --peers
    spare: tuple[int, ...] = ()  # machines whose server only the kind starts
    viewer: int = 3  # the machine whose console is asked: one without a fault


@functools.cache
def version_of(crocket: str) -> str:
    return run(crocket, "--version").stdout.split()[1]


class Machine(Host):
    """A machine and its server."""

    def __init__(self, cluster: Cluster, number: int) -> None:
        super().__init__(number)
        self.cluster = cluster
        self.crocket = cluster.crocket
        self.folder = os.path.join(cluster.folder, str(number))
        self.clock = os.path.join(self.folder, "clock")
        self.data = os.path.join(self.folder, "data")
        self.log = os.path.join(self.folder, "log")
        self.disk = Disk(self.data, os.path.join(self.folder, "image"))  # a plain folder until it is made
        self.death = ""  # how a server has ended that nobody has told to
        self.settings: list[str] = []  # KEY=VALUE, of this machine alone
        self.peers = ",".join(f"{address(i)}:9876" for i in MACHINES)
        self.process: subprocess.Popen[bytes] | None = None
        os.makedirs(self.folder)
        set_clock(self.clock)
        self.run(*USUAL_TCP, check=False)

    def admin(self, *command: str) -> str:
        """Runs a command that servers accept only from their own machine or cluster."""
        return self.run(self.cluster.crocket, "admin", *command, *self.cluster.options, env=self.cluster.environment).stdout

    def start(self, *options: str) -> None:
        role = self.cluster.setup.roles.get(self.number)
        command = [self.crocket, *(role.split() if role else ("server", "--peers", self.peers)), "--data", self.data, *options]
        for setting in (*SETTINGS, *self.cluster.setup.settings, *self.settings):
            command += ["--set", setting]
        environment = {**os.environ, "LD_PRELOAD": self.cluster.clock_library, "CLUSTER_CLOCK": self.clock}
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(
                [*self.inside, *command],
                env=environment,
                stdout=log,
                stderr=log,
                stdin=subprocess.DEVNULL,
                start_new_session=True,  # a busy kernel shares the processors between sessions
            )

    def note_death(self) -> None:
        if self.process and (code := self.process.poll()) is not None and not self.disk.is_cut and not self.death:
            with open(self.log, "rb") as log:
                words = log.read()[-LAST_WORDS:].decode(errors="replace")
            self.death = f"{f'signal {-code}' if code < 0 else f'exit code {code}'}; its last words: {words}"

    def check(self) -> None:
        """Raises if a server has ever ended by itself, unless its disk had failed."""
        self.note_death()
        if self.death:
            raise RuntimeError(f"the server of machine {self.number} ended by itself with {self.death}")

    def shift(self, seconds: int = 0, flush_ms: int = 0, write_ms: int = 0) -> None:
        """Sets how far the machine's wall clock is ahead, and how much longer each flush and each write to its disk take."""
        set_clock(self.clock, seconds, flush_ms, write_ms)

    def send(self, number: int) -> None:
        if self.process:
            self.process.send_signal(number)

    def end(self, how: int = signal.SIGTERM) -> None:
        """Ends the server: by SIGTERM as a planned stop, by SIGKILL as a crash."""
        self.note_death()
        if self.process:
            self.process.send_signal(how)
            self.process.wait()
        self.process = None

    def kill(self) -> None:
        self.end(signal.SIGKILL)

    def hang(self) -> None:
        self.send(signal.SIGSTOP)

    def wake(self) -> None:
        self.send(signal.SIGCONT)

    def restart(self, *options: str, how: int = signal.SIGTERM) -> None:
        self.end(how)
        self.start(*options)

    def erase(self) -> None:
        """Empties the folder of the data, which may be a mount point."""
        run("find", self.data, "-mindepth", "1", "-delete")

    def lose_data(self) -> None:
        """The machine dies, and comes back with an empty disk."""
        self.end(signal.SIGKILL)
        self.erase()
        self.start()


class Load(threading.Thread):
    """A producer and a consumer, which start again when they end."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(daemon=True)
        self.cluster = cluster

    def run(self) -> None:
        producer = consumer = None
        while True:
            if producer is None or producer.poll() is not None:
                producer = self.cluster.spawn("send", "orders", "-q", stdin=subprocess.PIPE)
            if consumer is None or consumer.poll() is not None:
                consumer = self.cluster.spawn("consume", "orders", "-g", "shop")
            try:
                assert producer.stdin
                producer.stdin.write(b"an order\n")
                producer.stdin.flush()
            except BrokenPipeError:
                pass
            time.sleep(SEND_EVERY_S)


class Cluster:
    def __init__(self, crocket: str, clock: str, folder: str, setup: Setup) -> None:
        self.crocket, self.clock_library, self.folder, self.setup = crocket, clock, folder, setup
        self.options = [option.format(folder) for option in setup.options]
        self.clock = os.path.join(folder, "clock")  # of the tools and clients
        os.makedirs(folder)
        set_clock(self.clock)
        names = [machine for machine, role in setup.roles.items() if role.startswith(("namesrv", "server")) and "--shard" not in role] or MACHINES
        self.name_servers = ";".join(f"{address(machine)}:9876" for machine in names)
        self.environment = {
            **os.environ,
            "NAMESRV_ADDR": self.name_servers,
            "LD_PRELOAD": clock,
            "CLUSTER_CLOCK": self.clock,
            **({"ROCKETMQ_ACCESS_KEY": setup.user, "ROCKETMQ_SECRET_KEY": setup.secret} if setup.user else {}),
        }
        make_bridge()
        run(*USUAL_TCP, check=False)
        self.began = 0.0
        self.viewer = setup.viewer
        self.consumers: list[subprocess.Popen[bytes]] = []  # those that a kind has started, and ends
        self.machines = {i: Machine(self, i) for i in setup.roles or MACHINES}

    def __getitem__(self, machine: int) -> Machine:
        return self.machines[machine]

    def start(self) -> None:
        """Starts all machines and the load."""
        if self.setup.prepare:
            self.setup.prepare(self)
        for number, machine in self.machines.items():
            if number not in self.setup.spare:
                machine.start()
        until(self.is_whole, START_S, "the cluster starts")
        self.began = time.monotonic()
        self.admin("updateTopic", "-c", "DefaultCluster", "-t", "orders")
        Load(self).start()

    def wait_for_first_minute(self) -> None:
        time.sleep(max(0, self.began + FIRST_MINUTE_S - time.monotonic()))

    def pass_time(self, seconds: int) -> None:
        """Everybody's wall clock is ahead from now on, so that messages are older."""
        for clock in (self.clock, *(machine.clock for machine in self.machines.values())):
            set_clock(clock, seconds)

    def tool(self, *command: str, check: bool = True) -> subprocess.CompletedProcess[str]:
        """Runs a command of crocket where the clients are."""
        return run(self.crocket, *command, *self.options, check=check, env=self.environment)

    def admin(self, *command: str) -> str:
        return self.tool("admin", *command).stdout

    def spawn(self, *command: str, **more: Any) -> subprocess.Popen[bytes]:
        """Starts a client that goes on until the cluster ends, or is ended."""
        more = {"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL, **more}
        return subprocess.Popen([self.crocket, *command, *self.options], env=self.environment, **more)

    def rolling_restart(self, *options: str) -> None:
        """Runs that command, and restarts each machine when it says so."""
        requests = {f"restart {machine.address}\n": machine for machine in self.machines.values()}
        command = self.spawn("admin", "rollingRestart", "--restart", "echo restart {}", *options, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert command.stdout
        with open(f"{self.folder}/rollingRestart.log", "w", buffering=1) as log:
            for line in map(bytes.decode, command.stdout):
                log.write(f"{time.strftime('%X')} {line}")
                if line in requests:
                    requests.pop(line).restart()
        assert command.wait() == 0 and not requests, f"rollingRestart has failed: see {log.name}"

    def python_package(self) -> str:
        """Copies the Python package of this checkout, with the header that it reads. Returns the folder to import it from."""
        folder = f"{self.folder}/python"
        shutil.copytree(f"{ROOT}/python/crocket", f"{folder}/crocket", dirs_exist_ok=True)
        shutil.copy(f"{ROOT}/include/crocket/crocket.h", f"{folder}/crocket")
        return folder

    def is_whole(self) -> bool:
        """Whether all replicas of all groups are in sync."""
        if self.setup.roles:
            return bool(self.json("doctor") == {"findings": []})
        return len(self.in_sync()) == GROUPS * len(MACHINES)

    def in_sync(self) -> set[tuple[str, str, str]]:
        """The group, id and host of each replica that is in sync."""
        for machine in MACHINES:  # a controller that does not lead does not tell
            done = self.tool("admin", "getSyncStateSet", "-a", f"{address(machine)}:9878", "-c", "DefaultCluster", check=False)
            if found := re.findall(r"^InSync.*brokerName='(.*)', brokerId=(\d+), brokerAddress='(.*):", done.stdout, re.M):
                return set(found)
        return set()

    def master(self, group: str) -> Machine:
        """The machine that is the master of a group at this moment."""
        for line in self.admin("clusterList").splitlines():
            words = line.split()
            if len(words) > 3 and words[1] == group and words[2] == "0":
                return self.machines[int(words[3].split(":")[0].rsplit(".", 1)[1])]
        raise LookupError(f"{group} has no master")

    def leader(self) -> int:
        """The machine whose controller leads."""
        found = re.search(r"#ControllerLeaderAddress\s+(\S+):", self.admin("getControllerMetaData", "-a", f"{address(1)}:9878"))
        if found is None:
            raise LookupError("no controller leads")
        return int(found[1].rsplit(".", 1)[1])

    def json(self, *command: str) -> Any:
        done = self.tool(*command, "--json", check=False)
        try:
            return json.loads(done.stdout)
        except ValueError:
            return {}
