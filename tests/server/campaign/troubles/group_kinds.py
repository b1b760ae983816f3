"""Troubles of consumer groups and topics."""

import subprocess
import sys
import time

from harness.cluster import FIRST_MINUTE_S, ROOT, Cluster, Setup, until

from .trial import Kind

LONG_S = 120


def join(cluster: Cluster, group: str, *options: str) -> subprocess.Popen[bytes]:
    """Starts a consumer, and waits until the cluster knows it."""
    consumer = cluster.spawn("consume", "orders", "-g", group, *options)
    until(lambda: cluster.tool("admin", "consumerConnection", "-g", group, check=False).returncode == 0, 30, f"a consumer joins {group}")
    return consumer


def leave(cluster: Cluster) -> None:
    """A group has consumed for a while, and then has no consumer."""
    consumer = join(cluster, "billing")
    cluster.wait_for_first_minute()
    time.sleep(10)
    consumer.terminate()
    consumer.wait()


def pause(cluster: Cluster) -> None:
    join(cluster, "billing")
    cluster.tool("pause", "group", "billing")


def fail(cluster: Cluster) -> None:
    """Twice, as a Prometheus that has just begun to ask cannot know whether the first dead letters of a broker are new."""
    cluster.tool("bench", "produce", "-t", "orders", "--count", "240")
    for _ in range(2):
        cluster.spawn("consume", "orders", "-g", "billing", "--fail", "--max-attempts", "1", "--count", "100").wait(60)
        time.sleep(25)


def start_consumers(cluster: Cluster, *each: str) -> None:
    """Consumers of the group billing with libcrocket; each: its tags, seconds for a message and settings."""
    environment = {**cluster.environment, "PYTHONPATH": cluster.python_package()}
    program = (sys.executable, f"{ROOT}/tests/server/campaign/troubles/consumer.py", "billing", "orders")
    cluster.consumers = [subprocess.Popen([*program, *options.split()], env=environment) for options in each]
    until(lambda: cluster.tool("admin", "consumerConnection", "-g", "billing", check=False).returncode == 0, 30, "consumers join")


def end_consumers(cluster: Cluster) -> None:
    for consumer in cluster.consumers:
        consumer.terminate()
        consumer.wait()


def add_consumer(cluster: Cluster) -> None:
    end_consumers(cluster)
    join(cluster, "billing")


def set_rate(cluster: Cluster) -> None:
    cluster.tool("set", "group", "billing", "--rate", "100000/s")


def one_master(cluster: Cluster) -> str:
    return next(words[3] for words in map(str.split, cluster.admin("clusterList").splitlines()) if words[2:3] == ["0"])


def change_rate_on_one_broker(cluster: Cluster) -> None:
    cluster.tool("create", "group", "billing", "--rate", "100000/s")
    cluster.admin("updateSubGroup", "-b", one_master(cluster), "-g", "billing", "--attributes", "+consume.rate=200000")


def change_retention_on_one_broker(cluster: Cluster) -> None:
    cluster.admin("updateTopic", "-b", one_master(cluster), "-t", "orders", "-a", "+reserve.time=720")
    cluster[1].admin("updateBrokerConfig", "-b", one_master(cluster), "-k", "fileReservedTime", "-v", "720")


def write_more_queues(cluster: Cluster) -> None:
    cluster.admin("updateTopic", "-c", "DefaultCluster", "-t", "orders", "-r", "4", "-w", "8")


def change_pinned_lists(cluster: Cluster) -> None:
    cluster.tool("create", "topic", "accounts", "--ordered", "--queues", "4")
    for topic in "accounts", "deleted":
        cluster.admin("updateOrderConf", "-m", "put", "-t", topic, "-v", "broker-a:8;broker-b:8;broker-c:8")


def mend_pinned_lists(cluster: Cluster) -> None:
    cluster.tool("set", "topic", "accounts", "--ordered", "--queues", "8", "--wait", "0")
    cluster.admin("updateOrderConf", "-m", "delete", "-t", "deleted")


def leave_long_ago(cluster: Cluster) -> None:
    cluster.tool("set", "topic", "orders", "--retention", "1h")
    leave(cluster)
    time.sleep(5)  # for messages that the group has not consumed
    cluster.pass_time(50 * 60)


def return_in_time(cluster: Cluster) -> None:
    """Everything is consumed before the clocks are right again."""
    join(cluster, "billing")
    until(lambda: cluster.json("doctor") == {"findings": []}, 60, "all is consumed")
    cluster.pass_time(0)


def let_expire(cluster: Cluster) -> None:
    """Whole files expire, and none that is still written. Running brokers do not trust a clock that jumps by hours."""
    leave(cluster)
    cluster.tool("bench", "produce", "-t", "orders", "--size", "1024", "--count", "9000", "--connections", "4", "--inflight", "16")
    for machine in cluster.machines.values():
        machine.end()
    cluster.pass_time(2 * 3600)
    for machine in cluster.machines.values():
        machine.start()
    until(cluster.is_whole, 60, "the cluster starts again")
    time.sleep(FIRST_MINUTE_S)
    for machine in cluster.machines.values():  # also the replicas, whose files would be young again when the clocks go back
        for port in 10911, 10921, 10931:
            machine.admin("deleteExpiredCommitLog", "-b", f"{machine.address}:{port}")


