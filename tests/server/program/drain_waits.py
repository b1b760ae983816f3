"""`drain` and the console say what keeps a topic on the broker that it leaves."""

import json

from harness.machines import until
from harness.protocols.remoting import COMMIT, Remoting
from harness.servers import NAMES, crocket, exits, page, printed, servers


def drain(topic):
    done = crocket(f"admin drain broker-a -t {topic} -w 0")
    return done.stdout + done.stderr


def console_drains(topic, **choices):
    answer = page("127.0.0.1:8080/api/drain", json.dumps(dict(broker="broker-a", topic=topic, **choices)))()
    return json.loads(answer.partition("\n#")[0])["topics"][0]


def lane_is_open():
    list(client.consume("orders", "blue"))
    return any(row["state"] == "open" for row in printed("admin laneStatus -g blue").get("lanes", ()))


def lane_fails():
    messages = list(client.consume("orders", "blue"))
    for message in messages:
        client.send_back(message, "blue", 18)  # two hours
    return bool(messages)


servers.start("a", "server --data a --advertise 127.0.0.1 --remoting-port -1", brokerName="broker-a")
servers.start("b", f"broker -n {NAMES} --data b --advertise 127.0.0.1 --broker-port 10921 --grpc-port 8091", brokerName="broker-b")
client = Remoting(NAMES)
for topic in "orders", "unread", "empty", "kept", "retried", "carts":
    crocket(f"admin updateTopic -b 127.0.0.1:10911 -t {topic} -r 1 -w 1")
    until(lambda topic=topic: len(client.masters()) == 2 and bool(client.brokers(topic)), 30, f"{topic} has a route")
crocket("admin updateSubGroup -c DefaultCluster -g billing")
crocket("admin updateSubGroup -c DefaultCluster -g blue --attributes +lane.of=billing,+lane.percent=100")
until(lane_is_open, 30, "the lane opens")
client.send("orders", "fails")
until(lane_fails, 30, "the lane gets the message")
client.send("unread", "waits")

until(lambda: "still there: 1 delayed messages, such as of topic orders, until 20" in drain("orders"), 20, "the retry is told")
assert "1 messages still wait to be consumed" in (said := drain("unread")), said
assert "1 messages that no group reads, such as of topic unread, until 20" in said, said
assert "until clients know the new route" in (said := drain("empty")), said
assert "0 messages" not in (said := drain("orders") + drain("empty")), said

for group in "slow", "former":
    crocket(f"admin updateSubGroup -b 127.0.0.1:10911 -g {group}")
    client.at(client.writer("kept"), COMMIT, dict(consumerGroup=group, topic="kept", queueId=0, commitOffset=0))
client.send("kept", "waits")
crocket("admin deleteSubGroup -c DefaultCluster -g former --yes")
said = drain("kept")
assert "group slow has 1 messages to consume, such as of kept" in said, said
assert "group former was deleted, but its offsets keep 1 messages" in said, said
crocket(said.split("come back: crocket ")[1].splitlines()[0] + " --yes")
assert "former" not in (said := drain("kept")), said

client.send("retried", "fails")
client.send_back(next(iter(client.consume("retried", "slow"))), "slow", 1)
client.at(client.writer("retried"), COMMIT, dict(consumerGroup="slow", topic="retried", queueId=0, commitOffset=1))
until(lambda: "group slow has 1 messages to consume, such as of retried" in drain("retried"), 20, "the group of a due retry is named")

# Sharding keys and read messages need the user's word.
client.send("carts", "lamp", order="alice")
client.at(client.writer("carts"), COMMIT, dict(consumerGroup="slow", topic="carts", queueId=0, commitOffset=1))
exits(1, "overtake unread ones: carts. Nothing was moved", "admin drain broker-a -t carts -w 0")
assert "acceptRisks" in console_drains("carts")["error"]
assert "error" not in console_drains("carts", acceptRisks=True)
assert "1 read messages" in console_drains("carts")["stays"]
assert "stays" not in console_drains("carts", discardRead=True, preview=True)
exits(1, "broker-a has 1 read messages .* until 20.*--discard-read", "admin drain broker-a -t carts -w 0 --finish")
