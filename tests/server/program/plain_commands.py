"""create, set, delete, pause, resume, reset, purge and restore: on one server, on brokers that differ or are away, and on three --peers."""

import json
import os
import re
import subprocess
from pathlib import Path

from harness.machines import until
from harness.peers import start_cluster
from harness.servers import CROCKET, NAMES, crocket, printed, servers

SOURCES = Path(__file__).resolve().parents[3] / "src"
CLUSTER, A, B = "-c DefaultCluster", "127.0.0.1:10911", "127.0.0.1:10921"
USERS = dict(
    authenticationEnabled="true",
    authorizationEnabled="true",
    initAuthenticationUser='{"username":"admin","password":"a-long-secret"}',
    innerClientAuthenticationCredentials='{"accessKey":"inner","secretKey":"another-secret"}',
)


def keys(name, secret):
    return dict(os.environ, ROCKETMQ_ACCESS_KEY=name, ROCKETMQ_SECRET_KEY=secret)


def refused(command, code, text, **more):
    done = crocket(command, check=False, **more)
    assert done.returncode == code and text in done.stderr, done


def warns(command, text):
    done = crocket(command)
    assert text in done.stderr if text else "warning" not in done.stderr, done


def result(command):
    return printed(command)["result"]


def previewed(command):
    """Returns the settings that the dry run lists for the first server."""
    first = re.match(r".*\n((?:    .*\n)*)", crocket(f"{command} --dry-run").stdout)[1]
    return dict(line.split(maxsplit=1) for line in first.splitlines())


def works(command, **more):
    return crocket(command, check=False, **more).returncode == 0


def masters():
    rows = map(str.split, crocket("admin clusterList", check=False).stdout.splitlines())
    return sorted(words[3] for words in rows if words[2:3] == ["0"])


def table_at(address, option, table):
    crocket(f"admin exportMetadata -b {address} {option} -f export")
    return json.loads(Path("export", "topic.json" if option == "-t" else "subscriptionGroup.json").read_text())[table]


def topic_at(address, name):
    """Returns read queues, write queues, order, permission and attributes; None if the broker lacks the topic."""
    t = table_at(address, "-t", "topicConfigTable").get(name)
    return t and (t["readQueueNums"], t["writeQueueNums"], t["order"], t["perm"], {k: v for k, v in t["attributes"].items() if k != "reserve.applied"})


def expect_topic(name, *settings):
    found = [topic_at(address, name) for address in masters()]
    assert found and all(one == (settings or None) for one in found), found


def expect_group(name, **settings):
    found = [table_at(address, "-g", "subscriptionGroupTable").get(name) for address in masters()]
    assert found and all(one and settings.items() <= one.items() if settings else one is None for one in found), found


def await_routes(topic, count, perm=6):
    """Waits until each name server has it so."""

    def perms(names):
        return [queues["perm"] for queues in json.loads(crocket(f"admin topicRoute -t {topic} -n {names} --json", check=False).stdout).get("route", {}).get("queueDatas", [])]

    until(lambda: all(perms(names) == [perm] * count for names in os.environ["NAMESRV_ADDR"].split(";")), 60, f"the route of {topic}")


def consumed(group, count, **more):
    lines = crocket(f"consume orders -g {group} --count {count} --timeout 60s", seconds=90, **more).stdout.splitlines()
    return sorted(line.split()[-1] for line in lines)


