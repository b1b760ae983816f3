"""Two teams with the manual's limited users keep their topics and groups in two folders. The server does not trust their machine."""

import json
import os
import re
from pathlib import Path

from harness.machines import Host, make_bridge
from harness.servers import CROCKET, crocket, exits, in_terminal, lines, output, printed, servers, will_say
from harness.users import USERS, environment, secret_of

CI_USER = re.findall(r"```yaml\n(.*?)```", (Path(__file__).resolve().parents[3] / "docs/apply.md").read_text(), re.S)[1]
ADMIN = "-c DefaultCluster"
PRUNE = "--prune --accept-risks"


def write(path, text):
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_text(text)


def as_user(user, command, code=0, says=""):
    return exits(code, says, command, env=environment(user, os.environ["NAMESRV_ADDR"]), start_new_session=True)


def apply(text, options="", user="admin", code=0, says=""):
    write("one.yml", text)
    return as_user(user, f"apply -f one.yml {options}", code, says)


def names(kind):
    return set(printed("export")[kind])


def pins(topic):
    return output(f"admin updateOrderConf -t {topic} -m get")


def start_server(program=CROCKET):
    servers.start("server", f"server --listen {host.address} --data data", program=program, inside=host.inside, mappedFileSizeCommitLog=1 << 20, **USERS)


def each_applies_its_folder():
    for team in "shop", "bank":
        os.environ["SHOP_CI_SECRET"] = secret_of(f"{team}-ci")
        apply(CI_USER.replace("shop-", f"{team}-"))
        write(f"{team}/topics.yml", f"topics: {{{team}-orders: {{ordered: true, queues: 2}}}}\ngroups: {{}}")
        write(f"{team}/old/all.YAML", f"topics: {{{team}-old: {{ordered: true}}}}\ngroups: {{{team}-reader: {{start: {{{team}-old: end}}}}}}")
        write(f"{team}/README.md", "- no settings")
        write(f"{team}/.git/x.yml", "- no settings")
        as_user(f"{team}-ci", f"apply -f {team} --prefix {team}- --prune", says="^3 changed")
        as_user(f"{team}-ci", f"apply -f {team}/ --prefix {team}- --prune --dry-run --exit-code")
        assert ":2" in pins(f"{team}-orders")
    exported = json.loads(as_user("shop-ci", "export topics groups --prefix shop- --json"))
    assert {*exported["topics"], *exported["groups"]} == {"shop-orders", "shop-old", "shop-reader"}


def neither_touches_the_other():
    before = crocket("export").stdout
    refused = "nothing was changed.*no permission"
    as_user("shop-ci", f"apply -f shop {PRUNE}", 1, "nothing was changed")
    apply("topics: {shop-new: {}}", PRUNE, "shop-ci", 1, refused)
    apply("{topics: {shop-new: {}}, groups: {bank-reader: {window: 1}}}", "", "shop-ci", 1, refused)
    apply("topics: {bank-new: {}}", "--dry-run --exit-code", "shop-ci", 3, "would be refused")
    apply("topics: {bank-new: {}, shop-old: {ordered: true}}", "--prefix shop-", says="bank-new is left alone")
    as_user("admin", f"apply -f bank --prefix shop- {PRUNE}", 1, "no name in bank")
    as_user("admin", f"apply -f shop --prefix= {PRUNE}", 2, "--prefix")
    for change in (
        "updateOrderConf -t bank-orders -m put -v x:1",
        "updateOrderConf -t bank-orders -m delete",
        "updateKvConfig -s OTHER -k shop-orders -v x",
        "updateNamesrvConfig -k orderMessageEnable -v true",
    ):
        as_user("shop-ci", f"admin {change}", 1, "can be changed from")
    assert crocket("export").stdout == before and ":2" in pins("bank-orders")


def other_files_delete_nothing():
    def planned(text, says=""):
        write("shop/more.yml", text)
        return re.findall(r"delete (\w+ \S+)", as_user("admin", "apply -f shop --prefix shop- --prune --dry-run", says=says))

    assert planned("users: {bank-ci: {}}") == planned("{topics: {bank-orders: {}}, users: {}}") == []
    assert planned("{topics: {shop-new: {}}, users: {bank-ci: {}}}") == []
    assert planned("users: {}") == planned("{topics: {shop-new: {}}, users: {}}") == ["user shop-ci"]
    write("shop/bank.yml", "topics: {bank-orders: {}}")
    assert planned("users: {}") == planned("users:\n  # bank-ci: {}") == []
    Path("shop/bank.yml").unlink()
    crocket("create topic shop-exported")
    for text in "", "# a comment\n":
        assert planned(text, "deletes nothing, because shop/more.yml is empty") == []
    write("shop/new.yml", "topics: {shop-new: {}}")
    as_user("admin", f"apply -f shop --prefix shop- {PRUNE}", says="^1 changed")
    assert {"shop-exported", "shop-new"} < names("topics")
    Path("shop/more.yml").unlink()
    Path("shop/new.yml").unlink()
    as_user("admin", f"apply -f shop --prefix shop- {PRUNE}", says="^2 changed")


def pruning():
    crocket("send shop-old -q", input=lines(1, 3))
    Path("shop/old/all.YAML").unlink()
    said = as_user("shop-ci", "apply -f shop --prefix shop- --prune", 1, "--accept-risks")
    assert "unread messages: shop-reader 3" in said and "unread messages: 3; dead letters: 0" in said and "Stop its producers" in said, said
    as_user("shop-ci", f"apply -f shop --prefix shop- {PRUNE}", says="^2 changed")
    assert names("topics") == {"shop-orders", "bank-orders", "bank-old"} and names("groups") == {"bank-reader"}
    assert ":8" not in pins("shop-old")


