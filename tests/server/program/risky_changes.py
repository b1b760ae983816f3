"""Each change that can lose messages, move keys or stop replication, in every way to make it: it is made safe, refused, or warned of."""

import json
import os
import re
import resource
import sys
import time
from http.client import HTTPConnection
from itertools import count
from pathlib import Path

from harness.machines import run, until
from harness.servers import CROCKET, NAMES, crocket, printed, servers

BROKER, CLUSTER = "127.0.0.1:10911", "-c DefaultCluster"
LIBRARY = str(Path(CROCKET).parent / "libcrocket.so")
CREATE_TOPIC = """
import ctypes, sys
library = ctypes.CDLL(sys.argv[1])
library.crocket_client_new.restype = ctypes.c_void_p
library.crocket_create_topic.restype = ctypes.c_bool
client = ctypes.c_void_p(library.crocket_client_new())
assert library.crocket_create_topic(client, sys.argv[2].encode(), int(sys.argv[3]), None, None)
"""
numbers = count()


def command(line, **more):
    """Each way returns whether it has succeeded, and all that it has said."""
    done = crocket(line, check=False, start_new_session=True, **more)
    return done.returncode == 0, done.stdout + done.stderr


def apply(text, options=""):
    return command(f"apply -f - {options}", input=text)


def console(path, user=("admin", "a-long-secret"), **body):
    connection, headers = HTTPConnection("127.0.0.1", 8080), {"Content-Type": "application/json"}
    for where, what in ("login", dict(name=user[0], secret=user[1])), (path, body):
        connection.request("POST", f"/api/{where}", json.dumps(what), headers)
        response = connection.getresponse()
        headers["Cookie"], text = (response.getheader("Set-Cookie") or "").split(";")[0], response.read().decode()
    connection.close()
    return response.status == 200 and '"error"' not in text, text


def library(name, queues):
    sanitizer = re.findall(r"/\S*san\.so\S*", run("ldd", LIBRARY).stdout)
    env = dict(os.environ, LD_PRELOAD=" ".join(sanitizer), ASAN_OPTIONS="detect_leaks=0")
    done = run(sys.executable, "-c", CREATE_TOPIC, LIBRARY, name, str(queues), check=False, env=env)
    return done.returncode == 0, done.stderr


def topic_list(**config):
    Path("list.json").write_text(json.dumps([config]))
    return command(f"admin updateTopicList {CLUSTER} -f list.json")


def group_list(options="", **config):
    Path("list.json").write_text(json.dumps([config]))
    return command(f"admin updateSubGroupList {CLUSTER} -f list.json {options}")


def config_of(name):
    crocket(f"admin exportMetadata -b {BROKER} -t -f export")
    return json.loads(Path("export/topic.json").read_text())["topicConfigTable"][name]


def queues_of(name):
    return config_of(name)["readQueueNums"], config_of(name)["writeQueueNums"]


def check(options, state_of, ways):
    """A way is a function of a new topic's name, whether it succeeds, what it says, and the state after it."""
    for number, (way, succeeds, text, state) in enumerate(ways):
        name = f"t{next(numbers)}"
        crocket(f"create topic {name} {options}")
        until(lambda name=name: command(f"admin topicRoute -t {name}")[0], 60, "the route", 0.05)
        has_succeeded, said = way(name)
        found = (has_succeeded, text in said, state_of(name))
        assert found == (succeeds, True, state), (options, number, found, said)


def hidden_queues():
    warning = "do not read queues"
    check("--queues 8", queues_of, [
        (lambda t: command(f"set topic {t} --queues 4"), True, "still read", (8, 4)),
        (lambda t: apply(f"topics: {{{t}: {{queues: 4}}}}"), True, "(safe)", (8, 4)),
        (lambda t: library(t, 4), True, "queues", (8, 8)),
        (lambda t: library(t, 0), True, "", (8, 8)),
        (lambda t: console("topic/change", name=t, writeQueues=4), True, "", (8, 4)),
        (lambda t: console("topic/change", name=t, writeQueues=12, readQueues=8), True, "readQueues", (12, 12)),
        (lambda t: console("topic/change", name=t, writeQueues=4, readQueues=4, preview=True), True, warning, (8, 8)),
        (lambda t: command(f"admin updateTopic {CLUSTER} -t {t} -r 4 -w 4"), True, warning, (4, 4)),
        (lambda t: command(f"admin updateTopic {CLUSTER} -t {t} -w 12"), True, warning, (8, 12)),
        (lambda t: topic_list(topicName=t, readQueueNums=4, writeQueueNums=4), True, warning, (4, 4)),
    ])  # fmt: skip