def topics(brokers):
    key_hash = {"key.hash": "java"}
    create = "create topic orders --queues 4 --retention 30d --ordered"
    assert previewed(create) == {"queues": "(none) -> 4", "retention": "(none) -> 30d", "ordered": "(none) -> true", "key-hash": "(none) -> java"}
    assert {"writeQueueNums", "attributes.reserve.time"} <= {field["name"] for field in printed(f"{create} --dry-run")["changes"][0]["fields"]}
    expect_topic("orders")
    assert crocket(create).stdout == "created topic orders\n"
    await_routes("orders", brokers)
    assert result(create) == result("create topic orders") == "unchanged"
    refused("create topic orders --retention 7d", 1, "(retention: 30d -> 7d)")
    refused("create topic orders --queues 9 --retention 720h", 1, "(queues: 4 -> 9)")
    refused("create topic orders --compact", 1, "another kind (compact: default -> true)")
    expect_topic("orders", 4, 4, True, 6, key_hash | {"reserve.time": "720"})
    assert crocket("admin updateOrderConf -t orders -m get").stdout.count(":4") == brokers
    crocket("admin updateOrderConf -t orders -m delete")  # as after a creation that has failed halfway
    assert result(create) == "changed"
    assert crocket("admin updateOrderConf -t orders -m get").stdout.count(":4") == brokers

    assert re.search(r"(?s)  retention +30d\n.*  ordered +yes\n", crocket("topic orders").stdout)
    refused("pause topic orders", 1, "crocket pause user")
    warns("set topic orders --queues 5 --dry-run", "keys move")
    warns("set topic orders --queues 4 --retention 31d --dry-run", None)
    warns("set topic orders --retention default --dry-run", "that all its groups have read")

    assert printed("set topic orders --retention 90m --dry-run")["changes"][0]["kind"] == "topic"
    expect_topic("orders", 4, 4, True, 6, key_hash | {"reserve.time": "720"})
    assert result("set topic orders --retention 90m --type fifo") == "changed"
    expect_topic("orders", 4, 4, True, 6, key_hash | {"expire.after": "5400", "message.type": "FIFO"})
    said = crocket("set topic orders --queues 2 --retention 1w --unordered").stdout
    assert "\nqueues: 4 -> 2\nretention: 90m -> 7d\nordered: true -> default\n" in said and "no message stays behind" in said, said
    expect_topic("orders", 4, 2, False, 6, key_hash | {"reserve.time": "168", "message.type": "FIFO"})
    crocket("set topic orders --retention default --attribute message.type=default")
    assert result("set topic orders --retention default") == "unchanged"
    assert "has these settings already" in crocket("set topic orders --retention default").stdout
    warns("set topic orders --retention 4d --dry-run", None)
    crocket("create topic prices --compact --attribute reserve.time=2d")
    expect_topic("prices", 8, 8, False, 6, {"cleanup.policy": "COMPACTION", "reserve.time": "48"})

    assert previewed("pause topic orders") == {"paused": "default -> true"}
    assert "next fetch its route" in crocket("pause topic orders").stdout
    assert "is paused" in crocket("create topic orders").stdout
    await_routes("orders", brokers, perm=4)
    refused("set topic orders --ordered", 1, "crocket resume topic")
    refused("send orders -m early", 1, "crocket resume topic")
    assert result("resume topic orders") == "resumed"
    expect_topic("orders", 4, 2, False, 6, key_hash)
    await_routes("orders", brokers)


def groups():
    create = "create group billing --rate 100/s --retries 5 --retry-delays 1s,20s"
    assert previewed(create) == {"rate": "(none) -> 100/s", "retries": "(none) -> 5", "retry-delays": "(none) -> 1s,20s"}
    expect_group("billing")
    assert [result(create), result(create), result("create group billing --rate 100")] == ["created", "unchanged", "unchanged"]
    refused("create group billing --retries 6", 1, "(retries: 5 -> 6). To do that: crocket set group billing")
    assert result("pause group billing") == "paused"
    assert "is paused" in crocket(create).stdout
    assert re.search(r"^billing .* 100/s +true ", crocket("groups").stdout, re.M)
    crocket("set group billing --window 64 --handover calm --handover-limit 1m")
    limits = {"consume.rate": "100/s", "consume.window": "64", "handover": "calm", "handover.limit": "60"}
    bound = {"retry.bound.times": "5", "retry.bound.delays": "1000/20000"}
    policy = dict(type="CUSTOMIZED", customizedRetryPolicy=dict(next=[1000, 20000]))
    expect_group("billing", attributes=limits | bound, retryMaxTimes=5, groupRetryPolicy=policy, consumeEnable=False)
    crocket("set group billing --rate off --window off --handover off")
    assert result("resume group billing") == "resumed"
    expect_group("billing", attributes=bound, retryMaxTimes=5, groupRetryPolicy=policy, consumeEnable=True)

    crocket("create group blue --lane-of billing --lane-match env=blue --lane-idle 2m")
    expect_group("blue", attributes={"lane.of": "billing", "lane.property": "env", "lane.value": "blue", "lane.idle": "120"})
    crocket("set group blue --lane-match off --lane-percent 10")
    expect_group("blue", attributes={"lane.of": "billing", "lane.percent": "10", "lane.idle": "120"})
    assert "base group" in crocket("delete group blue").stdout
    expect_group("blue")

    crocket("create group fifo --ordered")
    expect_group("fifo", consumeMessageOrderly=True)
    crocket("set group fifo --unordered")
    expect_group("fifo", consumeMessageOrderly=False)


