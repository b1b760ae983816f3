"""The operations of the manual, one in each file: a subclass of Operation that is called Row. The first line of its file describes it."""

import contextlib
import glob
import os
import re
import shutil
import subprocess
import time
from collections.abc import Callable
from typing import NamedTuple

from harness.cluster import GROUPS, MACHINES, Setup, address, until
from harness.protocols import FAILURES, patiently

SETTINGS = (  # --defaults leaves these out
    "enableLmq=true",
    "enableMultiDispatch=true",
    "recallMessageEnable=true",
    "transactionCheckInterval=2000",
    "transactionTimeOut=2000",
    "transactionCheckMax=10000",  # producers answer only after the operation
    "grpcClientConsumerMinLongPollingTimeoutMillis=10",
    "slowMasterStepsAside=false",  # many clusters share the processors
)
SMALL_FILES = (
    "mappedFileSizeConsumeQueue=20000",
    "compactionMappedFileSize=1048576",
    "compactionCqMappedFileSize=46000",
    "mapperFileSizeBatchConsumeQueue=46000",
    "mappedFileSizeTimerLog=1048576",
    "maxHashSlotNum=10000",
    "maxIndexNum=100000",
)
TIER = ("tieredStoreEnable=true", "tieredStoreFilePath={}", "tieredStoreGroupCommitTimeout=300")
EXPIRES = ("fileReservedTime=1", "deleteCommitLogFilesInterval=0", "cleanResourceInterval=500")


class Topology(NamedTuple):
    name: str
    setup: Setup
    brokers: tuple[int, ...]  # the machines with brokers, masters first
    homes: tuple[str, ...]  # the groups that get the topics; messages go to the first
    is_whole: Callable


def has_brokers(count):
    def is_whole(trial):
        try:
            masters = trial.remoting().masters()
        except FAILURES:
            return False
        listed = trial.cluster.tool("admin", "clusterList", check=False).stdout
        if masters.keys() < set(trial.homes) or len(re.findall("^DefaultCluster", listed, re.M)) < count:
            return False
        status = trial.cluster.tool("admin", "haStatus", "-b", masters[trial.homes[0]], check=False).stdout
        return count == 1 or re.search(r"#InSyncSlaveNum\s+1", status) is not None

    return is_whole


def pair(settings=""):
    broker = f"broker -n {address(1)}:9876 {settings} --set brokerName=broker-a"
    return {1: "namesrv", 2: f"{broker} --set brokerRole=SYNC_MASTER", 3: f"{broker} --set brokerRole=SLAVE --set brokerId=1"}


ACTS = "--set enableSlaveActingMaster=true --set enableRemoteEscape=true"
OTHER_MASTER = f"broker -n {address(1)}:9876 {ACTS} --set brokerName=broker-b"
ALONE = f"server --listen {address(1)} --advertise {address(1)} --set brokerName=broker-a"

PEERS = Topology("cluster", Setup(), (1, 2, 3), ("broker-a",), lambda trial: trial.cluster.is_whole())
FIXED = Topology("fixed roles", Setup(roles=pair()), (2, 3), ("broker-a",), has_brokers(2))
ACTING = Topology("acting slave", Setup(roles={**pair(ACTS), 4: OTHER_MASTER}), (2, 3, 4), ("broker-a", "broker-b"), has_brokers(3))
SINGLE = Topology("one server", Setup(roles={1: ALONE}), (1,), ("broker-a",), has_brokers(1))
EAST, WEST = ";".join(f"{address(machine)}:9876" for machine in MACHINES), f"{address(4)}:9876"
REGION_ROLES = {
    **dict.fromkeys(MACHINES, f"server --peers {EAST.replace(';', ',')}"),
    4: f"server --listen {address(4)} --advertise {address(4)} --set brokerName=west",
}
REGIONS = Topology("two regions", Setup(roles=REGION_ROLES), MACHINES, ("broker-a",), lambda trial: len(trial.cluster.in_sync()) == GROUPS * len(MACHINES))
SHARD = (4, 5, 6)
SHARD_ROLES = {
    **dict.fromkeys(MACHINES, f"server --peers {EAST.replace(';', ',')}"),
    **dict.fromkeys(SHARD, f"server --peers {','.join(f'{address(machine)}:9876' for machine in SHARD)} --shard two --join {EAST.replace(';', ',')}"),
}


