"""crocket delayed lists what waits. What it calls cancelled is never delivered, also in a race and after a failover, and all else is."""

import json
import time

from harness.machines import until
from harness.peers import await_in_sync, master_of, name_servers, start_cluster
from harness.protocols import now_ms
from harness.protocols.remoting import SEND, Remoting
from harness.servers import crocket, exits, lines, output, page, printed, says, servers

start_cluster(slowMasterStepsAside=False)
client = Remoting(";".join(name_servers()))
machine = int(master_of("broker-a").split(":")[0].split(".")[3])
api = f"http://127.0.0.{machine % 3 + 1}:8080/api/delayed"
for topic in "orders", "other", "race", "same", "many":
    crocket(f"create topic {topic} --queues 1")


def result(command):
    done = crocket(f"{command} --json", check=False)
    return done.returncode, json.loads(done.stdout)


def states(command):
    code, found = result(command)
    return code, sorted(message["state"] for message in found["messages"])


def console(call, body=None):
    return json.loads(page(api + call, json.dumps(body) if body else "")().split("\n# status")[0])


def delivered(topic):
    return sorted(line for line in output(f"tail {topic} --from-beginning --end --format %s\\n").splitlines() if " " not in line)


assert printed("delayed orders")["total"] == 0
exits(1, "misspelt", "delayed misspelt")
exits(1, "nothing was cancelled", "delayed orders --key order-9 --cancel")
exits(2, "--all", "delayed orders --cancel")

crocket("send orders -q --key order-9 --delay 30d", input=lines(1, 6))  # that long, they wait in stages
crocket("send orders -q --key order-90 --delay 1h", input=lines(1, 3))
crocket("send other -q --key order-9 --delay 1h", input=lines(1, 3))
crocket("send orders -m level --key order-7 --delay-level 18")
timed = crocket("send orders -m timed --key order-7 --delay 10m").stdout.split()[0]
listed = printed("delayed orders --max 4")
assert (listed["total"], listed["complete"], len(listed["messages"]), listed["messages"][0]["id"]) == (11, True, 4, timed), listed
assert printed(f"delayed orders --id {timed} --key order-9")["total"] == 0

says("cancelled 6 of 6", "delayed orders --key order-9 --cancel --dry-run")
assert states("delayed orders --key order-9") == (0, ["waiting"] * 6)
for _ in range(2):
    assert states("delayed orders --key order-9 --cancel") == (0, ["cancelled"] * 6)
assert states("delayed orders --key order-7 --cancel") == (1, ["cancelled", "notCancellable"])
exits(1, "not cancellable: it was sent with a delay level", "delayed orders --key order-7 --cancel")
assert [printed(f"delayed {topic}")["total"] for topic in ("orders", "other")] == [4, 3]
says("not delivered: cancelled before its delivery time", f"where {timed} -t orders")

# The console cancels the messages that it has shown, and only in their own topic.
shown = console("?topic=other&key=order-9")["messages"]
crocket("send other -m later --key order-9 --delay 1h")
for topic, state in ("orders", "notCancellable"), ("other", "cancelled"):
    assert [message["state"] for message in console("/cancel", dict(topic=topic, messages=shown))["messages"]] == [state] * 3
assert console("?topic=other")["total"] == 1

# Each run takes messages that still wait, however many were cancelled before.
crocket("send many -m level --key campaign --delay-level 16")
crocket("send many -q --key campaign --delay 1h", input=lines(1, 5))
for done in 2, 4:
    exits(1, f"cancelled {done} of 6 delayed messages; repeat", "delayed many --key campaign --cancel --max 2")
assert [message["state"] for message in console("?topic=many&key=campaign&size=3")["messages"]] == ["waiting", "notCancellable", "cancelled"]
assert crocket("delayed many --key campaign --cancel --max 2", check=False).stdout.endswith("cancelled 5 of 6 delayed messages\n")


def send_with_id(topic, message_id, body, at_ms):
    client.put(SEND, topic, body.encode(), dict(UNIQ_KEY=message_id, KEYS=body, TIMER_DELIVER_MS=at_ms))


# Messages with one id and one time stay in one request, also where its limit of 64 would split them.
later_ms = now_ms() + 3_600_000
for step in range(70):
    send_with_id("many", f"ID{step % 7}", "interleaved", later_ms)
assert states("delayed many --key interleaved --cancel") == (0, ["cancelled"] * 70)

# One message is due every 100 ms around the moment of the cancellation.
first_ms = now_ms() + 3000
for step in range(50):
    client.send("race", f"m{step}", key=f"m{step}", at_ms=first_ms + 100 * step)
shown = console("?topic=race")["messages"]
time.sleep(max(0, first_ms + 1200 - now_ms()) / 1000)
raced = {message["keys"]: message["state"] for message in console("/cancel", dict(topic="race", messages=shown))["messages"]}
assert set(raced.values()) <= {"cancelled", "tooLate", "unknown"} and raced.get("m0") != "cancelled", raced

# These are due after their master has died.
await_in_sync()
due_ms = now_ms() + 10000
for step in range(6):
    client.send("orders", f"gone{step}", key="gone", at_ms=due_ms)
for step in range(6):
    client.send("orders", f"kept{step}", key="kept", at_ms=due_ms + 1000)
assert states("delayed orders --key gone --cancel") == (0, ["cancelled"] * 6)

# Messages with one id and one time are cancelled all or none, and one that is sent afterwards is spared.
same_ms = now_ms() + 12000
for body in "a1", "a2", "a3", "b1", "b2":
    send_with_id("same", body[0].upper(), body, same_ms)
shown = console("?topic=same&id=A")["messages"]
assert [message["keys"] for message in shown] == ["a1", "a2", "a3"], shown
assert [message["state"] for message in console("/cancel", dict(topic="same", messages=shown[1:]))["messages"]] == ["notCancellable"] * 2
exits(1, "not cancellable: other messages have its id", "delayed same --key a1 --cancel")
assert states("delayed same --id B --cancel") == (0, ["cancelled"] * 2)
send_with_id("same", "B", "b3", same_ms)
assert states("delayed same --id B") == (0, ["cancelled", "cancelled", "waiting"])
await_in_sync()
servers[machine].crash()
until(lambda: {f"kept{step}" for step in range(6)} <= set(delivered("orders")), 120, "the other messages are delivered")
assert not any(body.startswith("gone") for body in delivered("orders"))
until(lambda: "b3" in delivered("same"), 60, "the last message with a shared id is delivered")
assert sorted(set(delivered("same"))) == ["a1", "a2", "a3", "b3"]
came = delivered("race")
for step in range(50):
    state = raced.get(f"m{step}", "tooLate")
    assert state == "unknown" or (f"m{step}" in came) == (state == "tooLate"), (step, state, came)
assert states("delayed orders --key order-9") == (0, ["cancelled"] * 6)
journal = [row["record"] for row in printed("admin listDiscards -t orders")["discards"]]
assert sum(record["count"] for record in journal if "cancelled" in record["detail"]) == 13, journal