def moved(to):
    said = printed(f"reset group billing --topic orders --to {to}")
    return said["again"], said["skipped"]


def resets():
    crocket("reset group billing --topic orders --to start")
    crocket("send orders -m a -m b -m c")
    crocket("reset group billing --topic orders --to end --dry-run")
    assert [moved("end"), moved("2h"), moved("now"), moved("start")] == [(0, 3), (3, 0), (0, 3), (3, 0)]
    warns("set topic orders --retention 1h --dry-run", "billing 3")
    refused("set group billing --lane-of fifo", 1, "has 3 unread messages")
    assert consumed("billing", 3) == ["a", "b", "c"]


def users():
    create = "create user shop --topic orders --group billing"
    assert "Group:billing" in crocket(f"{create} --dry-run").stdout
    assert printed(f"admin getUser {CLUSTER} -u shop")["users"] == []
    shop = keys("shop", printed(create)["secret"])
    again = printed(create)
    assert again["result"] == "unchanged" and "secret" not in again, again
    for other in "--secret other", "--topic prices", "--from 10.0.0.0/8":
        refused(f"{create} {other}", 1, "crocket set user shop")
    refused("create user shop --super", 1, "differs in --super")
    refused("create user shop --topic orders", 1, "further permission, for Group:billing")
    crocket("send orders -m d", env=shop)
    assert consumed("billing", 1, env=shop) == ["d"]
    assert not works("send prices -m no --key k", env=shop) and not works("delete topic orders", env=shop)

    def permissions(options):
        return {row["resource"]: (row["actions"], row["from"]) for row in printed(f"set user shop {options}")["permissions"]}

    kept = {"Topic:orders": ("Pub,Sub,Get", None)}
    assert permissions("--consume pri* --from 10.0.0.0/8 --revoke-group billing") == kept | {"Topic:pri*": ("Sub,Get", "10.0.0.0/8")}
    assert permissions("--produce pri*") == kept | {"Topic:pri*": ("Pub,Get", "10.0.0.0/8")}
    refused("set user shop --revoke-topic prices", 1, "no permission for Topic:prices")
    refused("set user shop --topic orders.eu", 2, 'invalid name "orders.eu"')
    refused("set user shop --group *billing", 2, 'invalid name "*billing"')

    assert "second" not in crocket("set user shop --secret - --keep-old 1d", input="second\n").stdout
    assert works("send orders -m e", env=shop) and works("send orders -m f", env=keys("shop", "second"))
    third = keys("shop", printed("set user shop --new-secret")["secret"])
    assert not works("send orders -m no", env=keys("shop", "second"))
    assert "no permission limits it" in crocket("set user shop --super").stdout
    assert works("send prices -m yes --key k", env=third)
    crocket(f"admin updateUser {CLUSTER} -u shop -t Normal")
    assert not works("send prices -m no --key k", env=third)
    assert previewed("pause user shop") == {"paused": "(none) -> true"}
    crocket("pause user shop")
    assert not works("send orders -m no", env=third)
    refused(create, 1, "crocket resume user shop")
    crocket("resume user shop")
    crocket("send orders -m g", env=third)
    assert "Topic:orders" in crocket("delete user shop").stdout
    assert not works("send orders -m no", env=third)


