"""What a client does. Each cell of the table has an object of one of these classes, with a topic and a group of its own."""

import contextlib

from harness.protocols import now_ms
from harness.protocols.remoting import COMMIT, POP, POP_LITE

from .clients import ALL_BUT_HTTP, BALLAST, BANKS, LITE_TOPIC, PROTOCOLS, PROXIED_GRPC, PROXIED_REMOTING, Refused

HOUR_MS, CHANGED_MS = 3600000, 777000
DUE_QUEUE = 65535


class Operation:
    protocols = PROTOCOLS
    message_type, queues = "NORMAL", 1
    is_seen_at = None  # method: whether the operation has had its effect at a broker. Those that only read have none

    def __init__(self, cluster, protocol, topic):
        self.cluster, self.protocol, self.topic, self.body = cluster, protocol, topic, f"message of {topic}"
        self.client = protocol.client(cluster, topic, protocol.proxied)
        cluster.queue_counts[topic] = self.queues

    def create(self, broker):
        self.home = broker
        broker.put_topic(self.topic, f"+message.type={self.message_type}", self.queues)
        bound = {"+lite.bind.topic": self.topic} if self.message_type == "LITE" else {}
        broker.put_group(self.topic, consumeMessageOrderly=self.message_type == "FIFO", attributes=bound)

    def prepare(self):
        """Runs before the condition begins."""

    def has_message(self, broker, topic=None):
        copies = [record for record in broker.records(topic or self.topic) if record["body"] == self.body]
        assert len(copies) <= 1, f"stored {len(copies)} times"
        return bool(copies)

    def expect(self, got, wanted=None):
        assert got == (wanted or self.body), f"the client got {got!r}"


# ---- producers ----


class Send(Operation):
    is_seen_at = Operation.has_message

    def act(self):
        self.client.send(self.body)


class SendOfAnotherUser(Send):
    def prepare(self):
        self.client.keys = BANKS[self.protocol]


class SendBurst(Operation):
    """Sends more and more at once, until some are refused. The others must be stored."""

    def act(self):
        before, client = self.home.ballast(), self.client
        for client.burst in 500, 1000, 2000, 4000, 8000, 8000, 8000, 8000:
            with contextlib.suppress(Refused):
                client.send(self.body, BALLAST)
            client.responses += client.burst_responses
            if len({response.code for response in client.responses}) > 1:
                break
        stored, served = self.home.ballast() - before, sum(client.is_ok(response) for response in client.responses)
        assert stored == served, f"{served} sends were acknowledged, and {stored} stored"


class SendInOrder(Operation):
    """Each message must follow the earlier one of its message group, in the queue that has taken over from that one's."""

    message_type, queues, keys = "FIFO", 4, [str(number) for number in range(8)]

    def prepare(self):
        for key in self.keys:
            self.client.send(f"before {key}", order=key)
        self.before = {record["body"]: (self.home.broker_name, record["queue"]) for record in self.home.records(self.topic, range(self.queues))}
        assert len(set(self.before.values())) > 1, "the keys have a single queue"

    def act(self):
        for key in self.keys:
            self.client.send(f"after {key}", order=key)

    def is_seen_at(self, broker):
        got = sorted((r["body"], broker.broker_name, r["queue"]) for r in broker.records(self.topic, range(self.queues)) if "after" in r["body"])
        wanted = [(f"after {key}", *self.cluster.places(self.topic)[self.before[f"before {key}"]]) for key in self.keys]
        assert got in ([], wanted), f"stored as {got} instead of {wanted}"
        return bool(got)


class Commit(Operation):
    protocols = ALL_BUT_HTTP
    message_type = "TRANSACTION"
    is_seen_at = Operation.has_message

    def prepare(self):
        self.sent = self.client.send(self.body, half=True)

    def act(self):
        self.client.commit(self.sent)


class LateCommit(Commit):
    """The message waits for the mirror in the topic's due queue."""

    def is_seen_at(self, broker):
        return any(record["body"] == self.body for record in broker.records(self.topic, [DUE_QUEUE]))


