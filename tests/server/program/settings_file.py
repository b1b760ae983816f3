"""crocket export and crocket apply, on three --peers: a service in a file is applied, edited, changed by hand and pruned."""

import json
import os
import re
import subprocess
import time
from pathlib import Path

from harness.machines import until
from harness.peers import master_of, start_cluster
from harness.servers import CROCKET, crocket, in_terminal, printed, servers

CLUSTER = "-c DefaultCluster"
MANUAL = re.search(r"```yaml\n(.*?)```", (Path(__file__).resolve().parents[3] / "docs/apply.md").read_text(), re.S)[1]
SHOP = dict(ROCKETMQ_ACCESS_KEY="shop", ROCKETMQ_SECRET_KEY="its secret")


def apply(text, options="", code=0):
    Path("shop.yml").write_bytes(text if isinstance(text, bytes) else text.encode())
    done = crocket(f"apply -f shop.yml {options}", check=False, start_new_session=True)
    assert done.returncode == code, done
    return done.stdout + done.stderr


def changes(text, options="--dry-run"):
    found = json.loads(apply(text, f"{options} --json").splitlines()[0])["changes"]
    return {f"{one['action']} {one['kind']} {one['name']}": {s["name"]: (s.get("old"), s.get("new")) for s in one["settings"]} for one in found}


def export_changes_nothing():
    text = crocket("export").stdout
    assert changes(text, "--dry-run --prune") == {} and changes(crocket("export --json").stdout) == {}, text
    assert apply(text).startswith("0 changed") and crocket("export").stdout == text
    assert "secret:" not in text and os.environ["SHOP_SECRET"] not in text
    return text


def shop_may_send(topic):
    return crocket(f"send {topic} -m x", check=False, env=os.environ | SHOP).returncode == 0


def a_service():
    assert "create topic orders (safe)" in apply(MANUAL, "--dry-run --exit-code", 3)
    assert "orders" not in crocket("export").stdout
    assert "4 changed" in apply(MANUAL)
    assert "0 to change" in apply(MANUAL, "--dry-run --exit-code")
    assert crocket("admin updateOrderConf -t orders -m get").stdout.count(":8") == 3
    until(lambda: shop_may_send("mails") and shop_may_send("orders"), 60, "the user sends")
    export_changes_nothing()

    edited = MANUAL.replace("[orders, mails]", "[orders]").replace("retries: 5", "rate: 9/s").replace("30d", "60d")
    assert changes(edited, "") == {
        "change topic orders": {"retention": ("30d", "60d")},
        "change group billing": {"rate": (None, "9/s"), "retries": ("5", None)},
        "change user shop": {"produce": ("mails", None)},
    }
    assert not shop_may_send("mails") and shop_may_send("orders")
    return edited


def changes_by_hand(text):
    crocket("pause group billing")
    assert changes(text) == {}, "a pause outlasts a deployment"
    crocket("resume group billing")
    crocket(f"admin updateTopic -b {master_of('broker-b')} -t mails -r 2")
    crocket(f"admin updateSubGroup -b {master_of('broker-c')} -g billing --attributes +priority.factor=5")
    crocket(f"admin createAcl {CLUSTER} -s User:shop -r Cluster:* -a Update,Get -d Allow")
    crocket("admin updateOrderConf -t orders -m delete")
    export_changes_nothing()
    text = text.replace("mails: {}", "mails: {queues: 8}")
    assert set(changes(text, "")) == {"change topic mails", "change topic orders", "change group billing", "change user shop"}
    assert changes(text) == {}
    crocket("admin updateOrderConf -t orders -m put -v broker-a:8;broker-b:8;broker-c:4")  # as after a change that has failed halfway
    assert "other pinned queues" in apply(text, "--accept-risks")
    assert crocket("admin updateOrderConf -t orders -m get").stdout.count(":8") == 3


