"""crocket skip and resend change exactly what they name, once, and that holds when machines die."""

import json

from harness.machines import until
from harness.peers import await_in_sync, master_of, name_servers, start_cluster, start_machine
from harness.protocols.grpc import Grpc
from harness.protocols.remoting import HEARTBEAT, PULL, Remoting
from harness.servers import crocket, output, page, printed, says, servers, will_say

SKIP_BLOCKER = 7700150
start_cluster(slowMasterStepsAside=False)
names = ";".join(name_servers())
remoting, grpc = Remoting(names), Grpc(names)
master = master_of("broker-a")
machine = int(master.split(":")[0].split(".")[3])
api = f"http://127.0.0.{machine % 3 + 1}:8080/api"


def bodies(topic):
    return [message.body for message in grpc.receive(topic, "shop", 600)]


def dead():
    return [json.loads(line) for line in crocket("tail %DLQ%shop --from-beginning --end --json").stdout.splitlines()]


crocket("create group shop --ordered")
ids = {}
for topic in "orders", "stock":
    crocket(f"admin updateTopic -b {master} -t {topic} -r 1 -w 1")
    until(lambda topic=topic: bool(remoting.brokers(topic)), 30, f"{topic} has a route")
    assert bodies(topic) == []
    ids[topic] = [remoting.send(topic, body).handle[2] for body in "abcd"]
first = list(grpc.receive("orders", "shop", 600))
grpc.ack(first[1], "shop")
assert bodies("stock") == list("abcd")
a, _, c, d = ids["orders"]

# A client that has fetched without its filter compares the tags itself, so it is not the first message that blocks it.
crocket(f"admin updateTopic -b {master} -t tagged -r 1 -w 1")
crocket("create group picky")
until(lambda: bool(remoting.brokers("tagged")), 30, "tagged has a route")
wanted = [crocket(f"send tagged -m x --tag {tag}").stdout.split()[0] for tag in ("other", "wanted")][1]
consumer = dict(groupName="picky", consumeType="CONSUME_PASSIVELY", messageModel="CLUSTERING")
consumer["subscriptionDataSet"] = [dict(topic="tagged", subString="wanted", expressionType="TAG", subVersion=1)]
remoting.ask(master, HEARTBEAT, {}, json.dumps(dict(clientID="one", producerDataSet=[], consumerDataSet=[consumer])).encode())
remoting.lock("tagged", "picky", "one")
pull = dict(queueOffset=0, maxMsgNums=32, sysFlag=5, commitOffset=0, suspendTimeoutMillis=0, subVersion=0, subscription="*")
remoting.ask(master, PULL, dict(pull, consumerGroup="picky", topic="tagged", queueId=0))
will_say(f"name it: --id {wanted}", "skip group picky")

# One response has messages of two queues. The SDKs handle them in turn, so only the first one can be failing.
crocket(f"admin updateTopic -b {master} -t wide -r 2 -w 2")
crocket("create group serial --ordered")
until(lambda: bool(remoting.brokers("wide")), 30, "wide has a route")
assert not list(grpc.receive("wide", "serial", 600))
sent = {f"q{queue}": crocket(f"send wide -m q{queue} --queue {queue}").stdout.split()[0] for queue in (0, 1)}
failing, waiting = (message.body for message in grpc.receive("wide", "serial", 600))
assert sent[waiting] not in will_say(f"name it: --id {sent[failing]}", "skip group serial")
says("no message with this id blocks", f"skip group serial --id {sent[waiting]}")
crocket(f"skip group serial --id {sent[failing]}")
assert [message.body for message in grpc.receive("wide", "serial", 600)] == [waiting], "the consumer may never get to its copy"

will_say(f"no queue has stood still for a minute.*--id {a}.*--id {ids['stock'][0]}", "skip group shop")
says("no message with this id blocks", f"skip group shop --id {c}")
says("no message blocks", "skip group shop --queue broker-a:7")
says(f"skip.* {a}", f"skip group shop --id {a} --dry-run")
says('"what":"deadLetter"', page(f"{api}/group/skip", json.dumps(dict(group="shop", id=a, offset=0, preview=True))))
says("has no dead letters", "resend group shop")

assert printed(f"skip group shop --id {a}")["result"] == "skipped"
assert printed(f"skip group shop --id {a}")["result"] == "unchanged"
assert json.loads(remoting.ask(master, SKIP_BLOCKER, dict(consumerGroup="shop", topic="orders", queueId=0, offset=0, msgId=a))[2])["passed"]
assert len(dead()) == 1 and "skipped by an operator" in str(dead()), dead()
assert bodies("stock") == [], "the messages of another queue stay in flight"

servers[machine].crash()
until(lambda: master not in output("admin clusterList") and "broker-a" in output("admin topicRoute -t orders"), 90, "another master")
names = name_servers()[machine % 3]
remoting, grpc = Remoting(names), Grpc(names)
until(lambda: bool(remoting.brokers("orders")), 90, "orders has a master")
assert bodies("orders") == ["c", "d"], "what was skipped or acknowledged does not come again"
will_say("skipped a message", f"skip group shop --id {c}")
assert bodies("orders") == ["d"]
will_say("skipped a message", f"skip group shop --id {d}")

assert printed(f"resend group shop --id {c}")["resent"] == 1
says('"dead":2', page(f"{api}/group?name=shop"))
says('"from":1,"to":2', page(f"{api}/dead-letter/resent?group=shop"))
says("has been resent already", page(f"{api}/dead-letter/resend", json.dumps(dict(group="shop", id=c, once=True))))
crocket("resend group shop --dry-run")
assert [printed("resend group shop")[key] for key in ("resent", "resentBefore")] == [2, 3]
assert printed(f"resend group shop --id {a} --again")["resent"] == 1
assert "RESENT" not in output("topic %DLQ%shop") + output("groups") + output("doctor")

start_machine(machine, slowMasterStepsAside=False).wait_until_ready()
await_in_sync()
crocket("resend group serial")
servers[int(master_of("broker-a").split(":")[0].split(".")[3])].crash()
until(lambda: crocket("resend group serial --dry-run", check=False).returncode == 0, 90, "another master")
assert printed("resend group serial")["resent"] == 0, "a mark is on the replicas when the command ends"
