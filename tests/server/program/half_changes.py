"""RocketMQ's tools change one of two places that have a setting: the other follows, or the doctor names one command that mends it."""

import json
import os
from typing import Any

from harness.machines import until
from harness.protocols import frames
from harness.protocols.remoting import Remoting
from harness.servers import NAMES, crocket, exits, lines, printed, says, servers

UPDATE_TOPIC, PUT_KV, GET_KV, UPDATE_GROUP, DELETE_AT_BROKER, DELETE_ROUTE, GET_GROUP, NOT_FOUND = 17, 100, 101, 200, 215, 216, 352, 22
ROUTE, SET_ROUTE = 105, 217
BROKERS = dict(a="127.0.0.1:10911", b="127.0.0.1:10921", c="127.0.0.1:10931")
NAMESRVS = NAMES, "127.0.0.1:9886"
BOTH = ["a:8;b:8"] * 2


def ask(address: str, code: int, body: bytes = b"", **fields: object) -> tuple[int, dict[str, str], bytes]:
    return Remoting(NAMES).ask(address, code, fields, body, good=(0, NOT_FOUND))


def await_masters(names: str) -> None:
    until(lambda: all(set(Remoting(at).masters()) == set(names) for at in NAMESRVS), 60, f"the masters are {names}")


def start_namesrv(address: str) -> None:
    servers.start(address, f"namesrv --data names{address[-4:]} --namesrv-port {address[-4:]} --console-port -1")


def start_broker(name: str, **keys: str) -> None:
    port = int(BROKERS[name][-5:])
    servers.start(name, f"broker -n {';'.join(NAMESRVS)} --data {name} --advertise 127.0.0.1 --broker-port {port} --grpc-port {port - 2000}", brokerName=name, **keys)


def lists(topic: str) -> list[str | None]:
    return [ask(at, GET_KV, namespace="ORDER_TOPIC_CONFIG", key=topic)[1].get("value") for at in NAMESRVS]


def save_form(topic: str, queues: int, brokers: str = "ab") -> None:
    for name in brokers:
        ask(BROKERS[name], UPDATE_TOPIC, topic=topic, defaultTopic="TBW102", readQueueNums=queues, writeQueueNums=queues, perm=6, topicFilterType="SINGLE_TAG", order="false")


def delete(topic: str, brokers: str = "ab", namesrvs: tuple[str, ...] = NAMESRVS, **fields: str) -> None:
    for name in brokers:
        ask(BROKERS[name], DELETE_AT_BROKER, topic=topic)
    for at in namesrvs:
        ask(at, DELETE_ROUTE, b"", topic=topic, **fields)


def findings() -> list[tuple[str, str]]:
    found = json.loads(crocket("doctor --json", check=False).stdout)["findings"]
    return [(one["name"], one["mend"].partition(": crocket ")[2]) for one in found if one["name"].startswith("pinned-list")]


def nothing_is_found() -> None:
    assert not (found := findings()), found


def mend(finding: str, command: str) -> None:
    until(lambda: findings() == [(f"pinned-list-{finding}", command)], 30, f"the doctor advises {command}")
    crocket(command)
    nothing_is_found()


def bounds_follow() -> None:
    def saved(**changes: object) -> dict[str, str]:
        ask(BROKERS["a"], UPDATE_GROUP, json.dumps(form | changes).encode())
        return json.loads(ask(BROKERS["a"], GET_GROUP, group="billing")[2])["attributes"]

    times, delays = "retry.bound.times", "retry.bound.delays"
    crocket("create group billing --retries 2 --retry-delays 1s,2s")
    form = json.loads(ask(BROKERS["a"], GET_GROUP, group="billing")[2])
    assert saved(retryMaxTimes=3) == saved(retryMaxTimes=3) == {times: "3", delays: "1000/2000"}
    repeating = dict(type="CUSTOMIZED", customizedRetryPolicy=dict(next=[3000, 5000, 5000]))
    assert saved(groupRetryPolicy=repeating, attributes={})[delays] == "3000/5000/5000"  # as an export has the policy
    growing = dict(type="EXPONENTIAL", exponentialRetryPolicy=dict(initial=100, max=500, multiplier=2))
    assert saved(groupRetryPolicy=growing, attributes={}) == {times: "2", delays: "100/200/400/500"}
    assert saved(retryMaxTimes=5, groupRetryPolicy=dict(type="CUSTOMIZED"), attributes={f"+{times}": "7"}) == {times: "7"}
    assert saved(retryMaxTimes=16, attributes={f"-{times}": ""}) == saved(attributes={}) == {}


