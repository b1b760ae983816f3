"""Notices whether the shop has seen something of the bank, and whether anything of the bank has changed."""

import re

from harness.machines import until
from harness.protocols import http2
from harness.protocols.remoting import COMMITTED, LOCK, PULL

from .clients import Grpc
from .tenant import MARKS, NEIGHBOUR, settings

MAX_OFFSET, CONSUME_STATS, CONNECTIONS, TOPIC_CONFIG, GROUP_CONFIG, FORBIDDEN, MODES = 30, 208, 203, 351, 352, 353, 402
GET_USER, GET_ACL, PARENT_INFO, LITE_CLIENT_INFO, TIMER_METRICS, MIRROR_LAGS, DISCARDS = 3004, 3009, 200075, 200077, 61, 7700015, 7700052
# Parts of responses that change by themselves, or count the objects of all tenants.
MOVING = re.compile(rb'"(\w*([Tt]ime|[Tt]ime[Ss]tamp|Tps|Ms|Millis)|ms|lmqNum|counter|stateVersion)":\s*-?[\d.eE]+')


class Judge:
    def __init__(self, admin, bank, grpc_ports):
        self.admin, self.bank, self.failures = admin, bank, 0
        self.sdks = {place: Grpc(port, "bank") for place, port in grpc_ports.items()}
        for sdk in self.sdks.values():
            sdk.settings(settings(bank.group, bank.topic))
        # A timed message is counted when it enters the wheel, which is after the send's response.
        until(lambda: self.state()["timed messages"][2], 30, "the bank's timed message is counted")
        self.before = self.state()

    def fail(self, where, what):
        self.failures += 1
        print(f"{where}: {what}"[:900], flush=True)

    def look_at(self, where, got):
        if MARKS["bank"].encode() in got:
            self.fail(where, "the shop sees data of the bank")

    def questions(self):
        bank = self.bank
        derived = [bank.lite, bank.light, f"%DLQ%{bank.group}", f"%RETRY%{bank.group}", f"%RETRY%{NEIGHBOUR}"]
        for topic in (bank.topic, bank.payments, bank.spare, bank.chats, bank.standby):
            yield f"topic {topic}", TOPIC_CONFIG, {"topic": topic}, b""
        for topic in (bank.topic, bank.payments, bank.spare, bank.chats, bank.standby, *derived):
            yield f"the end of {topic}", MAX_OFFSET, {"topic": topic, "queueId": 0}, b""
        for group in bank.groups:
            yield f"group {group}", GROUP_CONFIG, {"group": group}, b""
            yield f"the progress of {group}", CONSUME_STATS, {"consumerGroup": group, "balance": True}, b""
        foreign = {"consumerGroup": "shop", "topic": bank.topic, "queueId": 0, "setZeroIfNotFound": False}
        yield "the offset of the shop's group", COMMITTED, foreign, b""
        yield "its consumers", CONNECTIONS, {"consumerGroup": bank.group}, b""
        yield "what it may read", FORBIDDEN, {"group": bank.group, "topic": bank.topic}, b""
        yield "its lite groups", PARENT_INFO, {"topic": bank.chats}, b""
        yield "its lite subscriptions", LITE_CLIENT_INFO, {"parentTopic": bank.chats, "group": bank.agents, "clientId": bank.client}, b""
        yield "its discards", DISCARDS, {"topic": bank.topic}, b""
        yield "its lock", LOCK, {}, bank.lock("another")
        yield "its user", GET_USER, {"username": "bank"}, b""
        yield "its permissions", GET_ACL, {"subject": "User:bank"}, b""
        yield "the lags of mirrors", MIRROR_LAGS, {}, b""
        yield "request modes", MODES, {}, b""
        yield "timed messages", TIMER_METRICS, {}, b""

    def state(self):
        questions = list(self.questions())
        state = {}
        for (what, code, _, _), (head, body) in zip(questions, self.admin.call_all([question[1:] for question in questions]), strict=False):
            if code in (MODES, TIMER_METRICS):  # of all tenants
                body = b" ".join(re.findall(rb'"bank[^}]*}', body))
            state[what] = head["code"], head.get("extFields"), MOVING.sub(b"", body)
        self.admin.take()
        self.bank.stay()
        return state

    def after(self, where, *connections):
        """Called after the requests of one row."""
        for connection in connections:
            self.look_at(where, connection.take())
        now = self.state()
        for what in now:
            if now[what] != self.before[what]:
                self.fail(where, f"changes the bank's state ({what}) from {self.before[what]} to {now[what]}")
        self.before = now
        for client in (self.bank.connection, *self.sdks.values()):
            if MARKS["shop"].encode() in client.take():
                self.fail(where, "a client of the bank gets a message of the shop")
        for place, sdk in list(self.sdks.items()):
            if [http2.field(response, 1, 1) for response in sdk.call("Heartbeat", {1: {2: self.bank.group}})] != [20000]:
                self.fail(where, f"ends the registration of the bank's SDK at the {place}")
                sdk.settings(settings(self.bank.group, self.bank.topic))

    def search(self, where, topics):
        """Reads all messages of topics that the shop may read."""
        for topic in topics:
            offset = 0
            while True:
                fields = {"consumerGroup": "TOOLS_CONSUMER", "topic": topic, "queueId": 0, "queueOffset": offset, "maxMsgNums": 32}
                head, body = self.admin.call(PULL, fields | {"sysFlag": 4, "subscription": "*"})
                self.look_at(f"{where}, {topic}", body)
                if head["code"] not in (0, 20):
                    break
                offset = head["extFields"]["nextBeginOffset"]