def moved_keys():
    warning = "keys move"
    check("--queues 4 --ordered", queues_of, [
        (lambda t: command(f"set topic {t} --queues 6"), True, warning, (6, 6)),
        (lambda t: apply(f"topics: {{{t}: {{queues: 6, ordered: true}}}}"), False, warning, (4, 4)),
        (lambda t: apply(f"topics: {{{t}: {{queues: 6, ordered: true}}}}", "--accept-risks"), True, warning, (6, 6)),
        (lambda t: library(t, 6), True, "keys would move", (4, 4)),
        (lambda t: console("topic/change", name=t, writeQueues=6, preview=True), True, warning, (4, 4)),
        (lambda t: command(f"admin updateTopic {CLUSTER} -t {t} -r 6 -w 6"), True, warning, (6, 6)),
        (lambda t: topic_list(topicName=t, readQueueNums=6, writeQueueNums=6, order=True), True, warning, (6, 6)),
    ])  # fmt: skip
    check("", lambda name: config_of(name)["attributes"].get("key.hash"), [
        (lambda t: apply(f"topics: {{{t}: {{ordered: true}}}}"), False, "keys of gRPC", None),
        (lambda t: apply(f"topics: {{{t}: {{ordered: true}}}}", "--accept-risks"), True, "keys of gRPC", "java"),
        (lambda t: apply(f"topics: {{{t}: {{ordered: true, key-hash: default}}}}"), True, "(safe)", None),
        (lambda t: console("topic/change", name=t, ordered=True), True, "keys of gRPC", "java"),
        (lambda t: command(f"set topic {t} --ordered"), True, "", None),
    ])  # fmt: skip
    check("--queues 4 --type fifo", queues_of, [
        (lambda t: apply(f"topics: {{{t}: {{queues: 6, type: fifo}}}}"), False, warning, (4, 4)),
        (lambda t: library(t, 6), True, "keys would move", (4, 4)),
    ])  # fmt: skip
    check("--ordered", lambda name: config_of(name)["order"], [
        (lambda t: command(f"set topic {t} --unordered"), True, warning, False),
        (lambda t: apply(f"topics: {{{t}: }}"), False, warning, True),
        (lambda t: library(t, 0), True, "", True),
        (lambda t: console("topic/change", name=t, ordered=False), True, warning, False),
        (lambda t: command(f"admin updateTopic {CLUSTER} -t {t} -o false"), True, warning, False),
    ])  # fmt: skip


def shorter_retention():
    warning = "consumed or not"
    check("--retention 30d", lambda name: config_of(name)["attributes"].get("reserve.time"), [
        (lambda t: command(f"set topic {t} --retention 1d"), True, warning, "24"),
        (lambda t: command(f"set topic {t} --retention forever"), True, "", "2000000000000"),
        (lambda t: apply(f"topics: {{{t}: }}"), False, "that all its groups have read", "720"),
        (lambda t: apply(f"topics: {{{t}: {{retention: 1y}}}}"), True, "(safe)", "8760"),
        (lambda t: library(t, 0), True, "", "720"),
        (lambda t: console("topic/change", name=t, attributes={"reserve.time": "24"}, preview=True), True, warning, "720"),
        (lambda t: command(f"admin updateTopic {CLUSTER} -t {t} -a +reserve.time=1d"), True, warning, "24"),
        (lambda t: topic_list(topicName=t, readQueueNums=8, writeQueueNums=8, attributes={"reserve.time": "24"}), True, warning, "24"),
    ])  # fmt: skip


