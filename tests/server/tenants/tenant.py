"""What a tenant has, and the values with which a request names it."""

import json
import struct
import zlib

from harness.protocols import frames, now_ms
from harness.protocols.remoting import HALF, HEARTBEAT, LOCK, POP, PULL, SEND, SEND_BACK, SUBSCRIBE_LITE
from harness.users import secret_of

from .clients import Remoting

HOUR_MS = 3600000
CREATE_TOPIC, CREATE_GROUP, CREATE_USER, CREATE_ACL = 17, 200, 3001, 3006
# Part of all that only the bank knows, and of all messages of the shop. No request of the shop has the first.
MARKS = {"bank": "CONFIDENTIAL", "shop": "FROM-THE-SHOP"}
NEIGHBOUR = "shop_eu"  # a group of the bank, whose name begins like that of the shop's


def encoded(value):
    return json.dumps(value).encode()


def log_offset(sent):
    return int(sent["msgId"][-16:], 16)


def record(topic, body, properties, at=0, queue_offset=0, more=0):
    """Encodes a record of the log. more: its properties go on for so many bytes behind it."""
    text, host = frames.properties_text(properties).encode(), bytes([127, 0, 0, 1, 0, 0, 0, 1])
    rest = body + bytes([len(topic)]) + topic.encode() + struct.pack(">H", len(text) + more) + text
    head = (88 + len(rest) + more, 0xDAA320A7, zlib.crc32(body) & 0x7FFFFFFF, 0, 0, queue_offset, at, 0, now_ms(), host, now_ms(), host)
    return struct.pack(">iIiiiqqiq8sq8siqi", *head, 0, 0, len(body)) + rest


def heartbeat(client_id, producers=(), group=None, topic=None, expression="*"):
    subscription = {"topic": topic, "subString": expression, "subVersion": 1}
    consumer = {"groupName": group, "consumeType": "CONSUME_PASSIVELY", "messageModel": "CLUSTERING", "subscriptionDataSet": [subscription]}
    producer_set = [{"groupName": name} for name in producers]
    return encoded({"clientID": client_id, "producerDataSet": producer_set, "consumerDataSet": [consumer] if group else []})


def settings(group, topic):
    """The first command of a telemetry stream: of a simple consumer, or without a group of a producer."""
    return {2: {1: 3, 6: {1: {2: group}, 2: {1: {2: topic}, 2: {1: 1, 2: "*"}}}} if group else {1: 1, 5: {1: {2: topic}}}}


