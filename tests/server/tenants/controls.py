"""Retention, purge, rate, hand-over and lanes, for two tenants in the namespaces north and south. Neither can use them on the other's
topic or group, by any way in; each can on its own."""

import json
import re

from harness.machines import until
from harness.protocols import frames, now_ms
from harness.protocols.remoting import HEARTBEAT, POP, PULL, SEND
from harness.users import secret_of

from . import tables
from .clients import Console, Grpc, Remoting
from .deployment import CONSOLE, PORTS
from .judge import GROUP_CONFIG, TOPIC_CONFIG
from .sweep import nested
from .tenant import CREATE_ACL, CREATE_GROUP, CREATE_TOPIC, CREATE_USER, GROUPS, TOPICS, encoded, heartbeat

CODES = {row.name: int(row.code) for row in tables.rows() if row.code.isdigit()}
MASTER, PATIENCE_S = PORTS["master"][0], 40
QUEUES = {"readQueueNums": 1, "writeQueueNums": 1, "perm": 6}
TOPIC_SETTINGS = ({"expire.after": "1"}, {"reserve.time": "1"})
GROUP_SETTINGS = ({"consume.rate": "1/h"}, {"consume.window": "1"}, {"handover.limit": "1"})
VIEWS = ("COUNT_PURGE", "GET_HANDOVER", "GET_LANES")
POLICY = {"type": "CUSTOMIZED", "customizedRetryPolicy": {"next": [3600000]}}


def signed(attributes):
    return {f"+{name}": value for name, value in attributes.items()}


def topic_changes(topic, attributes):
    """Yields each request that sets attributes of a topic."""
    yield CREATE_TOPIC, {"topic": topic, **QUEUES, "attributes": ",".join(f"+{name}={value}" for name, value in attributes.items())}, b""
    for form in (signed(attributes), attributes):
        yield CODES["UPDATE_AND_CREATE_TOPIC_LIST"], {}, encoded({"topicConfigList": [{"topicName": topic, **QUEUES, "attributes": form}]})


def group_changes(group, attributes, **more):
    """Yields each request that sets attributes of a group."""
    for form in (signed(attributes), attributes):
        config = {"groupName": group, "attributes": form, **more}
        yield CREATE_GROUP, {}, encoded(config)
        yield CODES["UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST"], {}, encoded({"groupConfigList": [config]})


def add_user(admin, name, namespace, actions):
    admin.ask(CREATE_USER, {"username": name}, encoded({"username": name, "password": secret_of(name)}))
    entries = [{"resource": f"{kind}:{namespace}%*", "actions": actions, "decision": "Allow"} for kind in ("Topic", "Group")]
    subject = {"subject": f"User:{name}"}
    admin.ask(CREATE_ACL, subject, encoded(subject | {"policies": [{"entries": entries}]}))