def send_back(cluster: Cluster) -> None:
    join(cluster, "billing")
    cluster.admin("resendDeadLetters", "-g", "billing")


KINDS = (
    Kind(
        "nobody-consumes",
        "the last consumer of a group ends, and producers go on",
        ("no-consumer", "lag-grows-no-consumer"),
        leave,
        "Start its consumers",
        lambda cluster: join(cluster, "billing"),
        also=("RocketMQConsumersBehind",),
        lasts_s=LONG_S,
    ),
    Kind(
        "slow-consumer",
        "the only consumer of a group takes half an hour for each message",
        ("consumers-behind", "lag-grows"),
        lambda cluster: start_consumers(cluster, "* 2000"),
        "Add consumers",
        add_consumer,
        lasts_s=LONG_S,
    ),
    Kind(
        "paused-group",
        "a group is paused, and producers go on",
        ("group-paused",),
        pause,
        "crocket resume group billing",
        lambda cluster: cluster.tool("resume", "group", "billing"),
        also=("RocketMQConsumersBehind",),
        lasts_s=LONG_S,
    ),
    Kind(
        "dead-letters",
        "a consumer fails, and its group allows one attempt",
        ("dead-letters",),
        fail,
        "To see why they failed",
        send_back,
        lasts_s=0,
    ),
    Kind(
        "subscriptions-differ",
        "two consumers of a group subscribe to different tags",
        ("subscriptions-differ",),
        lambda cluster: start_consumers(cluster, "paid 0", "cancelled 0"),
        "Use a separate consumer group for each subscription",
        end_consumers,
    ),
    Kind(
        "group-settings-differ",
        "a group's rate is set on all brokers, then changed on one",
        ("group-settings-differ",),
        change_rate_on_one_broker,
        "crocket set group billing",
        set_rate,
    ),
    Kind(
        "settings-differ",
        "`reserve.time` and `fileReservedTime` are raised on one broker",
        ("settings-differ", "settings-vary"),
        change_retention_on_one_broker,
        "syncSettings",
        lambda cluster: cluster[1].admin("syncSettings", "--from", one_master(cluster)),
    ),
    Kind(
        "pinned-list-differs",
        "an ordered topic has fewer queues than its pinned list, and a deleted one has left a list",
        ("pinned-list-differs", "pinned-list-unused"),
        change_pinned_lists,
        "crocket set topic accounts --ordered --queues 8",
        mend_pinned_lists,
    ),
    Kind(
        "same-client-id",
        "two consumers of a group have the same `instanceName`",
        ("same-client-id",),
        lambda cluster: start_consumers(cluster, "* 0 instanceName=one", "* 0 instanceName=one"),
        "its own instanceName",
        end_consumers,
    ),
    Kind(
        "queues-unread",
        "a topic has 8 queues to write and 4 to read",
        ("queues-unread",),
        write_more_queues,
        "crocket set topic orders --queues NUMBER",
        lambda cluster: cluster.tool("set", "topic", "orders", "--queues", "8", "--wait", "0"),
    ),
    Kind(
        "messages-expire",
        "the last consumer of a group ended 50 minutes ago, and the topic has a retention of an hour",
        ("messages-expire",),
        leave_long_ago,
        "Start its consumers in time",
        return_in_time,
        also=("no-consumer", "lag-grows-no-consumer", "RocketMQNobodyConsumes", "RocketMQClockOff"),
        setup=Setup(("fileReservedTime=1",)),
        lasts_s=LONG_S,
    ),
    Kind(
        "messages-overdue",
        "the last consumer of a group has ended, and the log files with its messages expire",
        ("messages-overdue",),
        let_expire,
        "Start its consumers",
        return_in_time,
        also=("no-consumer", "lag-grows-no-consumer", "RocketMQNobodyConsumes", "RocketMQConsumersBehind", "RocketMQClockOff"),
        setup=Setup(("fileReservedTime=1",)),
        lasts_s=LONG_S,
    ),
    Kind(
        "only-delivers",
        "`brokerPermission=4` for a master",
        ("only-delivers",),
        lambda cluster: cluster[1].admin("updateBrokerConfig", "-b", "198.51.100.1:10911", "-k", "brokerPermission", "-v", "4"),
        "If you have removed this broker's machine",
        lambda cluster: cluster[1].admin("updateBrokerConfig", "-b", "198.51.100.1:10911", "-k", "brokerPermission", "-v", "6"),
    ),
    Kind(
        "wiped-permission",
        "`wipeWritePerm` for a broker",
        ("writes-wiped",),
        lambda cluster: cluster[1].admin("wipeWritePerm", "-b", "broker-a"),
        "crocket admin addWritePerm",
        lambda cluster: cluster[1].admin("addWritePerm", "-b", "broker-a"),
    ),
)