def queues_differ() -> None:
    crocket("create topic keyed --ordered")
    exits(0, "takes other types", "create topic keyed --ordered --type normal")
    exits(1, "would change it", "create topic keyed --ordered --type fifo")
    nothing_is_found()
    for queues in 4, 12:
        save_form("keyed", queues)
        exits(0, "differs from its queues", "create topic keyed --ordered", 60)
        mend("differs", "set topic keyed --ordered --queues 8")
        assert lists("keyed") == BOTH
    delete("keyed", "b", ())
    mend("differs", "set topic keyed --ordered --queues 8")
    assert lists("keyed") == ["a:8"] * 2
    exits(0, "keyed is on 1 of 2 brokers", "apply -f - --dry-run --exit-code", input="topics: {keyed: {ordered: true}}")
    save_form("keyed", 8, "b")
    mend("differs", "set topic keyed --ordered --queues 8")
    delete("keyed", "")  # only the route
    mend("differs", "set topic keyed --ordered")
    assert lists("keyed") == BOTH
    crocket("create topic moved --ordered")
    for _ in "queues", "producers":
        crocket("admin scale moved --brokers b -w 0")
        nothing_is_found()
    exits(1, "queues: keep", "apply -f -", input="topics: {moved: {ordered: true, queues: 4}}")
    for queues in "keep", 8, 16:
        exits(0, "^0 changed", "apply -f -", input=f"topics: {{moved: {{ordered: true, queues: {queues}}}}}")


def put_as_java(topic: str, pinned: str) -> list[str | None]:
    for at in NAMESRVS:
        ask(at, PUT_KV, namespace="ORDER_TOPIC_CONFIG", key=topic, value=pinned)
    return lists(topic)


def route(topic: str, at: str = NAMES) -> dict[str, Any]:
    return frames.loads(ask(at, ROUTE, topic=topic)[2])


def await_key_hash(topic: str) -> None:
    until(lambda: all("keyHash" in route(topic, at) for at in NAMESRVS), 30, f"{topic} has a key hash")


def mqadmin_moves_no_keys() -> None:
    """It lists all brokers in the order of a hash table."""
    save_form("again", 8)
    assert put_as_java("again", "b:8;a:8") == ["b:8;a:8"] * 2
    crocket("set topic again --ordered --key-hash java")
    await_key_hash("again")
    assert lists("again") == put_as_java("again", "b:8;a:8") == BOTH
    assert put_as_java("again", "b:4;a:4") == ["a:4;b:4"] * 2
    assert put_as_java("again", "b:8;c:8;a:8") == ["a:8;b:8;c:8"] * 2
    crocket("admin updateOrderConf -m put -t again -v b:4;a:4")
    assert put_as_java("again", "a:8;b:8") == ["b:8;a:8"] * 2
    assert lists("moved") == put_as_java("moved", "b:16;a:16") == ["a:16"] * 2

    ask(NAMES, SET_ROUTE, json.dumps(dict(queueDatas=route("again")["queueDatas"])).encode(), topic="again")  # a step of scale
    assert "keyHash" in route("again")