def indispensable_users():
    for verb in "pause", "delete":
        refused(f"{verb} user inner", 1, "crocket admin")
        refused(f"{verb} user admin", 1, "locked out")
    refused("set user admin --new-secret", 1, "--keep-old")
    refused("set user inner --new-secret --keep-old 0", 1, "replication would stop")
    crocket("set user admin --secret a-long-secret --keep-old 1h")


def lane_with_messages(brokers):
    crocket("create topic parcels --queues 1")
    await_routes("parcels", brokers)
    crocket("create group base")
    crocket("reset group base --topic parcels --to start")
    crocket("create group lane --lane-of base --lane-percent 100 --lane-idle 1h")

    def is_open():
        crocket("consume parcels -g lane --timeout 1s", check=False)
        return [row["state"] for row in printed("admin laneStatus -g lane").get("lanes", ()) if row["topic"] == "parcels"] == ["open"] * brokers

    until(is_open, 60, "the lane opens")
    crocket("send parcels -m a -m b -m c")
    crocket("consume parcels -g lane --count 1 --fail --timeout 60s", seconds=90)
    said = printed("delete group lane")
    assert said["result"] == "deleted" and said["waiting"] > 0, said
    expect_group("lane")
    seen = set()
    until(lambda: seen.update(line.split()[-1] for line in crocket("consume parcels -g base --timeout 3s", check=False).stdout.splitlines()) or seen == set("abc"), 120, "the base group has all")
    until(lambda: "waiting" not in printed("delete group lane"), 60, "the lane's retry topic is deleted")
    assert not works("admin topicRoute -t %RETRY%lane")


def retention_without_delete():
    crocket("create topic kept --retention 60d")
    crocket("create user operator --secret its-secret")
    crocket(f"admin createAcl {CLUSTER} -s User:operator -r Topic:kept -a Create,Update,Get -d Allow")
    operator = keys("operator", "its-secret")
    assert "consumed or not" in crocket("set topic kept --retention 3d", env=operator).stderr
    refused("set topic kept --retention 90m", 1, "", env=operator)
    refused("set topic kept --retention 1h", 1, "the permission Delete", env=operator)
    assert not re.search(r"retention +1h", crocket("topic kept").stdout)
    assert "1 (only for tiered storage) -> 1" in crocket("set topic kept --retention 1h").stdout
    assert re.search(r"retention +1h", crocket("topic kept").stdout)


def without_trash():
    crocket(f"admin updateBrokerConfig {CLUSTER} -k deleteGraceHours -v 0")
    for command in "delete topic kept", "delete group base":
        done = crocket(command)
        assert "cannot be undone" in done.stderr and "trash" not in done.stdout, done
    crocket(f"admin updateBrokerConfig {CLUSTER} -k deleteGraceHours -v 24")


def deletions(brokers):
    crocket("delete topic orders --dry-run")
    said = printed("delete topic orders")
    assert (said["deletedMessages"], said["groups"]) == (7, "billing"), said
    expect_topic("orders")
    assert result("restore topic orders") == "restored"
    await_routes("orders", brokers)
    assert len(crocket("tail orders --from-beginning --end").stdout.splitlines()) == 7

    crocket("delete group billing --dry-run")
    said = printed("delete group billing")
    assert (said["lag"], said["deadLetters"]) == (3, 0), said
    expect_group("billing")
    crocket("create group billing")
    assert moved("end") == (0, 3), "its offsets have stayed"
    assert "offset in orders" in crocket("delete group billing --with-offsets --dry-run").stdout
    assert "offsets are deleted" in crocket("delete group billing --with-offsets").stdout

    assert printed("purge topic orders --before 1d")["purged"] == 0
    assert printed("purge topic orders")["purged"] == 7
    assert crocket("tail orders --from-beginning --end").stdout == ""


