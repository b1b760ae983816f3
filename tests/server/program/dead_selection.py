"""crocket dead, resend and drop, and the console, take exactly the dead letters that they select, also through interruptions and failovers."""

import json
import time

from harness.machines import until
from harness.peers import await_in_sync, master_of, name_servers, start_cluster
from harness.protocols import now_ms
from harness.protocols.remoting import SEND, SEND_BACK, Remoting
from harness.servers import crocket, exits, lines, output, page, printed, says, servers

SMTP, KEY, SLOW = "ConnectionError: smtp down", "KeyError: 'to'", "TimeoutError"
start_cluster(slowMasterStepsAside=False)
client = Remoting(";".join(name_servers()))
machine = int(master_of("broker-a").split(":")[0].split(".")[3])
api = f"http://127.0.0.{machine % 3 + 1}:8080/api"
crocket("create topic orders --queues 1")
crocket("create group mail")
crocket("reset group mail --topic orders --to start")
reasons = {}  # of all dead letters, by their bodies


def fail(count, reason_of):
    """Makes new messages dead letters."""
    first = len(reasons)
    crocket("send orders -q", input=lines(first, first + count - 1))

    def has_failed_on_all():
        for message in client.consume("orders", "mail"):
            reason = reasons[int(message.body)] = reason_of(int(message.body))
            fields = dict(offset=message.handle[1]["place"], group="mail", delayLevel=-1)
            client.at(message.handle[0], SEND_BACK, dict(fields, failureReason=reason) if reason else fields)
        return len(reasons) == first + count

    until(has_failed_on_all, 60, "the group has failed on all")
    until(lambda: (found := printed("dead mail"))["count"] + found["cleared"] == len(reasons), 60, "all are dead letters")


def waiting(options=""):
    return {row["reason"]: row["count"] for row in printed(f"dead mail {options}")["reasons"]}


def resent():
    text = output("tail %RETRY%mail --from-beginning --end --format %s\\n")
    return sorted(int(line) for line in text.splitlines() if line.isdigit())


def having(reason):
    return sorted(body for body in reasons if reasons[body] == reason)


def post(call, **body):
    return json.loads(page(f"{api}/dead-letters/{call}", json.dumps(dict(body, group="mail")))().split("\n# status")[0])


def same_as_dry_run(command):
    dry, as_json = output(f"{command} --dry-run"), printed(f"{command} --dry-run")
    real = crocket(command).stdout
    assert "".join(f"    {line}\n" for line in real.splitlines()) in dry and dry.count("\n") <= 40, (dry, real)
    return as_json["summary"]


assert waiting() == {}
exits(1, "there is no group misspelt", "dead misspelt")
fail(138, lambda n: (SMTP, KEY, "")[n % 3])
time.sleep(0.01)
between = now_ms()
fail(30, lambda n: SLOW)
assert waiting() == {SMTP: 46, KEY: 46, "": 46, SLOW: 30}
assert waiting("--reason Error") == {SMTP: 46, KEY: 46, SLOW: 30} and waiting("--exact-reason Error") == {}
assert waiting("--no-reason") == {"": 46} and waiting(f"--from {between}") == {SLOW: 30} and SLOW not in waiting(f"--to {between}")
says(r"46 .* ConnectionError: smtp down", "dead mail")
says(r"resent to group mail: 168$", "resend group mail --dry-run")
for wrong in "drop group mail", "drop group mail --all --reason x", "drop group mail --to 0", "drop group mail --reason=", "resend group mail --rate 0":
    exits(2, "crocket: ", wrong)

assert same_as_dry_run("resend group mail --reason smtp")["resent"] == 46
assert resent() == having(SMTP) and waiting() == {KEY: 46, "": 46, SLOW: 30}
assert printed("resend group mail --reason smtp")["resent"] == 0

# A rate is kept, and what an interrupted command has not sent still waits.
began = time.monotonic()
slow = servers.spawn("slow", "resend group mail --exact-reason TimeoutError --rate 20/min")
until(lambda: waiting().get(SLOW, 0) < 30, 60, "the first is resent")
slow.crash()
sent = len(resent()) - 46
assert sent <= 1 + (time.monotonic() - began) / 3 and waiting()[SLOW] >= 30 - sent

# The console changes what its preview has counted, and nothing that came later.
previews = {call: post(call, reason=reason, preview=True) for call, reason in (("resend", SLOW), ("drop", "KeyError"))}
assert previews["drop"]["count"] == 46 and waiting()[KEY] == 46
fail(6, lambda n: (KEY, SLOW)[n % 2])
assert "ranges" in post("drop")["error"] and "above 0" in post("drop", to="yesterday", ranges=[])["error"]
for call, reason in ("resend", SLOW), ("drop", "KeyError"):
    ranges, done, began = previews[call]["ranges"], 0, time.monotonic()
    while ranges:
        step = post(call, reason=reason, ranges=ranges, rate=10)
        ranges, done = step["ranges"], done + step["count"]
    assert done == previews[call]["count"] and (call == "drop" or time.monotonic() - began > (done - 2) / 10)
assert waiting() == {KEY: 3, "": 46, SLOW: 3} and set(resent()) == {*having(SMTP), *having(SLOW)[:30]}

# A drop is journalled, and the next master knows it.
await_in_sync()
assert same_as_dry_run("drop group mail --no-reason")["dropped"] == 46
servers[machine].crash()
until(lambda: crocket("dead mail", check=False).returncode == 0, 90, "another master")
assert waiting() == {KEY: 3, SLOW: 3} and printed("group mail")["deadLetters"] == 6
journal = printed("admin listDiscards -t %DLQ%mail")["discards"]
assert sum(row["record"]["count"] for row in journal if "dropped dead letters" in row["text"]) == 92, journal
assert printed("drop group mail --no-reason")["dropped"] == 0

assert same_as_dry_run("reset group mail --topic orders --to start")["again"] == len(reasons)
assert same_as_dry_run("purge topic orders")["purged"] == len(reasons)

# An id selects all letters that have it, also more than the 32 that a search of the index returns.
client = Remoting(name_servers()[machine % 3])  # of a machine that still runs
for message_id, count in ("FEW", 4), ("MANY", 40):
    for step in range(count):
        client.put(SEND, "%DLQ%mail", b"same", dict(UNIQ_KEY=message_id, KEYS=f"k{step}"))
until(lambda: [printed(f"dead mail --id {name}")["count"] for name in ("FEW", "MANY")] == [4, 40], 30, "all with an id are counted")
assert [printed(f"drop group mail --id {name}")["dropped"] for name in ("FEW", "MANY")] == [4, 40]
assert waiting() == {KEY: 3, SLOW: 3}

# resendDeadLetters leaves out what was resent or dropped, and its dry run has its summary.
before, summary = resent(), f"6 sent back, {len(reasons) + 44} purged"
says(f"^    {summary}$", "admin resendDeadLetters -g mail --purge --dry-run")
assert printed("admin resendDeadLetters -g mail --purge --dry-run")["summary"]["sent"] == 6
says(f"^{summary}$", "admin resendDeadLetters -g mail --purge")
assert len(resent()) == len(before) + 6 and waiting() == {}