def starts():
    def lags():
        return [printed(f"group {name}")["lag"] for name in ("first", "last", "timed")]

    crocket("send shop-orders -q", input=lines(1, 4))
    text = "groups: {first: {start: {shop-orders: start}}, last: {start: {shop-orders: end}}, timed: {start: {shop-orders: 2h}}}"
    apply(text, says="start in shop-orders: end")
    servers["server"].crash()
    start_server()
    will_say("shop-orders", "topics")
    crocket("send shop-orders -m 5")
    assert lags() == [5, 1, 5]
    apply(text.replace(": start}", ": end}"), says="^0 changed")
    assert lags() == [5, 1, 5]
    apply("groups: {first: {start: {shop-old: start}}}", says="warning: .*does not exist")
    for start, cause in {"{none: end}": "does not exist", "{shop-orders: 2999-01-01}": "past time", "end": "TOPIC: TIME"}.items():
        apply(f"groups: {{g: {{start: {start}}}}}", code=1, says=f"line 1: .*{cause}")


def warnings_and_exports():
    apply("groups: {first: {retries: 2}}", says="! after the last retry")
    assert "retry" not in apply("groups: {first: {retries: 2}}")
    crocket(f"admin updateSubGroup {ADMIN} -g unbound -r 5 -q 3 -p", '{"type":"EXPONENTIAL"}')
    done = crocket("export groups --prefix unbound")
    assert "group unbound is exported without" in done.stderr and "retryQueueNums=3, its value of retry-delays" in done.stderr, done
    apply(done.stdout.replace("retries: 5", "retries: 2"), says="may have no effect")
    apply('topics: {"%DLQ%shop-x": {retention: 90d}, "%DLQ%shop-y": {}}', user="shop-ci")
    done = crocket("export --prefix shop- --json")
    exported = json.loads(done.stdout)["topics"]
    assert set(exported) == {"shop-orders", "%DLQ%shop-x"} and exported["%DLQ%shop-x"]["retention"] == "90d" and not done.stderr, done


def keeping_permissions():
    for words, left in {
        "produce: keep, consume: keep, group: keep": dict(topic="both", produce="out", consume="in", group="g"),
        "produce: keep": dict(produce="both,out"),
        "topic: keep, produce: [keep]": dict(topic="both", produce="keep"),
        "produce: keep, consume: [out]": dict(topic="out", produce="both"),
    }.items():
        apply("users: {app: {secret-env: SHOP_CI_SECRET, topic: both, produce: out, consume: in, group: g}}")
        apply(f"users: {{app: {{{words}}}}}")
        assert printed("export users")["users"]["app"] == left, words
    apply("users: {app: {produce: out, from: 10.0.0.0/8}}")
    apply("users: {app: {produce: keep, consume: out}}", code=1, says="cannot keep the addresses")


def a_limited_user_keeps_users():
    os.environ.update(HR=secret_of("hr"), APP=secret_of("app"))
    own, app = "hr: {secret-env: HR, permissions: {'Cluster:*': 'Allow Get,Update'}}", "app: {secret-env: APP, topic: shop-orders}"
    apply(f"users: {{{own}, {app.replace('APP', 'HR')}}}")
    both = f"users: {{{own}, {app}}}"
    with_wrong_secret = apply(both, "--dry-run --exit-code", "hr", says="app is set without being compared")
    apply(both, user="hr")
    as_user("app", "send shop-orders -m x")
    assert apply(both, "--dry-run --exit-code", "hr") == with_wrong_secret

    apply("users: {root: {super: true, secret-env: APP}}")
    before = crocket("export users").stdout
    for entry in "hr: {super: true}", "root: {super: true, secret-env: APP}", "new: {super: true, secret-env: APP}":
        apply(f"users: {{app: {{}}, {entry}}}", user="hr", code=1, says="nothing was changed.*only a super user")
    apply("users: {root: {super: true}}", user="hr", says="^0 changed")
    assert crocket("export users").stdout == before

    assert "whole cluster" not in apply("users: {}", "--prune --prefix bank-", "hr")
    assert in_terminal("apply -f one.yml --prune", b"Type yes", lambda: b"no") == 1
    assert {"app", "hr", "shop-ci"} < names("users") and "bank-ci" not in names("users")
    apply("users: {}", "--prune", "hr", says="whole cluster.*--prefix")
    assert names("users") & {"app", "hr", "shop-ci"} == {"hr"}

    apply(f"users: {{{app}}}")
    apply("users: {hr: {}, new: {secret-env: APP}}", "--prune", "hr", says="can no longer change users")
    users = printed("export users")["users"]
    assert "new" in users and "app" not in users and users["hr"] == {}, users


def several_brokers_refuse_an_own_revocation():
    line = f"broker -n {host.address}:9876 --listen {host.address} --data second --broker-port 10921 --grpc-port 8091"
    servers.start("second", line, inside=host.inside, brokerName="second", mappedFileSizeCommitLog=1 << 20, **USERS)
    will_say("second", "admin clusterList")
    apply("users: {hr: {secret-env: HR, group: g, permissions: {'Cluster:*': 'Allow Get,Update'}}}")
    apply("users: {hr: {permissions: {'Cluster:*': 'Allow Get'}}}", user="hr", code=1, says="locked out halfway")
    apply("users: {hr: {permissions: {'Cluster:*': 'Allow Get,Update'}}}", user="hr", says="^1 changed")


make_bridge()
host = Host(1)
os.environ.update(environment("admin", f"{host.address}:9876"))
start_server()
each_applies_its_folder()
neither_touches_the_other()
other_files_delete_nothing()
pruning()
starts()
warnings_and_exports()
keeping_permissions()
a_limited_user_keeps_users()
several_brokers_refuse_an_own_revocation()