class Region:
    """A tenant with a namespace: a topic with messages, and a group with two members and a lane."""

    def __init__(self, name, admin):
        self.name = name
        self.topic, self.group, self.lane = (f"{name}%{word}" for word in ("orders", "billing", "billing_blue"))
        add_user(admin, name, name, ["All"])
        self.connection, self.console = Remoting(MASTER, name), Console(CONSOLE, name)
        self.new_topic(self.topic)
        self.connection.ask(*next(group_changes(self.group, {"handover": "calm"})))
        self.connection.ask(*next(group_changes(self.lane, self.rule())))
        self.members = {f"{name}-{i}": self.join(f"{name}-{i}", self.group, self.topic) for i in (1, 2)}
        self.client = f"{name}-1"

    def rule(self, base=None):
        return {"lane.of": base or self.group, "lane.property": "env", "lane.value": "blue"}

    def new_topic(self, topic, count=3):
        self.connection.ask(CREATE_TOPIC, {"topic": topic, **QUEUES})
        for _ in range(count):
            self.send(topic, b"plain")
        return topic

    def join(self, client, group, topic):
        member = Remoting(MASTER, self.name)
        body = json.loads(heartbeat(client, (), group, topic))
        subscriptions = body["consumerDataSet"][0]["subscriptionDataSet"]
        subscriptions.append(subscriptions[0] | {"topic": f"%RETRY%{group}"})  # as a push consumer: a base group needs that
        member.ask(HEARTBEAT, {}, encoded(body))
        return member

    def send(self, topic, body, **properties):
        fields = {"a": "producers", "b": topic, "c": "TBW102", "d": 1, "e": 0, "f": 0, "g": now_ms(), "h": 0}
        self.connection.ask(SEND, fields | {"i": frames.properties_text(properties)}, body)

    def pull(self, topic, group, offset=0):
        """Returns the bodies of the messages."""
        fields = {"consumerGroup": group, "topic": topic, "queueId": 0, "queueOffset": offset, "maxMsgNums": 32}
        return re.findall(rb"plain|canary", self.connection.call(PULL, fields | {"sysFlag": 4, "subscription": "*"})[1])

    def retired(self):
        members = json.loads(self.connection.ask(CODES["GET_HANDOVER"], {"consumerGroup": self.group})[2])["members"]
        return [member["clientId"] for member in members if member["retired"]]

    def state(self):
        asked = [(TOPIC_CONFIG, {"topic": self.topic}, b""), *((GROUP_CONFIG, {"group": group}, b"") for group in (self.group, self.lane))]
        lanes = self.connection.ask(CODES["GET_LANES"], {"consumerGroup": self.group})[2]
        configs = [body for _, body in self.connection.call_all(asked)]
        return configs, self.retired(), set(re.findall(rb'"lane":"([^"]*)"', lanes)), self.pull(self.topic, f"{self.name}%reader")

    def changes(self, path, values):
        """Returns whether the console has made a change."""
        status, text = self.console.call(path, True, values)
        return status == 200 and b'"error"' not in text, text


def foreign_requests(own, other):
    for attributes in TOPIC_SETTINGS:
        for topic in (other.topic, f"%RETRY%{other.group}", f"%DLQ%{other.group}"):
            yield from topic_changes(topic, attributes)
    for attributes in GROUP_SETTINGS:
        yield from group_changes(other.group, attributes)
    yield from group_changes(other.group, {}, groupRetryPolicy=POLICY, retryPolicyForPulls=True)
    yield from group_changes(f"{own.name}%new_lane", other.rule())
    yield from group_changes(f"{own.name}%reader", other.rule())  # a group that exists
    yield from group_changes(other.lane, {"lane.percent": "100"})
    yield from group_changes(f"{other.name}%new_lane", own.rule())
    for name in ("PURGE_TOPIC", "COUNT_PURGE"):
        for topic in (other.topic, f"%RETRY%{other.group}", f"%DLQ%{other.group}"):
            yield CODES[name], {"topic": topic}, b""
    yield CODES["RETIRE_CONSUMER"], {"consumerGroup": other.group, "clientId": other.client}, b""
    for name in VIEWS:
        yield CODES[name], {"consumerGroup": other.group, "topic": other.topic}, b""


def foreign_calls(own, other):
    for attributes in TOPIC_SETTINGS:
        yield "/api/topic/change", {"name": other.topic, "attributes": attributes}
    for attributes in GROUP_SETTINGS:
        yield "/api/group/change", {"name": other.group, "attributes": attributes}
    yield "/api/group/change", {"name": other.group, "retryPolicy": POLICY}
    yield "/api/group/change", {"name": f"{own.name}%new_lane", "attributes": other.rule()}
    yield "/api/group/change", {"name": other.lane, "attributes": {"lane.percent": "100"}}
    yield "/api/topic/purge", {"name": other.topic}
    yield "/api/topic/purge", {"name": other.topic, "preview": True}
    yield "/api/group/retire", {"group": other.group, "client": other.client}
    yield "/api/trash/restore", {"topic": other.topic, "as": f"{own.name}%copy"}