class HalfAndCommit(Commit):
    prepare = Operation.prepare

    def act(self):
        Commit.prepare(self)
        Commit.act(self)


class Recall(Operation):
    protocols = ALL_BUT_HTTP
    message_type = "DELAY"

    def prepare(self):
        self.sent = self.client.send(self.body, at_ms=now_ms() + HOUR_MS)

    def act(self):
        self.client.recall(self.sent)

    def is_seen_at(self, broker):
        timed = [record["properties"] for record in broker.records("rmq_sys_wheel_timer")]
        return any(one.get("REAL_TOPIC") == self.topic and "TIMER_DEL_UNIQKEY" in one for one in timed)


class TimedAndRecall(Recall):
    prepare = Operation.prepare

    def act(self):
        Recall.prepare(self)
        Recall.act(self)


# ---- consumers that pop ----


class Pop(Operation):
    def prepare(self):
        self.home.ask(COMMIT, dict(consumerGroup=self.topic, topic=self.topic, queueId=0, commitOffset=0))  # SDKs would begin at the end
        self.home.send(self.topic, self.body)

    def act(self):
        body, self.popped = self.client.pop(self.message_type == "FIFO")
        self.expect(body)

    def is_seen_at(self, broker):
        """No second consumer gets the message."""
        return self.has_message(broker) and self.body not in broker.pop(POP, self.topic, order=self.message_type == "FIFO")


class OrderedPop(Pop):
    message_type = "FIFO"


class Ack(Pop):
    def prepare(self):
        Pop.prepare(self)
        Pop.act(self)

    def act(self):
        self.client.acknowledge(self.popped)

    def pop_records(self, broker, tag):
        records = broker.records("rmq_sys_REVIVE_LOG_DefaultCluster", range(8))
        return [record["body"] for record in records if record["properties"]["TAGS"] == tag and f'"{self.topic}"' in record["body"]]

    def is_seen_at(self, broker):
        return bool(self.pop_records(broker, "ack"))


class OrderedAck(Ack):
    message_type = "FIFO"

    def is_seen_at(self, broker):
        return broker.committed(self.topic) == 1


class ChangeInvisible(Ack):
    def act(self):
        self.client.change_invisible(self.popped, CHANGED_MS)

    def is_seen_at(self, broker):
        return any(f'"it":{CHANGED_MS}' in body for body in self.pop_records(broker, "ck"))


class DeadLetter(Ack):
    protocols = ALL_BUT_HTTP  # its clients cannot ask for one

    def act(self):
        self.client.dead_letter(self.popped)

    def is_seen_at(self, broker):
        return self.has_message(broker, f"%DLQ%{self.topic}")


class LiteSubscribe(Operation):
    protocols = [protocol for protocol in ALL_BUT_HTTP if protocol != PROXIED_REMOTING]  # lite topics belong to the SDKs
    message_type = "LITE"

    def prepare(self):
        self.home.send(self.topic, self.body, **{"__LITE_TOPIC": LITE_TOPIC})

    def act(self):
        self.client.subscribe_lite()

    def is_seen_at(self, broker):
        return self.body in broker.pop(POP_LITE, self.topic, clientId=self.topic)


class LitePop(LiteSubscribe):
    def act(self):
        self.client.subscribe_lite()
        self.expect(self.client.pop_lite())

    def is_seen_at(self, broker):
        was_subscribed = self.client.is_ok(self.client.responses[0])
        return was_subscribed and self.has_message(broker) and not super().is_seen_at(broker)


# ---- consumers that pull ----


class Pull(Operation):
    protocols = [protocol for protocol in ALL_BUT_HTTP if protocol != PROXIED_GRPC]  # docs/grpc.md: not through a proxy

    def prepare(self):
        self.home.send(self.topic, self.body)

    def act(self):
        self.expect(self.client.pull())


class CommitOffset(Pull):
    def act(self):
        self.client.commit_offset(1)

    def is_seen_at(self, broker):
        return broker.committed(self.topic) == 1


class ReadOffset(Pull):
    def prepare(self):
        super().prepare()
        self.client.commit_offset(1)

    def act(self):
        self.expect(self.client.read_offset(), 1)
