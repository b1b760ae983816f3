"""An acting slave delivers only to masters of its own cluster, and a topic that these lack holds up no other topic."""

from harness.brokers import SLAVE, create_topic, spawn_broker, start_broker, start_name_server
from harness.machines import until
from harness.servers import crocket, output, servers, will_say

PORTS = dict(a=10911, b=10921, c=10931)
ACTING = dict(enableSlaveActingMaster="true", enableRemoteEscape="true", timerPrecisionMs=100)
TOPICS = "only", "shared", "both"


def add(topic, group):
    create_topic(topic, f"-b 127.0.0.1:{PORTS[group]}")
    will_say(f'"brokerName":"{group}"', f"admin topicRoute -t {topic}")


def count(topic, group):
    return sum(int(row[3]) for row in map(str.split, output(f"admin topicStatus -t {topic}").splitlines()) if row[:1] == [group])


start_name_server(supportActingMaster="true", notifyMinBrokerIdChanged="true")
# The slave would choose b, which follows a by name, and creates topics.
start_broker("foreign", "b", PORTS["b"], **ACTING, brokerClusterName="Other", autoCreateTopicEnable="true")
start_broker("near", "c", PORTS["c"], **ACTING, autoCreateTopicEnable="false")
spawn_broker("slave", "a", 10941, **ACTING, **SLAVE).wait_until_ready()
start_broker("master", "a", **ACTING)
for topic in TOPICS:
    add(topic, "a")
will_say("127.0.0.1:10941", "admin clusterList")
for topic in TOPICS:
    crocket(f"send {topic} --delay 5s -m {topic}")
will_say("^timerCongestNum *: 3$", "admin brokerStatus -b 127.0.0.1:10941")
servers["master"].crash()
add("shared", "b")
add("both", "b")
add("both", "c")

until(lambda: count("both", "c") == 1, 90, "the message of both arrives on c")
assert count("both", "b") == 0 and count("shared", "b") == 0, "the other cluster got a message"
assert '"brokerName":"b"' not in output("admin topicRoute -t only"), "the other cluster got a topic"
start_broker("master", "a", **ACTING)
until(lambda: count("only", "a") == 1, 90, "the master gets the message of only")
until(lambda: count("shared", "a") == 1, 90, "the master gets the message of shared")
assert count("both", "a") == 0, "the message of both came twice"