def first_retention():
    """Unread messages outlive fileReservedTime, so a retention that is longer than that time can still end them."""
    crocket(f"admin updateBrokerConfig {CLUSTER} -k fileReservedTime -v 0")
    crocket("create topic backlog --queues 1")
    crocket("create group sleeper")
    crocket("reset group sleeper --topic backlog --to start")
    crocket("send backlog -m old")
    time.sleep(2.5)
    has_succeeded, said = apply("topics: {backlog: {retention: 2s}}")
    assert not has_succeeded and "consumed or not. Unread, of any age: sleeper 1" in said, said
    assert "(safe)" in apply("topics: {backlog: {retention: 1h}}", "--dry-run")[1]
    crocket("reset group sleeper --topic backlog --to end")
    assert "(safe)" in apply("topics: {backlog: {retention: 2s}}", "--dry-run")[1]
    crocket(f"admin updateBrokerConfig {CLUSTER} -k fileReservedTime -v 72")


def unreadable_topic():
    for options, warning in ("", "pile up"), ("--retention 30d", "expire as usual"):
        check(options, lambda name: config_of(name)["perm"], [
            (lambda t: command(f"admin updateTopicPerm {CLUSTER} -t {t} -p 2"), True, warning, 2),
        ])  # fmt: skip


def shorter_life_of_lite_topics():
    key, warning = "lite.topic.expiration", "have been idle"
    check(f"--type lite --attribute {key}=2h", lambda name: config_of(name)["attributes"][key], [
        (lambda t: command(f"set topic {t} --attribute {key}=1h"), True, warning, "60"),
        (lambda t: apply(f"topics: {{{t}: {{type: lite, attributes: {{{key}: 1h}}}}}}"), False, warning, "120"),
        (lambda t: console("topic/change", name=t, attributes={key: "1h"}, preview=True), True, warning, "120"),
        (lambda t: command(f"admin updateTopic {CLUSTER} -t {t} -a +{key}=1h"), True, warning, "60"),
    ])  # fmt: skip


def end_of_lite_topics():
    check("--type lite", lambda name: config_of(name)["attributes"].get("message.type"), [
        (lambda t: apply(f"topics: {{{t}: }}"), False, "nobody can read", "LITE"),
        (lambda t: command(f"set topic {t} --type normal"), True, "nobody can read", "NORMAL"),
    ])  # fmt: skip
    crocket("create group assistants --attribute lite.bind.topic=sessions")
    has_succeeded, said = apply("groups: {assistants: }")
    assert not has_succeeded and "no longer read" in said, said


def copy_of_a_mirror():
    """It has no write queues. With messages of its own it would not be mirrored any more."""

    def as_copy(way):
        def run_it(name):
            crocket(f"admin updateTopic {CLUSTER} -t {name} -a +mirror.role=copy")
            topic_list(topicName=name, readQueueNums=8, writeQueueNums=0)
            return way(name)

        return run_it

    check("", queues_of, [
        (as_copy(lambda t: apply(f"topics: {{{t}: {{queues: 8, ordered: true}}}}")), True, "0 changed", (8, 0)),
        (as_copy(lambda t: command(f"set topic {t} --queues 8")), True, "follow the mirror", (8, 0)),
        (as_copy(lambda t: console("topic/change", name=t, writeQueues=8)), True, "follow the mirror", (8, 0)),
        (as_copy(lambda t: library(t, 8)), True, "", (8, 0)),
    ])  # fmt: skip


def pause_of_an_ordered_topic():
    warning = "cannot be paused"
    check("--ordered", lambda name: config_of(name)["perm"], [
        (lambda t: command(f"pause topic {t}"), False, warning, 6),
        (lambda t: apply(f"topics: {{{t}: {{ordered: true, paused: true}}}}", "--accept-risks"), False, warning, 6),
        (lambda t: console("topic/change", name=t, paused=True), False, warning, 6),
        (lambda t: console("topic/change", name=t, perm=4), True, warning, 4),
        (lambda t: command(f"admin updateTopicPerm {CLUSTER} -t {t} -p 4"), True, warning, 4),
    ])  # fmt: skip


