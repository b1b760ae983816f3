"""Closed ports, as by a firewall between machines that all run."""

from harness.cluster import MACHINES, Cluster, Setup, address

from .trial import Kind


def reopen(cluster: Cluster) -> None:
    cluster[1].reopen()


def part(cluster: Cluster) -> None:
    """Neither has the leading controller, so that masters stay."""
    cluster.viewer = cluster.leader()
    one, other = (machine for machine in MACHINES if machine != cluster.viewer)
    cluster[one].refuse_all(address(other))


def cut_controllers(cluster: Cluster) -> None:
    for machine in (2, 3):
        cluster[machine].close(9878, to=(address(1),))


def reopen_all(cluster: Cluster) -> None:
    for machine in MACHINES:
        cluster[machine].reopen()


KINDS = (
    Kind(
        "ordinary-port-for-a-replica",
        "a firewall drops what one replica sends to port 10911 of its master",
        ("replica-lacks-settings",),
        lambda cluster: cluster[1].close(10911, to=(address(2),)),
        "reach the master's main port",
        reopen,
    ),
    Kind(
        "two-machines-apart",
        "two machines do not reach each other, but the third and clients reach both",
        ("master-unreached",),
        part,
        "the network between the two machines",
        reopen_all,
        also=("replica-lacks", "namesrv-unreached", "RocketMQReplicaMissing"),
    ),
    Kind(
        "controllers-unreached",
        "firewalls drop what one machine sends to port 9878 of the others",
        ("controllers-away",),
        cut_controllers,
        "reachable (controllerAddr)",
        reopen_all,
        also=("replica-unheard", "RocketMQReplicaMissing"),
    ),
    Kind(
        "replication-port",
        "a firewall drops what one replica sends to port 10912 of the master",
        ("replica-port",),
        lambda cluster: cluster[1].close(10912, to=(address(2),)),
        "Open this port (haListenPort)",
        reopen,
        also=("RocketMQReplicaMissing",),
    ),
    Kind(
        "ordinary-port",
        "a firewall drops what others send to port 10911 of a master",
        ("port-closed",),
        lambda cluster: cluster[1].close(10911),
        "Open the port",
        reopen,
        also=("replica-lacks-settings",),
    ),
    Kind(
        "refused-port",
        "a firewall refuses connections of clients to port 10911 of a master",
        ("master-silent",),
        lambda cluster: cluster[1].close(10911, answer="reject with tcp reset"),
        "Open its port",
        reopen,
        also=("replica-lacks-settings",),
    ),
    Kind(
        "refused-slave-port",
        "a firewall refuses connections of clients to port 10921 of a slave",
        ("slave-silent",),
        lambda cluster: cluster[1].close(10921, answer="reject with tcp reset"),
        "Open its port",
        reopen,
    ),
    Kind(
        "fast-port",
        "a firewall drops what others send to port 10909 of a broker",
        ("fast-port",),
        lambda cluster: cluster[1].close(10909),
        "Open this port",
        reopen,
    ),
    Kind(
        "grpc-port",
        "a firewall drops what others send to port 8081 of a broker",
        ("grpc-port",),
        lambda cluster: cluster[1].close(8081),
        "Open this port",
        reopen,
    ),
    Kind(
        "controller-port",
        "a firewall drops what others send to port 9878 of a machine",
        ("port-closed",),
        lambda cluster: cluster[1].close(9878),
        "Open the port",
        reopen,
    ),
    Kind(
        "name-server-port",
        "a firewall drops what others send to port 9876 of a machine",
        ("port-closed",),
        lambda cluster: cluster[1].close(9876),
        "Open the port",
        reopen,
    ),
    Kind(
        "name-server-port-for-brokers",
        "a firewall drops what the other machines send to port 9876 of a machine, but not what clients send",
        ("namesrv-unreached",),
        lambda cluster: cluster[1].close(9876, to=(address(2), address(3))),
        "Open the name server's port",
        reopen,
        setup=Setup(viewer=1),
    ),
)