def members_are_unknown():
    crocket("create user remover --secret its-secret")
    for resource, actions in ("Cluster:*", "All"), ("Topic:*", "All"), ("Group:*", "List,Delete"):
        crocket(f"admin createAcl {CLUSTER} -s User:remover -r {resource} -a {actions} -d Allow")
    refused("delete group busy", 1, "whether the group has consumers", env=keys("remover", "its-secret"))
    expect_group("busy", attributes={"consume.rate": "2/s"})


def group_with_a_member():
    crocket("create group busy --rate 2/s")
    with subprocess.Popen([CROCKET, *"consume prices -g busy --timeout 120s".split()], stdout=subprocess.DEVNULL) as member:
        until(lambda: any(row["group"] == "busy" and row["clientCount"] for row in printed("groups")["groups"]), 60, "the member has joined")
        refused("delete group busy", 1, "Stop them first")
        members_are_unknown()
        member.terminate()
    until(lambda: works("delete group busy"), 60, "the group is deleted")


def groups_share_a_retry_topic():
    crocket("admin updateBrokerConfig -c DefaultCluster -k enableRetryTopicV2 -v false")
    crocket("create topic carts --queues 1")
    await_routes("carts", 1)
    for group in "shop", "shop_carts", "shop_own":
        crocket(f"create group {group}")
    crocket("send carts -m again")
    crocket("consume carts -g shop --pop --fail --delay-level 1 --count 1")
    until(lambda: "again" in crocket("tail %RETRY%shop_carts --from-beginning --end", check=False).stdout, 60, "the retry is stored")
    warns("delete group shop_carts", "group shop uses it")
    expect_group("shop_carts")
    assert "again" in crocket("consume carts -g shop --pop --count 1 --timeout 60s").stdout
    crocket("consume carts -g shop_own --fail --count 1")
    until(lambda: "%RETRY%shop_own" in crocket("admin topicList").stdout, 60, "the group has a retry topic")
    warns("delete group shop_own", "")
    until(lambda: "%RETRY%shop_own" not in crocket("admin topicList").stdout, 60, "its retry topic is deleted")
    crocket("admin updateBrokerConfig -c DefaultCluster -k enableRetryTopicV2 -v true")


def two_deletions():
    for body in "first", "second":
        crocket("create topic twice --queues 1")
        await_routes("twice", 1)
        crocket(f"send twice -m {body}")
        crocket("delete topic twice")
    advice = re.search(r"crocket (admin restoreTrash .*) NAME", crocket("restore topic twice").stdout)
    crocket(f"{advice[1]} earlier")
    for topic, body in ("twice", "second"), ("earlier", "first"):
        await_routes(topic, 1)
        assert crocket(f"tail {topic} --from-beginning --end --format %s").stdout == body


def only_replicas_have_the_deleted_topic():
    crocket("create topic partly --queues 1")
    await_routes("partly", 3)
    crocket("send partly -m a -m b -m c")
    crocket("delete topic partly")
    until(lambda: len(printed("admin listTrash -t partly")["trash"]) == 9, 60, "all replicas have it in their trash")
    crocket(f"admin emptyTrash -b {masters()[0]} -t partly")
    refused("restore topic partly", 1, "switchMaster")
    expect_topic("partly")
    assert crocket("restore topic partly --skip-missing").stdout.count("topic partly has") == 2


def without_users():
    servers.start("open", "server --data open --advertise 127.0.0.1 --remoting-port -1")
    until(masters, 60, "the broker has registered")
    warns("create user shop --topic orders", "authorizationEnabled=false")
    warns("pause user shop", "authenticationEnabled=false")


def everyday(brokers):
    topics(brokers)
    groups()
    resets()
    users()
    indispensable_users()
    deletions(brokers)
    lane_with_messages(brokers)