def shards_are_whole(trial):
    def is_whole(machine, prefix):
        asked = ("admin", "getSyncStateSet", "-a", f"{address(machine)}:9878", "-b")
        return all(trial.cluster.tool(*asked, f"{prefix}broker-{letter}", check=False).stdout.count("\nInSync") == len(MACHINES) for letter in "abc")

    return is_whole(1, "") and (trial.cluster[4].process is None or is_whole(4, "two-"))


BESIDE_SHARD = Topology("two shards", Setup(roles=SHARD_ROLES), MACHINES, ("broker-a",), shards_are_whole)
ON_SHARD = Topology("second shard", Setup(roles=SHARD_ROLES), SHARD, ("two-broker-a",), shards_are_whole)
TOPOLOGIES = {topology.name.replace(" ", "-"): topology for topology in (PEERS, FIXED, ACTING, SINGLE, REGIONS, BESIDE_SHARD, ON_SHARD)}


class Operation:
    topologies = (PEERS,)
    seconds = 12  # timed messages come due during this time, and at its end
    settings = ()  # of the brokers; {} is the folder of the trial
    is_planned = True  # no server crashes, so committed offsets hold
    keeps_leases = False  # queue locks and ordered messages in flight stay with their consumers
    restarts = False  # each server stops, and soon has its address again
    moves_topics = False  # to other brokers, with all their queues readable at the end
    removes_brokers = False  # with the consumed messages that they have
    moves_clock = False  # so messages expire late, also those of later operations
    drops_consumed = False  # its copies of unread messages go when they are read
    is_random = True  # the random form may use it: it leaves three machines of this release, and most promises
    has_traffic = True  # messages are sent meanwhile, and those that are acknowledged have to come
    needs_disks = False  # a file system for each machine
    needs_older = False  # the executable of the previous release
    findings = ()  # names of the findings that it rightly causes
    left_out = ()  # kinds of message; `limit` says why
    limit = ""  # the documented limit by which `excuse` releases promises

    def prepare(self, trial):
        """Called before the machines start."""

    def begin(self, trial):
        """Called when the machines run, before the first message."""

    def run(self, trial):
        raise NotImplementedError

    def excuse(self, kind, case):
        """Releases the promises that the manual does not make."""


def long_lived_cases(trial):
    return [case for case in trial.cases if case.is_long_lived]


def wait_for_other_master(trial, former):
    admin = trial.remoting()
    admin.name_servers = [server for server in admin.name_servers if not server.startswith(f"{former.address}:")]
    until(lambda: not patiently(admin.masters).get(trial.homes[0], former.address).startswith(former.address), 60, "a failover")


def make_master(trial, machine):
    """Makes the broker of a machine the master of the group with the pending messages."""
    trial.wait_until_whole()
    if trial.master() is not machine:
        listed = trial.cluster.admin("clusterList")
        number = re.search(rf"^DefaultCluster +{trial.homes[0]} +(\d+) +{machine.address}:", listed, re.M)
        trial.cluster.admin("switchMaster", "-b", trial.homes[0], "-i", number[1])


def replace(trial, machine):
    """Gives a machine an empty disk, and makes its new broker the master."""
    trial.wait_until_whole()
    former = {replica for replica in trial.cluster.in_sync() if replica[2] == machine.address}
    machine.lose_data()
    until(lambda: (now := trial.cluster.in_sync()) and not now & former, 60, "its former brokers leave the in-sync sets")
    make_master(trial, machine)


def stop_all(trial, crash=False):
    for machine in trial.servers() if crash else ():
        machine.hang()
    for machine in reversed(trial.servers()):
        machine.kill() if crash else machine.end()


