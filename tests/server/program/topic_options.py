"""Times with units in attributes and options, numbers that are dates, and the warning of unread queues."""

import json
import time

from harness.machines import until
from harness.protocols.remoting import Remoting
from harness.servers import NAMES, crocket, printed, servers

A, B, UPDATE_TOPIC, TOPIC_CONFIG, GROUP_CONFIG = "127.0.0.1:10911", "127.0.0.1:10921", 17, 351, 352


def attributes(code, **fields):
    return json.loads(client.ask(A, code, fields)[-1])["attributes"]


def attributes_take_units():
    assert "=168" in crocket(f"admin updateTopic -b {A} -t t -a +reserve.time=7d --dry-run").stdout.replace(" ", "").replace("->", "=")
    crocket(f"admin updateTopic -b {A} -t t -a +reserve.time=7d,+expire.after=2w")
    assert attributes(TOPIC_CONFIG, topic="t") == {"reserve.time": "168", "reserve.applied": "168", "expire.after": "1209600"}
    fields = dict(topic="t", defaultTopic="TBW102", readQueueNums=8, writeQueueNums=8, perm=6, topicFilterType="SINGLE_TAG", order="false")
    client.ask(A, UPDATE_TOPIC, dict(fields, attributes="+reserve.time=2d,-expire.after"))  # as mqadmin sends it
    assert attributes(TOPIC_CONFIG, topic="t") == {"reserve.time": "48", "reserve.applied": "48"}
    assert "it counts whole hours" in crocket(f"admin updateTopic -b {A} -t t -a +reserve.time=90m", check=False).stderr
    crocket(f"admin updateSubGroup -b {A} -g g --attributes +handover=calm,+handover.limit=1m")
    assert attributes(GROUP_CONFIG, group="g")["handover.limit"] == "60"


def options_take_units_and_dates():
    crocket("admin scale t --brokers broker-a -w 1h --dry-run")
    for wait in "61m", "500ms":
        assert crocket(f"admin scale t --brokers broker-a -w {wait} --dry-run", check=False).returncode == 2
    client.send("t", "one")
    later = time.strftime("%Y%m%d", time.localtime(time.time() + 2 * 86400))
    read = crocket(f"tail t --from-beginning --until {later} --end")
    assert "one" in read.stdout and f"{later} is read as a date" in read.stderr, read
    assert "3600 is read as milliseconds since 1970" in crocket("admin purgeTopic -t t --before 3600").stderr
    second = int(time.time()) + 1
    until(lambda: time.time() > second, 5, "the next second")
    assert printed(f"admin purgeTopic -t t --before {second}")["purged"] == 1


def only_queues_of_the_same_broker_are_unread():
    for topic, (at_a, at_b) in dict(falls=(4, 2), rises=(2, 4)).items():
        crocket(f"admin updateTopic -b {A} -t {topic} -r {at_a} -w {at_a}")
        crocket(f"admin updateTopic -b {B} -t {topic} -r {at_b} -w {at_b}")
        assert "Consumers read" not in crocket(f"admin updateTopic -c DefaultCluster -t {topic} -a +reserve.time=1d").stdout
        assert "queues 2 to 3 wait" in crocket(f"admin updateTopic -c DefaultCluster -t {topic} -r 2").stdout


servers.start("a", "server --data a --advertise 127.0.0.1 --remoting-port -1", brokerName="broker-a")
servers.start("b", f"broker -n {NAMES} --data b --advertise 127.0.0.1 --broker-port 10921 --grpc-port 8091", brokerName="broker-b")
client = Remoting(NAMES)
until(lambda: len(client.masters()) == 2, 30, "both brokers have registered")
attributes_take_units()
options_take_units_and_dates()
only_queues_of_the_same_broker_are_unread()