def mistakes():
    for command in "set topic x --queues 1", "set group x --rate 1", "set user x --super", "reset group x --topic orders --to end":
        refused(command, 1, "there is no")
    for verb in "delete", "pause", "resume":
        for kind in "topic", "group", "user":
            refused(f"{verb} {kind} x", 1, f"there is no {kind} x")
    for command, text in {
        "create": "topic|group|user",
        "reset topic orders": "crocket reset group",
        "create topic": "name one topic",
        "delete topic orders prices": "name one topic",
        "set topic orders": "name what to change",
        "set user admin": "name what to change",
        "create topic x --retention 30": "30d",
        "create topic x --retention=": "--retention",
        "create topic x --type queue": "fifo",
        "create topic x --attribute a=1,+b=2": "comma",
        "create group x --lane-idle 60": "unit",
        "create group x --lane-match env": "KEY=VALUE",
        "create user x --topic=": "not empty",
        "create user x --from 10.0.0.1": "--topic",
        "reset group fifo --topic orders": "--to",
        "set topic orders --retention off": "default",
        "create topic x --attribute foo=1 --dry-run": "no attribute foo",
        "create topic a.b --dry-run": 'invalid name "a.b"',
        "create group x --handover-limit 5m --dry-run": "1s to 60s",
        "create group x --lane-idle off": "default",
        "create group x --handover fast": "calm",
        "create group x --retries 4294967297": "--retries",
        **{f"create group x --rate {rate} --dry-run": "20/min" for rate in ("bogus", "0", "10/m", "1k/s")},
        "create user x --topic t --from ,": "not empty",
        "create user x --topic t --from 10.9.9": "10.9.9",
        "create user x --topic t --from ::1,10.0.0.0/33": "/33",
        "create user x --topic t --from ::1 --from ::2": "one list",
        "create user x --super --topic t": "--super",
    }.items():
        refused(command, 2, text)
    assert "no topic x" in json.loads(crocket("delete topic x --json", check=False).stdout)["error"]
    expect_topic("x")
    expect_group("x")
    assert printed(f"admin getUser {CLUSTER} -u x")["users"] == []


def help_and_completion():
    for kind, rules in zip(("topic", "group"), (SOURCES / "model/attribute_rules.c").read_text().split("of_groups[] ="), strict=False):
        names = re.findall(r'\{\.name = "([\w.]+)"', rules)
        names += ["reserve.time", "expire.after"] if kind == "topic" else [f"lane.{name}" for name in ("of", "property", "value", "percent", "idle")]
        text = crocket(f"help set {kind}").stdout
        assert len(names) > 5 and all(name in text for name in names), (names, text)
    for line, word in ("cr", "create"), ("set gr", "group"), ("set topic or", "orders"), ("pause group fi", "fifo"), ("set user ad", "admin"), ("set group g --ra", "--rate"):
        until(lambda line=line, word=word: word in crocket(f"completion words crocket {line}").stdout.split(), 60, f"{line} is completed")


def protected_context():
    crocket(f"context add prod -n {NAMES} --protected")
    refused("delete topic prices --context prod", 1, "--yes", start_new_session=True)
    assert topic_at(A, "prices")
    crocket("delete topic prices --context prod --yes", start_new_session=True)
    expect_topic("prices")


def start_broker(name, port, **settings):
    servers.start(name, f"broker -n {NAMES} --data {name} --advertise 127.0.0.1 --broker-port {port} --grpc-port {port - 2000}", brokerName=name, **USERS, **settings)
    until(lambda: f"127.0.0.1:{port}" in masters(), 60, f"{name} has registered")


def secret_at(address, name):
    return printed(f"admin getUser -b {address} -u {name}")["users"][0]["password"]


