"""What the scenarios cluster, failover and half-dead share: three machines with --peers and one topic, and the end of a run."""

import contextlib
import shutil
import sys
import time

from harness.cluster import GROUPS, MACHINES, Cluster, Setup
from harness.isolation import MISSED, Aborted, SanitizerReport, isolated
from harness.protocols import FAILURES, frames
from harness.protocols.remoting import CLUSTER_INFO, Remoting

TOPIC, QUEUES = "cluster", "4"  # as in tests/server/cluster/clients.c
GROUP_NAMES = [f"broker-{letter}" for letter in "abc"[:GROUPS]]
HEALTH_S, LOOK_S = 60, 0.1
WRONG, NOT_RUN = 1, 2  # exit codes
BROKEN = (RuntimeError, *FAILURES)  # once the machines are there: Crocket has not done what it should


class Missed(str):
    """What is wrong, if that is only a time."""


def replicas_at(machine):
    """Returns the addresses of each group by broker id, as the name server of this machine has them."""
    with contextlib.closing(Remoting(f"{machine.address}:9876")) as client:
        table = frames.loads(client.ask_names(CLUSTER_INFO, {})[2])["brokerAddrTable"]
    return {name: table[name]["brokerAddrs"] if name in table else {} for name in GROUP_NAMES}


class Peers(Cluster):
    def __init__(self, options, *settings):
        shutil.rmtree(options.data, ignore_errors=True)
        super().__init__(options.crocket, options.clock, options.data, Setup(("mappedFileSizeCommitLog=67108864", *settings)))
        self.built = options.built

    def start(self):
        for machine in self.machines.values():
            machine.start()
        self.wait_for(self.missing_replica)
        self.admin("updateTopic", "-c", "DefaultCluster", "-t", TOPIC, "-r", QUEUES, "-w", QUEUES)

    def from_on(self, first):
        """Returns all machines in a ring, beginning with this one."""
        return [self[(first.number - 1 + i) % len(MACHINES) + 1] for i in range(len(MACHINES))]

    def missing_replica(self):
        for machine in self.machines.values():
            try:
                groups = replicas_at(machine)
            except FAILURES as failure:
                return f"the name server {machine.address} fails: {failure}"
            for name, replicas in groups.items():
                if "0" not in replicas or len(replicas) != len(MACHINES):
                    return f"{name} has {f'{len(replicas)} replicas' if '0' in replicas else 'no master'} at the name server {machine.address}"
        return ""

    def master_of(self, group):
        """Returns its machine, or None."""
        with contextlib.suppress(*FAILURES):
            host = replicas_at(self[1])[group].get("0", "").split(":")[0]
            return next((machine for machine in self.machines.values() if machine.address == host), None)

    def look_after(self):
        for machine in self.machines.values():
            machine.check()

    def wait_for(self, missing, seconds=HEALTH_S):
        """missing() says what is not there yet. Returns the last thing that it said."""
        end, last = time.monotonic() + seconds, ""
        while said := missing():
            last = said
            self.look_after()
            if time.monotonic() > end:
                raise TimeoutError(f"after {seconds} s: {said}")
            time.sleep(LOOK_S)
        return last


def attempt(function, options, *arguments, keep=False):
    """Runs a function that returns what is wrong, in namespaces of its own. Returns the exit code."""
    try:
        wrong, code = isolated(function, options, *arguments), WRONG
    except Aborted as failure:
        wrong, code = str(failure), WRONG if isinstance(failure, SanitizerReport) else NOT_RUN
    if isinstance(wrong, Missed):
        print(f"missed: {wrong}")
        code = MISSED
    if wrong:
        print(f"{options.scenario}: {wrong}\nlogs and data are left in {options.data}", file=sys.stderr)
    elif not keep:
        shutil.rmtree(options.data, ignore_errors=True)
    return code if wrong else 0