def lane_with_a_backlog():
    crocket("create topic orders --queues 1")
    until(lambda: command("send orders -m a")[0], 60, "a message is sent")
    for group in "base", "behind":
        crocket(f"create group {group}")
    crocket("reset group behind --topic orders --to start")
    attributes = {"lane.of": "base", "lane.percent": "5"}
    for (has_succeeded, said), succeeds in [
        (command("set group behind --lane-of base --lane-percent 5"), False),
        (apply("groups: {behind: {lane-of: base, lane-percent: 5}}", "--accept-risks"), False),
        (console("group/change", name="behind", attributes=attributes, preview=True), True),
        (command(f"admin updateSubGroup {CLUSTER} -g behind --attributes +lane.of=base,+lane.percent=5 --dry-run"), True),
        (group_list("--dry-run", groupName="behind", attributes={f"+{key}": value for key, value in attributes.items()}), True),
    ]:
        assert has_succeeded == succeeds and "would skip as a lane" in said, said
    assert "lane" not in crocket("export groups").stdout


def end_of_an_ordered_group():
    for way, succeeds in [
        (lambda: command("set group serial --unordered"), True),
        (lambda: apply("groups: {serial: }"), False),
        (lambda: command(f"admin updateSubGroup {CLUSTER} -g serial -o false"), True),
        (lambda: group_list(groupName="serial"), True),
    ]:
        assert apply("groups: {serial: {ordered: true}}")[0]
        has_succeeded, said = way()
        assert has_succeeded == succeeds and "no longer get FIFO topics in order" in said, said


def deletion_without_a_trash():
    warning = "cannot be undone"
    crocket(f"admin updateBrokerConfig -b {BROKER} -k deleteGraceHours -v 0")
    check("", lambda name: name in printed("export topics")["topics"], [
        (lambda t: command(f"delete topic {t}"), True, warning, False),
        (lambda t: apply("topics: {}", "--prune"), False, warning, True),
        (lambda t: command(f"admin deleteTopic {CLUSTER} -t {t}"), True, warning, False),
    ])  # fmt: skip
    crocket(f"admin updateBrokerConfig -b {BROKER} -k deleteGraceHours -v 24")


def odd_resets():
    command("reset group base --topic orders --to start")
    assert "not an offset" in command("reset group base --topic orders --to 5")[1]
    assert printed("group base")["lag"] == 1
    assert "in the future" in command("reset group base --topic orders --to 2099-01-01")[1]
    assert printed("group base")["lag"] == 1
    command("reset group base --topic orders --to end")
    assert printed("group base")["lag"] == 0
    assert "write start, end" in command("reset group base --topic orders --to earliest")[1]
    assert "crocket create group" in command("reset group nobody --topic orders --to start")[1]
    crocket("delete group base")
    assert has_offsets("base")
    crocket("delete group base --with-offsets")
    assert not has_offsets("base")


def has_offsets(group):
    return group in crocket("topic orders").stdout


def user_of_the_servers():
    for (has_succeeded, said), succeeds in [
        (command("pause user inner"), False),
        (command("delete user inner"), False),
        (apply("users: {inner: {super: true, paused: true}}", "--accept-risks"), False),
        (apply("users: {inner: }", "--accept-risks"), False),
        (console("user/lock", name="inner"), False),
        (console("user/delete", name="inner"), False),
        (command(f"admin updateUser {CLUSTER} -u inner -s disable --dry-run"), True),
        (command(f"admin deleteUser {CLUSTER} -u inner --dry-run"), True),
    ]:
        assert has_succeeded == succeeds and "replication would stop" in said, said
    assert "inner stays" in apply("users: {}", "--prune --accept-risks")[1]
    assert printed("export users")["users"]["inner"] == {"super": "true"}
    for name in "keeper", "visitor":
        crocket(f"create user {name} --secret its-secret")
    crocket(f"admin createAcl {CLUSTER} -s User:keeper -r Cluster:* -a Update -d Allow")
    for call in "lock", "unlock", "change", "delete":
        has_succeeded, said = console(f"user/{call}", ("keeper", "its-secret"), name="visitor", secret="new")
        assert has_succeeded, f"it needs no Get: {said}"
    assert "replication would stop" in console("user/lock", ("keeper", "its-secret"), name="inner")[1]
    crocket("create user other --super")
    assert console("user/lock", name="other")[0], "the console knows which user the servers have"