def a_team_applies_its_own_file():
    """Its user may not read the brokers' status, which has their versions."""
    crocket(f"admin createUser {CLUSTER} -u team -p team-secret")
    crocket(f"admin createAcl {CLUSTER} -s User:team -r Group:* -a List -d Allow")
    crocket(f"admin updateAcl {CLUSTER} -s User:team -r Group:team-* -a Create,Update,Get,List -d Allow")
    Path("team.yml").write_text("groups:\n  team-mail:\n    retries: 7\n")
    done = crocket("apply -f team.yml", env=os.environ | dict(ROCKETMQ_ACCESS_KEY="team", ROCKETMQ_SECRET_KEY="team-secret"))
    assert "runs Crocket" not in done.stdout + done.stderr, done
    crocket("apply -f team.yml --dry-run --exit-code")
    crocket("delete group team-mail --yes")
    crocket("delete user team --yes")


def what_only_mqadmin_sets():
    crocket(f"admin updateTopic {CLUSTER} -t 123 -o true -a +expire.after=7200,+message.type=UNSPECIFIED")
    crocket(f"admin updateTopic -b {master_of('broker-a')} -t null -a +queue.type=BatchCQ,+reserve.time=0,+cleanup.policy=DELETE -p 4")
    crocket(f'admin updateSubGroup {CLUSTER} -g odd -r -1 -p {{"type":"EXPONENTIAL"}} --attributes +consume.rate=5')
    crocket(f"admin updateSubGroup {CLUSTER} -g unbound -r 3")
    crocket(f"admin updateSubGroup -b {master_of('broker-a')} -g on-one")
    crocket("create group blue --lane-of billing --lane-match env=keep --lane-idle 2m")
    crocket("create user other --topic a* --from ::1")
    crocket(f"admin createAcl {CLUSTER} -s User:other -r Topic:b,Group:c,* -a Get,Pub -d Deny -i 10.0.0.0/8")
    crocket("set user other --group g")
    crocket("pause user other")
    export_changes_nothing()


def answer(text, word):
    """Returns the exit code of apply on a terminal."""
    Path("shop.yml").write_text(text)
    return in_terminal("apply -f shop.yml --prune", b"Type yes", word)


def pruning(text):
    assert not any(name.startswith("delete") for name in changes(text))
    assert set(changes("groups: {billing: {rate: 9/s, retry-delays: keep}}", "--dry-run --prune")) == {f"delete group {name}" for name in ("blue", "odd", "on-one", "unbound")}
    assert "--accept-risks" in apply(text, "--prune", 1)
    with subprocess.Popen([CROCKET, *"consume mails -g unbound --timeout 120s".split()], stdout=subprocess.DEVNULL) as member:
        until(lambda: any(row["group"] == "unbound" and row["clientCount"] for row in printed("groups")["groups"]), 60, "the member has joined")
        assert "running consumers" in apply(text, "--prune --accept-risks", 1)
        member.terminate()
    until(lambda: crocket("apply -f shop.yml --prune --dry-run", check=False).returncode == 0, 60, "the member has left")
    assert answer(text, lambda: b"no") == 1
    assert answer(text, lambda: crocket("create topic meanwhile") and b"yes") == 1
    assert "odd" in crocket("export").stdout
    assert answer(text, lambda: b"yes") == 0
    assert {kind: set(names) for kind, names in printed("export").items()} == dict(topics={"orders", "mails"}, groups={"billing"}, users={"admin", "inner", "shop"})


