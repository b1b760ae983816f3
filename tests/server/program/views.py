"""What can be set can be seen: topics, topic, groups, group, users and user, as text and as JSON, also when masters differ."""

import os
import signal
import time

from harness.machines import until
from harness.servers import NAMES, crocket, lines, output, printed, says, servers, will_say

B = "127.0.0.1:10921"
SECRET = "never-to-be-shown"
LONE = dict(os.environ, ROCKETMQ_ACCESS_KEY="lone", ROCKETMQ_SECRET_KEY=SECRET, NAMESRV_ADDR=NAMES)
USERS = dict(
    authenticationEnabled="true",
    authorizationEnabled="true",
    initAuthenticationUser='{"username":"admin","password":"a-long-secret"}',
    innerClientAuthenticationCredentials='{"accessKey":"inner","secretKey":"another-secret"}',
)


def has(found, **members):
    assert {key: found.get(key, "absent") for key in members} == members, found


def listed(kind, name):
    return next(row for row in printed(f"{kind}s")[f"{kind}s"] if row[kind] == name)


def notes(command):
    """Returns the lines about masters, which text and JSON have alike."""
    found = [line for line in printed(command).get("messages", []) if "differ" in line]
    text = crocket(command).stdout.splitlines()
    assert all(line in text for line in found), (found, text)
    return found


def topics():
    crocket("create topic orders --ordered --retention 36h")
    crocket("create topic prices")
    crocket("pause topic prices")
    for name, wanted in ("orders", dict(retention="36h", ordered=True, paused=False)), ("prices", dict(retention="default", ordered=False, paused=True)):
        has(listed("topic", name), **wanted)
        has(printed(f"topic {name}"), **wanted)
    says(r"^orders +16 +0 +0 +36h +yes +no +0 +0$", "topics")
    says("^  paused +yes$", "topic prices")
    crocket("set topic prices --retention forever")
    says("^  retention +forever$", "topic prices")


def users():
    crocket(f"create user shop --secret {SECRET} --topic orders --produce pri* --consume audit --group billing")
    crocket("set user shop --produce far --from 10.0.0.0/8,::1")
    crocket("admin updateAcl -c DefaultCluster -s User:shop -r Topic:hidden -a Pub,Get -d Deny")
    crocket("admin updateAcl -c DefaultCluster -s User:shop -r Cluster:* -a Get,List -d Allow")
    crocket("pause user shop")
    has(listed("user", "shop"), type="normal", paused=True)
    says(r"^admin +super +no$", "users")
    user = printed("user shop")
    has(user, user="shop", type="normal", paused=True, messages="absent")
    assert {p["resource"]: (p["option"], p["decision"], p["actions"], p["from"]) for p in user["permissions"]} == {
        "Topic:orders": ("topic", "Allow", "Pub,Sub,Get", ""),
        "Topic:pri*": ("produce", "Allow", "Pub,Get", ""),
        "Topic:audit": ("consume", "Allow", "Sub,Get", ""),
        "Group:billing": ("group", "Allow", "Sub,Get", ""),
        "Topic:far": ("produce", "Allow", "Pub,Get", "10.0.0.0/8,::1"),
        "Topic:hidden": (None, "Deny", "Pub,Get", ""),
        "Cluster:*": (None, "Allow", "Get,List", ""),
    }, user
    says(r"^produce +Topic:far +Allow +Pub,Get +Custom +10.0.0.0/8,::1$", "user shop")

    crocket(f"set user shop --secret {SECRET}-1 --keep-old 2h")
    assert 7000 < printed("user shop")["oldSecretUntil"] / 1000 - time.time() <= 7200
    assert SECRET not in says("old secret works until", "user shop")
    crocket("set user shop --keep-old 0")
    has(printed("user shop"), oldSecretUntil="absent")

    crocket(f"admin updateUser -b {B} -u shop -p {SECRET}-2")
    crocket(f"admin deleteAcl -b {B} -s User:shop -r Topic:hidden")
    crocket(f"admin createUser -b {B} -u lone -p {SECRET}")
    assert notes("user shop") == [
        "Masters differ: Topic:hidden is Deny Pub,Get on a, and not set on b",
        "Masters differ: b has another secret than a",
    ]
    assert notes("user lone") == ["Masters differ: a lacks this user"] and listed("user", "lone")
    for command in "users", "user shop", "user lone":
        assert SECRET not in output(command) + output(f"{command} --json")
    says("[Pp]ermission", "users", env=LONE)