def a_master_lacks_the_group():
    until(lambda: "chosen" in table_at(B, "-g", "subscriptionGroupTable"), 60, "the new broker has copied the groups")
    limits = {"consume.rate": "5/s", "consume.window": "9"}
    changes = {
        "set group {} --retries 4": dict(retryMaxTimes=4, attributes=limits | {"retry.bound.times": "4"}),
        "set group {} --rate off": dict(attributes={"consume.window": "9"}),
        "pause group {}": {},
        "resume group {}": dict(consumeEnable=True),
        "create group {} --handover off": {},
        f"admin updateSubGroup {CLUSTER} -g {{}} --attributes -consume.rate": dict(attributes={"consume.window": "9"}),
    }
    for number, (command, changed) in enumerate(changes.items()):
        for side, (holder, other) in enumerate([(A, B), (B, A)]):  # the holder is changed before the other, or after it
            name = f"half-{number}-{side}"
            crocket(f"admin updateSubGroup -b {holder} -g {name} -r 3 -s false --attributes +consume.rate=5/s,+consume.window=9")
            crocket(f"{command.format(name)} --dry-run")
            assert name not in table_at(other, "-g", "subscriptionGroupTable"), name
            crocket(command.format(name))
            expect_group(name, **dict(retryMaxTimes=3, consumeEnable=False, attributes=limits) | changed)


def a_pause_survives_scaling():
    def writes(address):
        return topic_at(address, "held")[1:4:2]

    crocket(f"admin updateTopic -b {A} -t held -r 3 -w 3")
    crocket("pause topic held")
    await_routes("held", 1, perm=4)
    for _ in "first", "repeated":
        crocket("admin scale held --brokers a,b -w 0 --accept-risks")  # b lacks the users of earlier steps
        assert [writes(A), writes(B)] == [(3, 4), (3, 4)]
    crocket("admin scale held --brokers b -w 0")
    assert [writes(A), writes(B)] == [(0, 4), (3, 4)]
    crocket("resume topic held")
    assert [writes(A), writes(B)] == [(0, 4), (3, 6)]
    crocket("pause topic held")
    crocket("admin scale held --brokers a,b -w 0 --accept-risks")  # b lacks the users of earlier steps
    assert [writes(A), writes(B)] == [(3, 4), (3, 4)]
    crocket("resume topic held")
    assert [writes(A), writes(B)] == [(3, 6), (3, 6)]

    crocket("create topic held-fifo --type fifo")
    crocket("pause topic held-fifo")
    refused("admin scale held-fifo --brokers b -w 0", 1, "resume it first")
    expect_topic("held-fifo", 8, 8, False, 4, {"message.type": "FIFO", "key.hash": "java"})


def name_servers_differ():
    other = "127.0.0.1:9886"
    create = f"create topic keyed --ordered -n {NAMES};{other}"

    def lists():
        return [re.search(r"a:\d+;b:\d+", crocket(f"admin updateOrderConf -n {names} -t keyed -m get").stdout)[0] for names in (NAMES, other)]

    crocket("create topic keyed --ordered")
    servers.start("other", "namesrv --data other --namesrv-port 9886 --console-port -1")
    assert [result(create), result(create)] == ["changed", "unchanged"] and lists() == ["a:8;b:8"] * 2
    crocket(f"admin updateOrderConf -n {other} -t keyed -m put -v a:2;b:2")
    warns(create, "differ in the pinned queues")
    assert lists() == ["a:8;b:8", "a:2;b:2"]
    crocket("admin updateOrderConf -t keyed -m delete")
    assert result(create) == "changed" and lists() == ["a:2;b:2"] * 2