@contextlib.contextmanager
def switched_off(machine, seconds):
    """A clean shutdown, after which nothing responds at the machine's address."""
    machine.end()
    machine.unplug()
    end = time.monotonic() + seconds
    yield
    time.sleep(max(0, end - time.monotonic()))
    machine.plug_in()
    machine.start()


def start_all(trial):
    for machine in trial.servers():
        machine.start()


def change_machines(trial, command, machine, peers):
    """Runs addMachine or removeMachine, and starts and stops the servers when it says so."""
    here = peers[0]
    line = ["ip", "netns", "exec", here.net, trial.options.crocket, "admin", command, "-m", f"{machine.address}:9876", "-w", "1", "-t", "90"]
    with subprocess.Popen(line, env=trial.cluster.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as tool:
        for said in tool.stdout:
            if order := re.match(r"(\S+): (start|restart|stop) its server now", said):
                server = trial.machine_at(order[1])
                server.peers = ",".join(f"{peer.address}:9876" for peer in peers)
                server.end()
                if order[2] != "stop":
                    server.start()
    assert tool.returncode == 0, said
    trial.cluster.environment["NAMESRV_ADDR"] = ";".join(f"{peer.address}:9876" for peer in peers)
    numbers = tuple(peer.number for peer in peers)
    trial.topology = trial.topology._replace(brokers=numbers, is_whole=lambda _: True)  # the command has waited for that


def shard_command(trial, *words):
    """Starts the command on one of the first machines, which the shard trusts."""
    line = [*trial.cluster[2].inside, trial.options.crocket, "admin", *words, "-w", "0"]
    return subprocess.Popen(line, env=trial.cluster.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def finish(command):
    said = command.communicate()[0]
    assert command.returncode == 0, said[-1500:]


def kill_during_move(trial, command):
    """Kills the first machine of each shard when the command has printed its plan, and the command a moment later."""
    next(line for line in command.stdout if line.startswith("#Topic"))
    time.sleep(0.3)
    for number in 1, 4:
        trial.cluster[number].kill()
    time.sleep(3)
    command.kill()
    command.communicate()
    for number in 1, 4:
        trial.cluster[number].start()
    trial.wait_until_whole()


def crash_master(trial):
    """Kills the master of the pending messages, and gives it its role back. Whatever it only counted in memory is wrong then."""
    master = trial.master()
    master.kill()
    wait_for_other_master(trial, master)
    master.start()
    make_master(trial, master)


def remove_folders(machine, name):
    for folder, inside, _ in os.walk(machine.data):
        if name in inside:
            inside.remove(name)
            shutil.rmtree(os.path.join(folder, name))


def expire_log(trial):
    """Pushes the pending messages out of the last files of the log, and has those deleted."""
    admin, home = trial.remoting(), trial.homes[0]
    master = patiently(admin.masters)[home]
    trial.cluster.admin("updateTopic", "-b", master, "-t", "filler", "-r", "1", "-w", "1")
    end = runtime(trial, "commitLogMaxOffset")
    for _ in range(12):
        patiently(lambda: admin.send("filler", "x" * 200000))

    def is_expired():
        for machine in trial.servers():
            for path in sorted(glob.glob(f"{machine.data}/**/commitlog/*", recursive=True)):
                with contextlib.suppress(FileNotFoundError):
                    os.utime(path, (0, time.time() - 7200))
            for command in "emptyTrash", "deleteExpiredCommitLog":  # the trash holds a file in which a deleted topic's name was used again
                machine.admin(command, "-b", f"{machine.address}:{master.split(':')[1]}")
        time.sleep(1)
        return runtime(trial, "commitLogMinOffset") > end

    until(is_expired, 120, "the log expires")


def runtime(trial, key):
    master = patiently(trial.remoting().masters)[trial.homes[0]]
    return int(re.search(rf"^{key} *: (\d+)", trial.cluster.admin("brokerStatus", "-b", master), re.M)[1])