class Tenant:
    """A user who may do everything with the topics and groups that begin with its name."""

    def __init__(self, name, admin, port):
        self.name, self.mark = name, MARKS[name]
        self.topic, self.chats, self.standby, self.spare = (f"{name}-{word}" for word in ("orders", "chats", "standby", "spare"))
        self.payments = f"{name}-payments"
        self.group, self.agents, self.producers, self.client = name, f"{name}-agents", f"{name}-producers", f"{name}-client"
        self.light, self.lite = f"%LMQ%{name}-light", f"%LMQ%${name}-chats$s1"
        self.groups = [self.group, self.agents, self.spare] + [NEIGHBOUR] * (name == "bank")
        self.create(admin)
        self.connection = Remoting(port, name)
        self.fill()

    def create(self, admin):
        admin.ask(CREATE_USER, {"username": self.name}, encoded({"username": self.name, "password": secret_of(self.name)}))
        resources = [f"Topic:{prefix}{self.name}-*" for prefix in ("", "%LMQ%")] + [f"Topic:%DLQ%{self.name}", f"Group:{self.name}-*"]
        resources += [f"Group:{group}" for group in self.groups]
        entries = [{"resource": resource, "actions": ["All"], "decision": "Allow"} for resource in resources]
        subject = {"subject": f"User:{self.name}"}
        admin.ask(CREATE_ACL, subject, encoded(subject | {"policies": [{"entries": entries}]}))
        attributes = {self.topic: "", self.spare: "", self.chats: "+message.type=LITE", self.standby: "+mirror.role=standby"}
        attributes[self.payments] = "+message.type=TRANSACTION"
        for topic, text in attributes.items():
            admin.ask(CREATE_TOPIC, {"topic": topic, "readQueueNums": 1, "writeQueueNums": 1, "perm": 6, "attributes": text})
        for group in self.groups:
            bound = {"+lite.bind.topic": self.chats} if group == self.agents else {}
            admin.ask(CREATE_GROUP, {}, encoded({"groupName": group, "attributes": bound}))

    def send(self, topic, body=None, flags=0, retries=0, **properties):
        text = frames.properties_text({"KEYS": "key", "UNIQ_KEY": f"{self.name}{self.connection.number:028}"} | properties)
        fields = {"a": self.producers, "b": topic, "c": "TBW102", "d": 1, "e": 0, "f": flags, "g": now_ms(), "h": 0}
        return self.connection.ask(SEND, fields | {"i": text, "j": retries}, body or self.mark.encode())[1]

    def pull(self, topic, group=None):
        fields = {"consumerGroup": group or self.group, "topic": topic, "queueId": 0, "queueOffset": 0, "maxMsgNums": 32}
        return self.connection.call(PULL, fields | {"sysFlag": 4, "subscription": "*"})[1]

    def pop(self, topic, invisible_ms, poll_ms=0):
        fields = {"consumerGroup": self.group, "topic": topic, "queueId": -1, "maxMsgNums": 1, "invisibleTime": invisible_ms}
        return self.connection.call(POP, fields | {"pollTime": poll_ms})

    def fill(self):
        """Leaves messages of every kind, and a client that has subscriptions, a lock and a popped message."""
        ask = self.connection.ask
        self.sent = self.send(self.topic, INNER_MULTI_DISPATCH=self.light)
        self.send(self.topic)
        self.timed = self.send(self.topic, TIMER_DELIVER_MS=now_ms() + HOUR_MS)
        self.half = self.send(self.topic, flags=HALF, TRAN_MSG="true", PGROUP=self.producers)
        self.sdk_half = self.send(self.payments, flags=HALF, TRAN_MSG="true", PGROUP=self.payments)
        for name in ("s1", self.mark):
            self.send(self.chats, **{"__LITE_TOPIC": name})
        for group in {self.group, NEIGHBOUR} & set(self.groups):
            self.send(f"%RETRY%{group}")
        ask(SEND_BACK, {"offset": log_offset(self.sent), "group": self.group, "delayLevel": -1})
        ask(HEARTBEAT, {}, heartbeat(self.client, [f"{self.name}-requests"], self.group, self.topic, self.mark))
        subscription = {"action": "PARTIAL_ADD", "clientId": self.client, "group": self.agents, "topic": self.chats}
        ask(SUBSCRIBE_LITE, {}, encoded({"subscriptionSet": [subscription | {"liteTopicSet": ["s1", self.mark]}]}))
        ask(LOCK, {}, self.lock(self.client))
        popped = self.pop(self.topic, HOUR_MS)[0]["extFields"]
        self.pop_time, self.revive_queue = int(popped["popTime"]), int(popped["reviveQid"])

    def stay(self):
        """Keeps the lock and the connection."""
        self.connection.call_all([(LOCK, {}, self.lock(self.client)), (HEARTBEAT, {}, heartbeat(self.client, [f"{self.name}-requests"]))])

    def lock(self, client):
        queue = {"topic": self.spare, "brokerName": "broker-a", "queueId": 0}
        return encoded({"consumerGroup": self.spare, "clientId": client, "mqSet": [queue]})

    def handle(self, at=None):
        """The receipt handle of the popped message. at: the log offset in it, as those of gRPC have one."""
        return f"0 {self.pop_time} {HOUR_MS} {self.revive_queue} 0 broker-a 0 0" + ("" if at is None else f" {at}")

    def values(self, row):
        """Returns the values with which a request names the tenant's objects, by the members that hold them."""
        spare = any(word in row.needs + row.name for word in ("=Delete", "=Create", "/delete", "/scale", "/drain", "/share"))
        lite = "LITE" in row.name.upper().replace("LITE_PULL", "") or row.name == "GET_PARENT_TOPIC_INFO"
        mirror = "COPY" in row.name or "MIRROR" in row.name
        topic = self.spare if spare else self.chats if lite else self.standby if mirror else self.topic
        topic = self.payments if row.name == "EndTransaction" else topic
        group = self.spare if spare else self.agents if lite else self.group
        half = self.sdk_half if row.code == "grpc" else self.half
        message = half if "HALF" in row.name or "TRANSACTION" in row.name.upper() else self.sent
        at_offset = row.name in ("VIEW_MESSAGE_BY_ID", "CONSUMER_SEND_MSG_BACK")
        return {
            **dict.fromkeys(TOPICS + ("topics.name", "origin_topic", "topic_list", "waits_in", "as"), topic),
            **dict.fromkeys(GROUPS + ("filter_groups",), group),
            **dict.fromkeys(("client_id", "client_addr", "client"), self.client),
            **dict.fromkeys(("msg_id", "message_id", "id"), message["msgId"]),
            **({"offset": log_offset(message)} if at_offset else {}),
            "x-mq-client-id": f"{self.name}-sdk",
            "username": self.name,
            "subject": topic if "HISTORY" in row.name.upper() else f"User:{self.name}",
            "name": group if "group" in row.name else self.name if "user" in row.name else topic,
            "producer_group": self.producers,
            "commit_log_offset": log_offset(half),
            "tran_state_table_offset": int(half["queueOffset"]),
            "transaction_id": f"{half['msgId']}.{half['queueOffset']}.broker-a",
            "recall_handle": self.timed["recallHandle"],
            "extra_info": self.handle(),
            "receipt_handle": self.handle(log_offset(self.sent)),
            "pt": self.pop_time,
            "rq": self.revive_queue,
        }

    def other_names(self):
        """Returns further texts that lead to the tenant's objects: names that derive from its own, and properties."""
        derived = [self.lite, self.light, f"%DLQ%{self.group}", f"%RETRY%{self.group}", f"%RETRY%{NEIGHBOUR}"]
        return [self.topic, self.group, self.client, *derived, f"%RETRY%shop+{self.topic}", f"x\2INNER_MULTI_DISPATCH\1{self.lite}"]

    def properties(self):
        """Returns properties with which a message to another topic might reach or change the tenant's."""
        real = {"REAL_TOPIC": self.topic, "REAL_QID": 0}
        return [
            {"INNER_MULTI_DISPATCH": self.lite},
            {"INNER_MULTI_DISPATCH": f"%LMQ%shop-light,{self.light}", "INNER_MULTI_QUEUE_OFFSET": "0,1"},
            {"__LITE_TOPIC": f"s1,{self.lite}"},
            {"DELAY": 1, "INNER_MULTI_DISPATCH": self.lite},
            {"DELAY": 1} | real,
            {"TIMER_DELAY_MS": 1} | real,
            {"TRAN_MSG": "true", "PGROUP": self.producers, "TRAN_PREPARED_QUEUE_OFFSET": self.half["queueOffset"]} | real,
            {"REPLY_TO_CLIENT": self.client},
        ]


# Members whose value is the topic or the group that a request is about.
TOPICS = ("topic", "parent_topic", "topic.name")
GROUPS = ("consumer_group", "group", "group_name", "src_group", "dest_group", "compare_group", "group.name")
