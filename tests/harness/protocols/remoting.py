"""A client of the Remoting protocol. It asks for the route before each call, so it follows failovers at once."""

import json
import uuid
from compression import zstd
from typing import NamedTuple

from . import Message, Refused, frames, now_ms

SEND, SEND_BATCH, PULL, QUERY, COMMITTED, COMMIT, HEARTBEAT, SEND_BACK, END_TRANSACTION, CHECK = 310, 320, 11, 12, 14, 15, 34, 36, 37, 39
LOCK = 41
ROUTE, CLUSTER_INFO, RECALL, POP, ACK, POP_LITE, SUBSCRIBE_LITE = 105, 106, 370, 200050, 200051, 200070, 200071
NOT_FOUND, RETRY_AT_ONCE, OFFSET_MOVED, NO_TOPIC, NO_OFFSET, POLLING_TIMEOUT = 19, 20, 21, 17, 22, 210
HALF, COMMITS, ROLLS_BACK = 4, 8, 12
PROPERTIES = dict(level="DELAY", at_ms="TIMER_DELIVER_MS", key="KEYS", tag="TAGS", order="__SHARDINGKEY", lite="__LITE_TOPIC", priority="_SYS_MSG_PRIORITY_")


class Broker(NamedTuple):
    name: str
    address: str
    read_queues: int
    writable: bool