def nothing_of_the_other(own, other, judge):
    before = other.state()
    for place, (remoting, _, admin_service) in PORTS.items():
        connection = Remoting(remoting, own.name)
        for request in foreign_requests(own, other):
            head, _ = connection.call(*request)
            if head["code"] == 0 or (place == "master" and "has no permission" not in head["remark"]):
                judge.fail(f"{request} at the {place}", f"gets {head}")
        # The client id of the other's member, in a group of its own.
        connection.call(CODES["RETIRE_CONSUMER"], {"consumerGroup": own.group, "clientId": other.client})
        if other.name.encode() in connection.call(CODES["GET_LANES"], {})[1]:
            judge.fail(f"GET_LANES at the {place}", "shows a lane of the other tenant")
        connection.close()
        channel = Grpc(admin_service, own.name, "admin")
        names = dict.fromkeys(TOPICS, other.topic) | dict.fromkeys(GROUPS, other.lane) | {"client_id": other.client}
        for (service, call), fields in tables.calls().items():
            if service == "admin":
                channel.call(call, nested({field.key: names[field.member] for field in fields if field.member in names}, {}))
        channel.socket.close()
    for path, values in foreign_calls(own, other):
        changed, text = own.changes(path, values)
        if changed or b"has no permission" not in text:
            judge.fail(f"{path} with {values}", f"gets {text}")
    if own.console.call("/api/group/settings", False, {"name": other.group})[0] != 403:
        judge.fail("/api/group/settings", "shows a group of the other tenant")
    for path, values in (("/api/trash", {}), ("/api/discards", {"topic": other.topic})):
        if own.console.call(path, False, values)[0] != 403:
            judge.fail(f"{path} with {values}", "is not refused")
    if own.console.call("/api/discards", False, {"topic": own.topic})[0] != 200:
        judge.fail("/api/discards", "does not show a tenant's own topic")
    if (now := other.state()) != before:
        judge.fail("retention, rate, hand-over and lanes", f"the other tenant's state changes from {before} to {now}")


def nothing_by_an_application(admin, own, judge):
    """The permission to send, consume and look allows no change."""
    add_user(admin, "application", own.name, ["Pub", "Sub", "Get"])
    before, connection = own.state(), Remoting(MASTER, "application")
    for request in foreign_requests(own, own):
        head, _ = connection.call(*request)
        if request[0] not in map(CODES.get, VIEWS) and "has no permission" not in head.get("remark", ""):
            judge.fail(f"{request} of an application", f"gets {head}")
    connection.close()
    if (now := own.state()) != before:
        judge.fail("an application", f"changes the state from {before} to {now}")


def no_hiding_without_delete(admin, own, judge):
    """Who may change a topic but not purge it cannot hide its messages by a retention either."""
    add_user(admin, "maintainer", own.name, ["Create", "Update", "Get"])
    topic, connection = own.new_topic(f"{own.name}%maintained"), Remoting(MASTER, "maintainer")

    def expect(attributes, allowed, name=topic):
        for request in topic_changes(name, attributes):
            head, _ = connection.call(*request)
            if not (head["code"] == 0 if allowed else "has no permission" in head.get("remark", "")):
                judge.fail(f"{request} without Delete", f"gets {head}")

    expect({"expire.after": "600"}, False)
    expect({"reserve.time": "1", "reserve.applied": "1"}, False)
    for hours, applied in (("1000", True), ("500", True), ("1", False)):
        connection.ask(*next(topic_changes(topic, {"reserve.time": hours})))
        attributes = json.loads(connection.ask(TOPIC_CONFIG, {"topic": topic})[2])["attributes"]
        if attributes["reserve.time"] != hours or (attributes.get("reserve.applied") == hours) != applied:
            judge.fail(f"reserve.time={hours} without Delete", f"gives {attributes}")
    own.connection.ask(*next(topic_changes(topic, {"expire.after": "600"})))
    for seconds, allowed in (("600", True), ("900", True), ("899", False)):
        expect({"expire.after": seconds}, allowed)
    expect({"expire.after": "600"}, True, f"{own.name}%copy")  # as the mirror creates it
    connection.close()