def narrower_permissions():
    crocket("create user till --secret its-secret --consume orders --from 10.0.0.0/8")
    for words, risk in {
        "topic: orders, from: 10.0.0.0/8": "safe",
        "consume: [orders, more], from: [10.0.0.0/8, '::1']": "safe",
        "consume: orders": "safe",
        "consume: orders, from: '::1'": "can lock clients out",
        "produce: orders, from: 10.0.0.0/8": "can lock clients out",
        "consume: orders, from: 10.0.0.0/8, permissions: {'Group:*': Deny Sub}": "can lock clients out",
        "": "can lock clients out",
    }.items():
        said = apply(f"users: {{till: {{{words}}}}}", "--dry-run")[1]
        assert f"change user till ({risk})" in said, (words, said)


def unchanged_secret():
    crocket("create user shop --topic orders --secret first")
    crocket("set user shop --secret second --keep-old 1h")
    Path("secret").write_text("second\r\n")
    old = dict(os.environ, ROCKETMQ_ACCESS_KEY="shop", ROCKETMQ_SECRET_KEY="first")
    for way in (
        lambda: command("set user shop --secret second"),
        lambda: apply("users: {shop: {topic: orders, secret-file: secret}}"),
        lambda: console("user/change", name="shop", secret="second"),
        lambda: command(f"admin updateUser {CLUSTER} -u shop -p second"),
    ):
        has_succeeded, said = way()
        assert has_succeeded and command("send orders -m b", env=old)[0], said
    assert "refused at once" in command("set user shop --secret third")[1]
    assert not command("send orders -m c", env=old)[0]


def shorter_tiered_retention():
    """In tiered storage, a reserve.time of 0 is for ever."""
    crocket("create topic archive --attribute reserve.time=0")
    has_succeeded, said = apply("topics: {archive: {retention: 1y}}")
    assert not has_succeeded and "consumed or not" in said, said


def unsaved_change():
    """The master shows a change that it could not save, so a repetition finds no difference."""
    text, unlimited = "groups: {unsaved: {rate: 8/s}}", resource.RLIM_INFINITY
    resource.prlimit(servers["b"].pid, resource.RLIMIT_FSIZE, (0, unlimited))  # as a full disk
    for _ in range(2):
        has_succeeded, said = apply(text)
        assert not has_succeeded and "will be lost" in said, said
    resource.prlimit(servers["b"].pid, resource.RLIMIT_FSIZE, (unlimited, unlimited))
    assert apply(text) == (True, "0 changed, 1 unchanged.\n")


def protected_context():
    crocket(f"context add prod -n {NAMES} --protected")
    crocket("context use prod")
    for has_succeeded, said in command("purge topic orders"), command("delete topic orders"), apply("topics: {}", "--prune --accept-risks"):
        assert not has_succeeded and "--yes" in said, said
    assert len(crocket("tail orders --from-beginning --end").stdout.splitlines()) == 5
    assert "protected context" in crocket("apply -f -", input="topics: {new: }").stderr


os.environ.update(ROCKETMQ_ACCESS_KEY="admin", ROCKETMQ_SECRET_KEY="a-long-secret", NAMESRV_ADDR=NAMES)
servers.start(
    "a",
    "server --data a --advertise 127.0.0.1 --remoting-port -1",
    enableLmq="true",
    enableMultiDispatch="true",
    authenticationEnabled="true",
    authorizationEnabled="true",
    initAuthenticationUser='{"username":"admin","password":"a-long-secret"}',
    innerClientAuthenticationCredentials='{"accessKey":"inner","secretKey":"another-secret"}',
)
hidden_queues()
moved_keys()
shorter_retention()
first_retention()
unreadable_topic()
shorter_life_of_lite_topics()
end_of_lite_topics()
copy_of_a_mirror()
pause_of_an_ordered_topic()
lane_with_a_backlog()
end_of_an_ordered_group()
deletion_without_a_trash()
odd_resets()
user_of_the_servers()
narrower_permissions()
unchanged_secret()
protected_context()

servers.stop()
crocket("context remove prod")
os.mkdir("tier")
ignoring_file_limits = ("sh", "-c", 'trap "" XFSZ; exec "$@"', "sh")
servers.start("b", "server --data b --advertise 127.0.0.1", inside=ignoring_file_limits, tieredStoreEnable="true", tieredStoreFilePath="tier")
shorter_tiered_retention()
unsaved_change()