class Remoting:
    def __init__(self, name_servers):
        self.name_servers = name_servers.split(";")
        self.connections = {}
        self.id = uuid.uuid4().hex

    def close(self):
        while self.connections:
            self.connections.popitem()[1].close()

    def ask(self, address, *request, **more):
        try:
            if address not in self.connections:
                self.connections[address] = frames.Connection(address)
            return self.connections[address].ask(*request, **more)
        except OSError:
            self.close()
            raise

    def ask_names(self, *request, **more):
        try:
            return self.ask(self.name_servers[0], *request, **more)
        except OSError:
            self.name_servers.append(self.name_servers.pop(0))
            raise

    def masters(self):
        table = frames.loads(self.ask_names(CLUSTER_INFO, {})[2])["brokerAddrTable"]
        return {name: data["brokerAddrs"]["0"] for name, data in table.items() if "0" in data["brokerAddrs"]}

    def brokers(self, topic):
        """Returns the masters of a topic, sorted by name."""
        code, _, body = self.ask_names(ROUTE, dict(topic=topic), good=(0, NO_TOPIC))
        route = frames.loads(body) if code == 0 else dict(brokerDatas=[], queueDatas=[])
        masters = {data["brokerName"]: data["brokerAddrs"].get("0") for data in route["brokerDatas"]}
        found = [(q["brokerName"], masters.get(q["brokerName"]), q["readQueueNums"], bool(q["perm"] & 2)) for q in route["queueDatas"]]
        return sorted(Broker(*broker) for broker in found if broker[1])

    def replicas(self, topic, name):
        """Returns all replicas of one broker of a topic."""
        [master] = [broker for broker in self.brokers(topic) if broker.name == name]
        table = frames.loads(self.ask_names(CLUSTER_INFO, {})[2])["brokerAddrTable"]
        return [master._replace(address=address) for address in table[name]["brokerAddrs"].values()]

    def writer(self, topic):
        for broker in self.brokers(topic):
            if broker.writable:
                return broker
        raise Refused(f"no master takes messages of {topic}")

    def at(self, broker, code, fields, *body, **more):
        return self.ask(broker.address, code, dict(fields, bname=broker.name), *body, **more)

    # ---- producers ----

    def put(self, code, topic, body, properties, flags=0):
        broker = self.writer(topic)
        fields = dict(a=topic, b=topic, c="TBW102", d=1, e=0, f=flags, g=now_ms(), h=0, j=0, m=code == SEND_BATCH, n=broker.name)
        return broker, self.at(broker, code, dict(fields, i=frames.properties_text(properties)), body)[1]

    def send(self, topic, body, half=False, **options):
        """Sends to the first queue. The producer group has the name of the topic."""
        properties = {PROPERTIES[name]: value for name, value in options.items()} | dict(UNIQ_KEY=uuid.uuid4().hex.upper())
        if half:
            properties |= dict(TRAN_MSG="true", PGROUP=topic)
        broker, fields = self.put(SEND, topic, body.encode(), properties, HALF if half else 0)
        return Message(topic, body, handle=(broker, fields, properties["UNIQ_KEY"]))

    def send_batch(self, topic, bodies):
        batch = frames.entries((body, dict(UNIQ_KEY=uuid.uuid4().hex.upper())) for body in bodies)
        self.put(SEND_BATCH, topic, batch, dict(UNIQ_KEY=uuid.uuid4().hex.upper()))

    def send_compressed(self, topic, bodies):
        """Sends one compressed batch, as libcrocket does to a stream topic."""
        batch = frames.entries((body, dict(UNIQ_KEY=uuid.uuid4().hex.upper())) for body in bodies)
        properties = dict(UNIQ_KEY=uuid.uuid4().hex.upper(), INNER_NUM=len(bodies))
        self.put(SEND, topic, zstd.compress(batch), properties, frames.INNER_BATCH | frames.COMPRESSED | frames.ZSTD)

    def recall(self, message):
        broker, fields, _ = message.handle
        self.at(broker, RECALL, dict(topic=message.topic, producerGroup=message.topic, recallHandle=fields["recallHandle"]))

    def decide(self, broker, topic, offsets, message_id, commit, **more):
        fields = dict(topic=topic, producerGroup=topic, tranStateTableOffset=offsets[0], commitLogOffset=offsets[1], msgId=message_id)
        self.at(broker, END_TRANSACTION, dict(fields, **more, commitOrRollback=COMMITS if commit else ROLLS_BACK))

    def end_transaction(self, message, commit, **more):
        broker, fields, message_id = message.handle
        self.decide(broker, message.topic, (fields["queueOffset"], int(fields["msgId"][-16:], 16)), message_id, commit, **more)

    def answer_checks(self, topic, commits):
        """Is a producer of the topic at all its brokers, and tells them how transactions have ended."""
        heartbeat = json.dumps(dict(clientID=self.id, producerDataSet=[dict(groupName=topic)], consumerDataSet=[])).encode()
        for broker in self.brokers(topic):
            self.at(broker, HEARTBEAT, {}, heartbeat)
            for code, fields, body in self.connections[broker.address].take_requests():
                for half in frames.records(body) if code == CHECK else ():
                    offsets = fields["tranStateTableOffset"], fields["commitLogOffset"]
                    asker = broker._replace(name=fields.get("bname", broker.name))  # a proxy has one connection for all brokers
                    self.decide(asker, topic, offsets, fields["msgId"], commits(half["body"]), fromTransactionCheck=True)

    # ---- consumers ----

    def consume(self, topic, group, most=32):
        """Pulls from the group's offsets, or from the beginning, and commits."""
        for broker in self.brokers(topic):
            for number in range(broker.read_queues):
                queue = dict(consumerGroup=group, topic=topic, queueId=number)
                offset = int(self.at(broker, COMMITTED, queue, good=(0, NO_OFFSET))[1].get("offset", 0))
                how = dict(queueOffset=offset, maxMsgNums=most, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subVersion=0)
                good = (0, NOT_FOUND, RETRY_AT_ONCE, OFFSET_MOVED)
                _, fields, body = self.at(broker, PULL, dict(queue, **how, subscription="*", expressionType="TAG"), good=good)
                for record in frames.records(body):
                    yield Message(topic, record["body"], record["stored"], (broker, record))
                self.at(broker, COMMIT, dict(queue, commitOffset=fields["nextBeginOffset"]))

    def join(self, topic, group, tags="*", model="CLUSTERING"):
        """Sends the heartbeat of a push consumer, which also subscribes to its retry topic."""
        subscriptions = [dict(topic=name, subString=tags, expressionType="TAG", subVersion=1) for name in (topic, f"%RETRY%{group}")]
        consumer = dict(groupName=group, consumeType="CONSUME_PASSIVELY", messageModel=model, subscriptionDataSet=subscriptions)
        for broker in self.brokers(topic):
            self.at(broker, HEARTBEAT, {}, json.dumps(dict(clientID=self.id, producerDataSet=[], consumerDataSet=[consumer])).encode())

    def lock(self, topic, group, client_id):
        """Returns whether the client has got the locks of all queues."""
        return all(self.lock_at(broker, topic, group, client_id) for broker in self.brokers(topic))

    def lock_at(self, broker, topic, group, client_id):
        queues = [dict(topic=topic, brokerName=broker.name, queueId=number) for number in range(broker.read_queues)]
        request = json.dumps(dict(consumerGroup=group, clientId=client_id, mqSet=queues)).encode()
        return len(frames.loads(self.at(broker, LOCK, {}, request)[2])["lockOKMQSet"]) == len(queues)

    def send_back(self, message, group, level):
        broker, record = message.handle
        fields = dict(offset=record["place"], group=group, delayLevel=level, originTopic=message.topic, maxReconsumeTimes=16)
        self.at(broker, SEND_BACK, dict(fields, failureReason=f"cannot handle {message.body}"[:100]))

    def fail(self, topic, group, dead):
        """Consumes messages that fail: they come again after some seconds, or become dead letters."""
        for message in self.consume(topic, group):
            self.send_back(message, group, -1 if dead else 2)
            yield message

    def retries(self, topic, group):
        return self.consume(f"%RETRY%{group}", group)

    def receive(self, topic, group, invisible_s, ahead_s=0):
        """Pops messages, without acknowledging them. ahead_s: how far the clocks of the brokers are ahead."""
        for broker in self.brokers(topic):
            how = dict(queueId=-1, maxMsgNums=32, invisibleTime=invisible_s * 1000, pollTime=0, bornTime=now_ms() + ahead_s * 1000, initMode=0)
            body = self.at(broker, POP, dict(how, consumerGroup=group, topic=topic), good=(0, NOT_FOUND, POLLING_TIMEOUT))[2]
            for record in frames.records(body):
                yield Message(topic, record["body"], record["stored"])

    def consume_lite(self, topic, group, name):
        subscription = dict(action="PARTIAL_ADD", clientId=self.id, group=group, topic=topic, liteTopicSet=[name], version=now_ms())
        for broker in self.brokers(topic):
            self.at(broker, SUBSCRIBE_LITE, {}, json.dumps(dict(subscriptionSet=[subscription])).encode())
            how = dict(clientId=self.id, maxMsgNum=32, invisibleTime=10000, pollTime=50, bornTime=now_ms(), attemptId=uuid.uuid4().hex)
            body = self.at(broker, POP_LITE, dict(how, consumerGroup=group, topic=topic), good=(0, NOT_FOUND, POLLING_TIMEOUT))[2]
            for record in frames.records(body):
                yield Message(topic, record["body"], record["stored"])

    def find(self, topic, key):
        for broker in self.brokers(topic):
            fields = dict(topic=topic, key=key, maxNum=32, beginTimestamp=0, endTimestamp=2**62)
            for record in frames.records(self.at(broker, QUERY, fields, good=(0, NO_OFFSET))[2]):
                yield Message(topic, record["body"], record["stored"])
