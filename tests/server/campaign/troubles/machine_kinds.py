"""Troubles of whole machines: they die, hang, are cut off, or come back with another configuration."""

import signal

from harness.cluster import Cluster, address

from .trial import DEFAULTS, Kind

MACHINE_AWAY = ("RocketMQBrokerAway", "RocketMQReplicaMissing")  # the alerts of each machine that does not answer


def kill_most(cluster: Cluster) -> None:
    cluster[1].kill()
    cluster[2].kill()


def start_both(cluster: Cluster) -> None:
    cluster[1].start()
    cluster[2].start()


def slow_link(cluster: Cluster) -> None:
    cluster[1].limit_speed("2mbit")
    cluster.consumers = [cluster.spawn("bench", "produce", "-t", "orders", "--rate", "240", "--size", "1024", "--duration", "100")]


def give_other_peers(cluster: Cluster) -> None:
    cluster[1].peers = f"{address(1)}:9876,{address(3)}:9876,{address(4)}:9876"
    cluster[1].restart()


def give_right_peers(cluster: Cluster) -> None:
    cluster[1].peers = cluster[2].peers
    cluster[1].restart()


KINDS = (
    Kind(
        "machine-killed",
        "`kill -9` for the server of a machine, which is the master of a group",
        ("replicas-gone", "namesrv-silent", "controller-silent", "no-redundancy"),
        lambda cluster: cluster[1].kill(),
        "Start it",
        lambda cluster: cluster[1].start(),
    ),
    Kind(
        "machine-hangs",
        "`kill -STOP` for the server of a machine, which is the master of a group",
        ("server-hangs",),
        lambda cluster: cluster[1].hang(),
        "restart the server if this persists",
        lambda cluster: cluster[1].restart(how=signal.SIGKILL),
        also=("replicas-gone", *MACHINE_AWAY),
    ),
    Kind(
        "machine-cut-off",
        "the network card of a machine is down",
        ("machine-away",),
        lambda cluster: cluster[1].unplug(),
        "Check the machine and the network",
        lambda cluster: cluster[1].plug_in(),
        also=("replicas-gone", *MACHINE_AWAY),
    ),
    Kind(
        "most-machines-killed",
        "`kill -9` for the servers of two machines of three",
        ("majority-away", "no-leader", "no-master-elected"),
        kill_most,
        "Start",
        start_both,
        # copies-missing: only until the last master steps down
        also=("copies-missing", "namesrv-silent", "controller-silent", "controllers-away", "master-unreached", "replicas-gone", "broker-gone", "settings-behind", *MACHINE_AWAY),
    ),
    Kind(
        "wrong-clock",
        "the clock of a machine is ten minutes ahead",
        ("clock-off",),
        lambda cluster: cluster[1].shift(600),
        "run a time service such as chrony",
        lambda cluster: cluster[1].shift(),
    ),
    Kind(
        "clock-behind",
        "the clock of a machine is ten minutes behind",
        ("clock-off",),
        lambda cluster: cluster[1].shift(-600),
        "run a time service such as chrony",
        lambda cluster: cluster[1].shift(),
    ),
    Kind(
        "slow-link",
        "the link of a machine, which is the master of a group, drops to 2 Mbit/s",
        ("broker-slow",),
        slow_link,
        "network card",
        lambda cluster: cluster[1].limit_speed(None),
        also=("copies-slow", "replica-lacks", "RocketMQReplicaMissing"),
        setup=DEFAULTS,
    ),
    Kind(
        "wrong-cluster-name",
        "a machine is restarted with another `brokerClusterName`",
        ("broker-closed",),
        lambda cluster: cluster[1].restart("--set", "brokerClusterName=Other"),
        "Fix this cause",
        lambda cluster: cluster[1].restart(),
        also=MACHINE_AWAY,
    ),
    Kind(
        "wrong-peers",
        "a machine is restarted with another list of peers, which lacks one machine and has one that does not exist",
        ("controllers-differ",),
        give_other_peers,
        "Give all machines the same list",
        give_right_peers,
        also=("broker-closed", "controllers-away", "controllers-refuse", "machine-away", "namesrvs-differ", *MACHINE_AWAY),
    ),
)
