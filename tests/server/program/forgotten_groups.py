"""Doctor, commands, console and metrics show what groups hold beyond fileReservedTime, and each remedy ends that on all brokers."""

import contextlib
import json
import os
import re
from pathlib import Path

from harness.machines import until
from harness.peers import start_cluster
from harness.protocols.remoting import Remoting
from harness.servers import crocket, exits, lines, output, page, printed, says, screen, servers

PODS = [f"cache-v2-{suffix}" for suffix in ("x7k2p", "bcdfg", "9qq4z", "m2m8n", "77f0a", "t5vwx")]


def findings(name):
    return [found for found in json.loads(crocket("doctor --json", check=False).stdout)["findings"] if found["name"] == name]


def holders():
    return {row["group"] for row in printed("groups")["groups"] if row["overdueBytes"]}


def console(path, body=""):
    return json.loads(output(page(f"127.0.0.1:8080/api/{path}", body)).partition("\n#")[0])


def metric(name, labels):
    text = "\n".join(output(page(f"127.0.0.{number}:8080/metrics")) for number in (1, 2, 3))
    return sum(map(float, re.findall(rf"\n{name}.*{labels}.* (\S+)", text)))


def send(topic, count):
    crocket(f"send {topic} -q", input=lines(1, count, 10000))


start_cluster()
client = Remoting(os.environ["NAMESRV_ADDR"])
for topic in "orders", "refunds", "prices":
    crocket(f"create topic {topic} --queues 1")
crocket("create topic clicks --queues 1 --retention 30d")
for group, topics in {"billing": ("orders", "refunds", "clicks"), "shop": ("orders",), **dict.fromkeys((*PODS, "cache-v2-live1"), ("prices",))}.items():
    crocket(f"create group {group}")
    for topic in topics:
        list(client.consume(topic, group))
for topic, count in ("orders", 60), ("refunds", 30), ("clicks", 30), ("prices", 9):
    send(topic, count)
assert len(list(client.fail("orders", "shop", dead=True))) == 60
assert not holders() and not findings("messages-overdue")

print("all show the group and its bytes, but not those of a topic with a retention")
with contextlib.closing(Remoting(os.environ["NAMESRV_ADDR"])) as member:
    member.join("prices", "cache-v2-live1")
    crocket("admin updateBrokerConfig -c DefaultCluster -k fileReservedTime -v 0")
    until(lambda: 900000 < printed("group billing")["overdueBytes"] < 950000, 60, "billing holds 90 messages")
    until(lambda: holders() == {"billing", "cache-v2-live1", *PODS}, 60, "groups shows them")
    says(r"^billing .* 9\d{5}$", "groups")
    assert re.search(r"OVERDUE(.|\n)*billing.* \d+ KiB", screen("groups", columns=140))
    assert 900000 < console("group?name=billing")["overdueBytes"] < 950000
    assert 600000 < metric("crocket_consumer_overdue_bytes", '"billing".*"orders"') < 630000
    says(r"group billing holds \d+\.\d KiB of unread messages beyond fileReservedTime, most in topic orders", "doctor")

    print("groups with random names are one finding, and one command deletes those without members")
    assert {found["text"].split()[3] for found in findings("messages-overdue")} == {"billing", "cache-v2-live1"}
    (summary,) = findings("groups-abandoned")
    assert summary["text"].startswith("6 consumer groups with names like cache-v2-* have no members")
    says("temporaryGroups", "doctor")
    command = re.search(r"crocket (delete group '.*' --idle) --dry-run", output("doctor"))[1].replace("'", "")
    preview = crocket(f"{command} --dry-run")
    assert set(re.findall(r"delete group (\S+)", preview.stdout)) == set(PODS) and f"group {PODS[0]} gives up 9 unread messages" in preview.stderr
    assert set(PODS) <= holders()
    assert "group cache-v2-live1 stays: it has members" in crocket(command).stderr
    assert {row["group"] for row in printed("groups")["groups"]} == {"billing", "shop", "cache-v2-live1"}
    until(lambda: not findings("groups-abandoned"), 60, "the finding ends")
    exits(1, "no group matches", "delete group nobody-* --idle")

print("old dead letters are resent, and their group is not to be deleted")
(dead,) = findings("dead-letters-overdue")
assert dead["text"].startswith("60 dead letters of consumer group shop") and "delete group" not in str(dead)
assert metric("crocket_dead_letters_overdue_bytes", '"shop"') > 600000
client.join("orders", "shop")
crocket("resend group shop")
until(lambda: not findings("dead-letters-overdue"), 60, "they are resent")

print("a service has dropped one subscription")
with contextlib.closing(Remoting(os.environ["NAMESRV_ADDR"])) as member:
    member.join("refunds", "billing")
    exits(1, "subscribe to topic refunds", "delete group billing --topic refunds")
    assert "group billing gives up 60 unread messages" in crocket("delete group billing --topic orders --dry-run").stderr
    assert metric("crocket_consumer_overdue_bytes", '"billing".*"orders"') > 0
    assert "group billing gives up 60 unread messages" in crocket("delete group billing --topic orders").stderr
until(lambda: 300000 < printed("group billing")["overdueBytes"] < 320000, 60, "billing holds only the refunds")
exits(1, "", "delete group billing --topic nothing")

print("a deletion first says what it gives up")
assert console("group/delete", '{"name": "billing", "preview": true}')["unread"] == 60
assert "group billing gives up 60 unread messages" in crocket("delete group billing --dry-run").stderr
assert "group billing gives up 60 unread messages" in crocket("delete group billing").stderr
until(lambda: metric("crocket_consumer_overdue_bytes", '"billing"') == 0, 60, "no broker holds anything for it")
exits(1, "there is no group", "delete group billing")

print("offsets without a group, as older releases leave them")
servers.stop()
os.environ["NAMESRV_ADDR"] = "127.0.0.1:9876"
server = servers.start("single", "server --data single", fileReservedTime=0)
send("refunds", 30)
server.end()
Path("single/config/consumerOffset.json").write_text('{"offsetTable":{"refunds@gone":{0:0},"refunds@left-1a2b":{0:0}}}')
servers.start("single", "server --data single", fileReservedTime=0)
until(lambda: len(re.findall("group (gone|left-1a2b) holds", output("doctor"))) == 2, 60, "they hold messages")
assert "gone" not in output("groups")
crocket("delete group gone")
says("deleted group left-1a2b", "delete group left-* --idle")
until(lambda: not findings("messages-overdue"), 60, "they hold nothing")