def brokers_differ():
    crocket("create user early --topic t,pu,q")
    crocket("create group chosen --rate 1/s")
    start_broker("b", 10921)
    done = crocket("set user early --revoke-topic t --revoke-topic pu --new-secret")
    assert done.stdout == f"changed user early\nsecret: {secret_at(A, 'early')}\nTopic:q: Allow Pub,Sub,Get\n" and "1 of 2 brokers" in done.stderr, done
    crocket("create user early --topic q")
    assert secret_at(A, "early") == secret_at(B, "early")
    crocket("set topic orders --queues 6 --wait 0")
    assert "on 1 of 2 brokers" in crocket("create topic orders").stdout
    assert topic_at(A, "orders")[:2] == (6, 6) and topic_at(B, "orders") is None
    assert "orderMessageEnable" not in crocket("create topic both --ordered").stderr
    said = crocket("set topic both --key-hash default").stderr
    assert "orderMessageEnable" in said and "message groups" in said, said
    crocket(f"admin updateTopic -b {B} -t both -a +expire.after=60")
    refused("create topic both --retention 60s", 1, "(retention: default -> 1m)")
    crocket("set topic both --retention 2d")
    expect_topic("both", 8, 8, True, 6, {"reserve.time": "48"})
    a_master_lacks_the_group()
    a_pause_survives_scaling()
    name_servers_differ()

    crocket("create topic loose")
    servers["b"].end()
    refused("set topic loose --ordered", 1, "keys would move")
    warns("set topic loose --ordered --skip-missing", "keys move")
    refused("create topic late", 1, "nothing was created")
    expect_topic("late")
    refused("set topic both --retention 3d", 1, "has not reached every broker")
    assert result("create group late --skip-missing") == "created"
    said = json.loads(crocket("set user early --new-secret --json", check=False).stdout)
    assert "not reached" in said["error"] and said["secret"] == secret_at(A, "early"), said
    assert crocket("set user early --new-secret", check=False).stdout.count(secret_at(A, "early")) == 1
    refused("delete topic both", 1, "nothing was deleted")
    crocket("delete topic both --skip-missing")
    start_broker("b", 10921)
    assert result("create group late") == "created"
    refused("apply -f -", 1, "--accept-risks", input="topics: {loose: {ordered: true}}", start_new_session=True)
    crocket("apply -f - --accept-risks", input="topics: {loose: {ordered: true}}")
    assert "a:8;b:8" in crocket("admin updateOrderConf -t loose -m get").stdout
    expect_group("late", groupName="late")
    crocket(f"admin updateSubGroup -b {A} -g uneven -r 3 -s false --attributes +consume.rate=5/s")
    crocket("create group uneven")
    expect_group("uneven", retryMaxTimes=3, consumeEnable=False, attributes={"consume.rate": "5/s"})
    warns("restore topic both", "")
    assert "a:8;b:8" in crocket("admin updateOrderConf -t both -m get").stdout

    start_broker("c", 10931, brokerClusterName="Other")
    refused("create topic far", 2, "(DefaultCluster, Other): choose one with --cluster")
    crocket("create topic far --cluster Other")
    assert [topic_at(address, "far") is not None for address in masters()] == [False, False, True]


def start_peers():
    start_cluster(**USERS, slowMasterStepsAside="false")
    until(lambda: len(masters()) == 3 and works("health"), 60, "the cluster is healthy")


def machine_dies():
    """The commands wait for the failover."""
    servers[1].crash()
    crocket("set group fifo --rate 5/h", seconds=120)
    crocket("create topic later --retention 1d", seconds=120)
    until(lambda: len(masters()) == 3 and not any(address.startswith("127.0.0.1:") for address in masters()), 60, "the others are masters")
    expect_group("fifo", attributes={"consume.rate": "5/h"})
    expect_topic("later", 8, 8, False, 6, {"reserve.time": "24"})


os.environ.update(keys("admin", "a-long-secret"), NAMESRV_ADDR=NAMES)
servers.start("a", "server --data a --advertise 127.0.0.1 --remoting-port -1", brokerName="a", **USERS)
everyday(1)
group_with_a_member()
groups_share_a_retry_topic()
two_deletions()
retention_without_delete()
without_trash()
mistakes()
help_and_completion()
protected_context()
brokers_differ()
servers.stop()
start_peers()
everyday(3)
only_replicas_have_the_deleted_topic()
machine_dies()
servers.stop()
os.environ["NAMESRV_ADDR"] = NAMES
without_users()