def scale_follows_the_list() -> None:
    def queue_of(key: str) -> tuple[str, int]:
        sent = printed(f"send again -m x --order {key}")
        return sent["brokerName"], sent["queueId"]

    assert (queue_of("a"), queue_of("i")) == (("b", 1), ("a", 1))
    for _ in "queues", "producers":
        crocket("admin scale again --brokers b -w 0")
    assert lists("again") == ["b:16"] * 2
    assert (queue_of("a"), queue_of("i")) == (("b", 1), ("b", 9))

    ask(BROKERS["a"], DELETE_AT_BROKER, topic="again")  # as --finish does
    save_form("again", 8)
    crocket("set topic again --ordered")
    assert lists("again") == ["b:16"] * 2
    mend("differs", "admin scale again --brokers b")


def restores_keep_the_list() -> None:
    crocket("create topic back --ordered")
    crocket("admin updateOrderConf -m put -t back -v b:8;a:8")  # mqadmin's order is that of a hash table
    before = {topic: lists(topic) for topic in ("back", "moved")}
    for topic in [*before] * 2:
        delete(topic)
        assert lists(topic) == [None, None]
    for at in NAMESRVS:
        servers[at].crash()
        start_namesrv(at)
    await_masters("ab")
    for topic, pinned in before.items():
        assert "keys" not in crocket(f"restore topic {topic}").stderr
        assert lists(topic) == pinned and None not in pinned
    crocket("delete topic back")
    for name in "ab":
        crocket(f"admin restoreTrash -t back -b {BROKERS[name]}")
        assert lists("back") == before["back"]
    delete("back")
    ask(BROKERS["a"], UPDATE_TOPIC, topic="back", defaultTopic="TBW102", readQueueNums=4, writeQueueNums=4, perm=6, topicFilterType="SINGLE_TAG", order="true")
    delete("back", "a")
    exits(0, 'changes from "b:8;a:8" to "b:8;a:4", so keys move', "restore topic back")


def plans_count_all_unread() -> None:
    crocket("apply -f -", input="{topics: {unread: {}, read: {}}, groups: {reader: {start: {unread: start}}}}")
    crocket("send unread -q", input=lines(1, 64))
    member = Remoting(NAMES)
    member.join("read", "reader")
    for queues in 8, 1:
        save_form("unread", queues)
        exits(0, "unread messages: reader 64", "apply -f - --prune --prefix unread --dry-run", input="topics: {}")
    member.close()


def deletions() -> None:
    crocket("create topic gone --ordered")
    delete("gone", namesrvs=(NAMES,))
    servers[NAMES].crash()
    start_namesrv(NAMES)
    await_masters("ab")
    assert lists("gone") == [None, BOTH[1]]
    says("differ in topic gone", "doctor", 30)
    crocket(f"admin updateOrderConf -m put -t gone -v {BOTH[0]}")  # as older name servers keep it
    mend("unused", "admin updateOrderConf -m delete -t gone")
    crocket(f"admin updateOrderConf -m put -t gone -v {BOTH[0]}")
    save_form("gone", 4)
    exits(0, "producers learn of the pinned queues only after", "create topic gone --ordered", 60)
    mend("unused", "set topic gone --ordered")


def other_brokers_keep_the_list() -> None:
    crocket("create topic kept --ordered")
    servers["b"].end()
    await_masters("a")
    delete("kept", "a")
    assert lists("kept") == BOTH
    nothing_is_found()

    start_broker("c", brokerClusterName="Other")
    await_masters("ac")
    crocket("create topic far --ordered --cluster Other")
    delete("far", "a", clusterName="DefaultCluster")
    delete("far", "a")
    assert lists("far") == ["c:8"] * 2
    delete("far", "c", clusterName="Other")
    assert lists("far") == [None, None]
    crocket("create topic kept --ordered --cluster Other")
    crocket("delete topic kept --cluster Other")
    assert lists("kept") == BOTH


os.environ["NAMESRV_ADDR"] = ";".join(NAMESRVS)
for address in NAMESRVS:
    start_namesrv(address)
for name in "ab":
    start_broker(name)
await_masters("ab")
bounds_follow()
queues_differ()
mqadmin_moves_no_keys()
scale_follows_the_list()
restores_keep_the_list()
plans_count_all_unread()
deletions()
other_brokers_keep_the_list()