def mistakes():
    """Each follows a valid change, which must not be made."""
    for text, cause in {
        "  a: {queus: 3}": "did you mean queues",
        "  a: {partitions: 3}": "did you mean queues",
        "  a: {queues: n/a}": 'queues cannot be "n/a"',
        "  a: {queues: }": "needs a value",
        "  a: {queues: 1, queues: 2}": "already",
        "  a: {retention: 30}": "write 90s",
        "  a: {retention: 90s, compact: true}": "cannot have both",
        "  a: {attributes: {queue.type: Fast}}": "must be one of",
        "  a: {attributes: {colour: red}}": "no attribute colour",
        "  a: {type: lite}": "enableLmq",
        "  a: queues:3": "space after its colon",
        "  a.b: {}": 'invalid name "a.b"',
        f"  {'a' * 128}: {{}}": "at most 127",
        "  first: {}": "line 2, too",
        "  mails: {compact: true}": "unchangeable",
        "\ta: {}": "tab",
        "  a: &a {<<: *a}": "too many merges",
        "topic: {}": "no section",
        "groups: [{name: g}]": "without a dash",
        "groups: {g: {lane-percent: 5}}": "need lane.of",
        "groups: {g: {handover-limit: 5s}}": "needs handover=calm",
        "users: {u: {topic: a}}": "needs secret-env",
        "users: {u: {secret: hidden}}": "does not belong",
        "users: {u: {secret-env: NOT_SET}}": "NOT_SET",
        "users: {u: {secret-file: none}}": "cannot read none",
        "users: {u: {topic: *}}": "needs quotes",
        "users: {u: {topic: a, from: 10.9.9}}": "10.9.9",
        "users: {u: {permissions: {Topic:a: Allow Write}}}": "Allow or Deny",
        "users: {u: {topic: a, permissions: {Topic:a: Deny Pub}}}": "two permissions",
    }.items():
        said = apply(f"topics:\n  first: {{}}\n{text}\n", "--accept-risks", 1)
        assert "shop.yml, line 3: " in said and cause in said and "hidden" not in said, said
    assert "no section" in apply("# nothing\n", "--prune", 1)
    assert "first" not in crocket("export").stdout


def as_people_save_it(text):
    anchors = "x-kept: &kept\n  retention: 60d\n" + text.replace("retention: 60d", "<<: *kept").replace("\ngroups", "\n---\ngroups")
    windows = text.replace("\n", "  \r\n")
    for saved in anchors, windows.encode("utf-8-sig"), text.replace("\n", "\r").rstrip():
        assert changes(saved) == {}, saved
    for saved, cause in (
        (windows.encode("utf-16"), "shop.yml is UTF-16"),
        (("# für\n" + text).encode("cp1252"), "shop.yml is binary or in a code page"),
        (text.replace("  ", "\u00a0 "), "non-breaking space"),
    ):
        assert cause in apply(saved, "--dry-run", 1)


def many():
    """A change of the file is not sent topic by topic, each with its wait for the replicas."""
    text = "topics:\n" + "".join(f"  many-{i}: {{queues: 1, retention: 9d}}\n" for i in range(1000)) + "groups:\n" + "".join(f"  many-{i}: {{retries: 3}}\n" for i in range(200))
    for result in "1200 changed", "0 changed":
        began = time.monotonic()
        assert result in apply(text)
        print(f"{result} in {time.monotonic() - began:.1f} s")


def machine_dies(text):
    late = "groups: {late: {start: {mails: start}}}"
    assert changes(late, "") == {"create group late": {"start in mails": (None, "start")}}
    servers[1].crash()
    assert set(changes(text.replace("9/s", "7/s"), "")) == {"change group billing"}
    assert changes(text.replace("9/s", "7/s")) == {} and changes(late) == {}


os.environ.update(ROCKETMQ_ACCESS_KEY="admin", ROCKETMQ_SECRET_KEY="a-long-secret", SHOP_SECRET="its secret")
start_cluster(
    slowMasterStepsAside="false",
    authenticationEnabled="true",
    authorizationEnabled="true",
    initAuthenticationUser='{"username":"admin","password":"a-long-secret"}',
    innerClientAuthenticationCredentials='{"accessKey":"inner","secretKey":"another-secret"}',
)
service = a_service()
changes_by_hand(service)
a_team_applies_its_own_file()
what_only_mqadmin_sets()
pruning(service)
mistakes()
as_people_save_it(service)
many()
machine_dies(service)