def all_of_its_own(own, by_console, judge):
    """Returns what has to be true soon."""

    def act(request, path, values):
        done, text = own.changes(path, values) if by_console else ((answer := own.connection.call(*request))[0]["code"] == 0, answer)
        if not done:
            judge.fail(f"{own.name}'s own {values}", f"is refused: {text}")

    def expect(what, got, wanted):
        if got != wanted:
            judge.fail(f"{what} in the namespace {own.name}", f"gives {got}, not {wanted}")

    def change_group(group, attributes):
        act(list(group_changes(group, attributes))[-1], "/api/group/change", {"name": group, "attributes": attributes})

    brief, purged, split = (own.new_topic(f"{own.name}%{word}", count) for word, count in (("brief", 3), ("purged", 3), ("split", 0)))
    reader, slow, base, lane = (f"{own.name}%{word}" for word in ("reader", "slow", "base", "base_blue"))
    act(list(topic_changes(brief, TOPIC_SETTINGS[0]))[-1], "/api/topic/change", {"name": brief, "attributes": TOPIC_SETTINGS[0]})
    act((CODES["PURGE_TOPIC"], {"topic": purged}), "/api/topic/purge", {"name": purged})
    expect("a purge", own.pull(purged, reader), [])
    change_group(slow, GROUP_SETTINGS[0])
    fields = {"consumerGroup": slow, "topic": own.topic, "queueId": -1, "maxMsgNums": 32, "invisibleTime": 60000, "pollTime": 0, "initMode": 0}
    until(lambda: b"plain" in own.connection.call(POP, fields)[1], PATIENCE_S, "a limited group gets a message")
    expect("a rate", own.connection.call(POP, fields)[1].count(b"plain") + len(own.pull(own.topic, slow)), 0)
    act((CODES["RETIRE_CONSUMER"], {"consumerGroup": own.group, "clientId": own.client}), "/api/group/retire", {"group": own.group, "client": own.client})
    expect("a retirement", own.retired(), [own.client])
    own.members |= {"base": own.join("base", base, split)}
    change_group(lane, own.rule(base))
    own.members |= {"blue": own.join("blue", lane, split)}
    own.pull(split, base)
    until(lambda: own.pull(split, lane) or b'"open"' in own.console.call("/api/group/settings", False, {"name": base})[1], PATIENCE_S, "the lane opens")
    own.send(split, b"plain")
    own.send(split, b"canary", env="blue")
    expect("a lane", [own.pull(split, group) for group in (base, lane)], [[b"plain"], [b"canary"]])
    return lambda: not own.pull(brief, reader)


def only_its_own_discards(admin, own, other, judge):
    """Both have a group in one topic, which is purged."""
    topic = own.new_topic(f"{own.name}%shared")
    for region in (own, other):
        admin.ask(*next(group_changes(f"{region.name}%reader", {})))
        admin.ask(CODES["UPDATE_CONSUMER_OFFSET"], {"consumerGroup": f"{region.name}%reader", "topic": topic, "queueId": 0, "commitOffset": 1})
    admin.ask(CODES["PURGE_TOPIC"], {"topic": topic})
    for connection, names in ((admin, {own.name, other.name}), (own.connection, {own.name})):
        records = json.loads(connection.ask(CODES["GET_TOPIC_DISCARDS"], {"topic": topic})[2])["records"]
        if {(r["group"], r["from"], r["to"]) for r in records} != {(f"{name}%reader", 1, 3) for name in names}:
            judge.fail(f"GET_TOPIC_DISCARDS for {names}", f"gives {records}")


def begin(admin, judge):
    """Returns the function that checks what takes some seconds."""
    north, south = (Region(name, admin) for name in ("north", "south"))
    nothing_of_the_other(north, south, judge)
    nothing_by_an_application(admin, south, judge)
    no_hiding_without_delete(admin, south, judge)
    only_its_own_discards(admin, north, south, judge)
    expired = [all_of_its_own(north, False, judge), all_of_its_own(south, True, judge)]
    for region in (north, south):
        for member in region.members.values():
            member.close()
    return lambda: until(lambda: all(check() for check in expired), PATIENCE_S, "messages expire in both namespaces")
