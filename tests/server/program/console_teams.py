"""The console shows a team's user, and an application's, their own topics and groups with messages, lag and dead letters, and nothing of others."""

import json
import os
import re
import time
from pathlib import Path

from harness.brokers import SMALL
from harness.machines import run
from harness.servers import crocket, lines, printed, servers
from harness.users import USERS, environment, secret_of

TEAM = re.findall(r"```yaml\n(.*?)```", (Path(__file__).resolve().parents[3] / "docs/apply.md").read_text(), re.S)[1]
SETTINGS = """
topics: {shop-orders: {}, shop-mails: {}, bank-loans: {}, "%DLQ%shop-billing": {}, "%DLQ%bank-audit": {}}
groups:
  shop-paused: {start: {shop-mails: start}, paused: true}
  shop-billing: {start: {shop-orders: start}}
  bank-audit: {start: {shop-orders: start, bank-loans: start}}
users:
  app: {secret-env: APP, topic: shop-orders, group: shop-billing}
  watcher: {secret-env: WATCHER, permissions: {"Topic:shop-*": Allow Get, "Group:shop-*": Allow Get}}
  nobody: {secret-env: NOBODY}
"""


def get(user, call, *more):
    done = run("curl", "-sS", "--noproxy", "*", "-b", user, *more, f"127.0.0.1:8080/api/{call}")
    assert "with code" not in done.stdout, done.stdout
    return json.loads(done.stdout)


def post(user, call, **body):
    return get(user, call, "-c", user, "-H", "Content-Type: application/json", "-d", json.dumps(body))


def listed(user, call, *members):
    page = get(user, call)
    assert page["total"] == len(page["items"]) and "bank" not in json.dumps(page) and "error" not in json.dumps(page), page
    return [tuple(item.get(member) for member in ("name", *members)) for item in page["items"]]


def bodies(user, topic):
    page = get(user, f"messages?topic={topic.replace('%', '%25')}")
    assert bool(page["errors"]) == page.get("forbidden", False), page
    return None if page["errors"] else sorted(message["text"] for message in page["items"])


os.environ.update(environment("admin"), SHOP_CI_SECRET=secret_of("shop-ci"), **{user.upper(): secret_of(user) for user in ("app", "watcher", "nobody")})
servers.start("server", "server --data data", **SMALL, **USERS)
for text in TEAM, SETTINGS:
    Path("file.yml").write_text(text)
    crocket("apply -f file.yml")
for topic, count in {"shop-orders": 3, "shop-mails": 2, "bank-loans": 5, "%DLQ%shop-billing": 1, "%DLQ%bank-audit": 1}.items():
    crocket(f"send {topic} -q", input=lines(1, count))
for user in "admin", "shop-ci", "app", "watcher", "nobody":
    post(user, "login", name=user, secret=secret_of(user))
    assert get(user, "rights") == {"cluster": user == "admin"}
assert get("admin", "topics")["total"] == get("admin", "groups")["total"] == 3
before = [printed(f"group {name}") for name in ("shop-paused", "shop-billing")]

assert listed("shop-ci", "topics", "messages") == listed("watcher", "topics", "messages") == [("shop-mails", 2), ("shop-orders", 3)]
assert listed("shop-ci", "groups?sort=-lag", "lag", "dead") == [("shop-billing", 3, 1), ("shop-paused", 2, 0)]
assert listed("app", "topics") == [("shop-orders",)]
assert listed("app", "groups", "lag", "deadUnknown") == [("shop-billing", 3, True)]
assert listed("nobody", "topics") == listed("nobody", "groups") == []
assert [group["name"] for group in get("app", "flow?topic=shop-orders")["groups"]] == ["shop-billing"]

assert bodies("shop-ci", "shop-orders") == bodies("app", "shop-orders") == ["1", "2", "3"]
assert bodies("shop-ci", "%DLQ%shop-billing") == ["1"]
for user, topic in ("shop-ci", "bank-loans"), ("shop-ci", "%DLQ%bank-audit"), ("app", "%DLQ%shop-billing"), ("watcher", "shop-orders"):
    assert bodies(user, topic) is None
assert get("watcher", "tail?topic=shop-orders&at=" + ",".join("0" * 8))["forbidden"]
time.sleep(2)  # for the rates
assert [group["out"] for group in get("admin", "groups")["items"]] == [0, 0, 0]
assert [printed(f"group {name}") for name in ("shop-paused", "shop-billing")] == before, "reading has changed a group"

assert re.fullmatch("user app has no permission for .* Ask an administrator.*", post("app", "topic/create", name="new")["error"])

# Who may read dead letters may count them. To give up messages takes Delete.
assert get("shop-ci", "dead-letters?group=shop-billing")["count"] == 1
assert json.loads(crocket("dead shop-billing --json", env=os.environ | environment("shop-ci")).stdout)["count"] == 1
for user, group in ("shop-ci", "bank-audit"), ("app", "shop-billing"):
    assert "no permission" in get(user, f"dead-letters?group={group}")["error"]
crocket("set user app --consume %DLQ%shop-billing")
ranges = post("app", "dead-letters/drop", group="shop-billing", preview=True)["ranges"]
assert "no permission" in post("app", "dead-letters/drop", group="shop-billing", ranges=ranges)["error"]
assert post("shop-ci", "dead-letters/drop", group="shop-billing", ranges=ranges)["count"] == 1
crocket("send shop-orders -m later --delay 1h")
waiting = get("app", "delayed?topic=shop-orders")["messages"]
assert "no permission" in get("app", "delayed?topic=bank-loans")["error"]
assert "no permission" in post("app", "delayed/cancel", topic="shop-orders", messages=waiting)["error"]
assert [message["state"] for message in post("shop-ci", "delayed/cancel", topic="shop-orders", messages=waiting)["messages"]] == ["cancelled"]

# Reading borrows a group, and must not bring a deleted one back.
for group in "shop-billing", "shop-paused":
    crocket(f"delete group {group}")
for user in "app", "shop-ci":
    assert bodies(user, "shop-orders") is None
    get(user, "flow?topic=shop-orders")
    get(user, "dead-letters?group=shop-billing")
    assert listed(user, "groups") == []
assert [group["name"] for group in get("admin", "groups")["items"]] == ["bank-audit"]