def groups():
    crocket("create group billing --rate 100 --window 5 --retries 3 --retry-delays 1s,5m --ordered --handover calm --handover-limit 30s")
    crocket("create group base")
    crocket("create group blue --lane-of base --lane-percent 10 --lane-idle 2m --lane-match", "env=\x1b[2J")
    crocket("pause group billing")
    has(listed("group", "billing"), rate="100/s", paused=True)
    has(listed("group", "blue"), rate=None, paused=False)
    billing, blue = (printed(f"group {name}")["settings"] for name in ("billing", "blue"))
    has(billing, rate="100/s", window="5", retries="3", ordered=True, handover="calm", paused=True, **{"retry-delays": "1s,5m", "handover-limit": "30s"})
    has(blue, rate="off", retries="default", paused=False, **{"lane-of": "base", "lane-percent": "10", "lane-idle": "2m"})
    says("^  lane-of +base$", "group blue")
    crocket("set group blue --attribute priority.factor=50")
    crocket('admin updateSubGroup -c DefaultCluster -g blue --groupRetryPolicy {"type":"EXPONENTIAL"}')
    says("^  attribute +priority.factor=50$", "group blue")
    says("^  retry-delays .*EXPONENTIAL", "group blue")
    has(printed("group blue")["settings"], attributes={"priority.factor": "50"})
    says("^It has not consumed yet", "group billing")
    assert "\x1b" not in says(r"env=\\x1B\[2J$", "group blue")
    crocket(f"admin updateSubGroup -b {B} -g billing --attributes +consume.rate=5/min")
    assert notes("group billing") == ["Masters differ: rate is 100/s on a, and 5/min on b"]


def members_and_lag():
    crocket("create group mail --retries 0")
    member = servers.spawn("member", "consume orders -g mail --fail")
    until(lambda: printed("group mail")["members"], 60, "the member has joined")
    crocket("send orders -m lamp")
    will_say("^  dead letters +1$", "group mail")
    member.end(signal.SIGINT)
    crocket("send orders", input=lines(1, 3))
    will_say(r"^orders +3$", "group mail")
    has(printed("group mail"), topics=[dict(topic="orders", lag=3)], lag=3, deadLetters=1)


def mistakes_and_completion():
    for kind, start, name in ("group", "bil", "billing"), ("user", "sh", "shop"):
        for words, code, text in ("", 2, f"needs one {kind}"), ("nobody", 1, f"there is no {kind} nobody"), ("nobody --json", 1, "there is no"):
            done = crocket(f"{kind} {words}", check=False)
            assert (done.returncode, done.stdout) == (code, "") and text in done.stderr, done
        will_say(f"^{name}$", f"completion words crocket {kind} {start}")
    assert "nobody" not in crocket("groups").stdout


def a_master_refuses_or_is_away():
    crocket(f"admin updateUser -b {B} -u lone -t Super")
    for command in "group billing", "user shop", "users":
        says("^a could not be asked", command, env=LONE)
    servers["b"].crash()
    will_say("may be partial: b ", "group billing")
    has(printed("group mail"), lag=None)


os.environ.update(ROCKETMQ_ACCESS_KEY="admin", ROCKETMQ_SECRET_KEY="a-long-secret", NAMESRV_ADDR=NAMES)
servers.start("a", "server --data a --advertise 127.0.0.1 --remoting-port -1", brokerName="a", **USERS)
servers.start("b", f"broker -n {NAMES} --data b --advertise 127.0.0.1 --broker-port 10921 --grpc-port 8921", brokerName="b", **USERS)
will_say(B, "admin clusterList")
topics()
users()
groups()
members_and_lag()
mistakes_and_completion()
a_master_refuses_or_is_away()
