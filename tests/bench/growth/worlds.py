"""What there may be very many of, and what must not cost more for that."""

import contextlib
import json
import resource
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass

from harness.protocols import Refused
from server import Connection, Fields, Server

CREATE_TOPIC, CREATE_TOPICS, DELETE_TOPIC = 17, 18, 215
CREATE_GROUPS, DELETE_GROUP, HEARTBEAT = 225, 207, 34
SEND, ROUTE, COMMIT_OFFSET, END_TRANSACTION = 310, 105, 15, 37
POP, ACKNOWLEDGE, SUBSCRIBE_LITE, POP_LITE = 200050, 200051, 200071, 200070

TRANSACTION_FLAG, COMMIT = 4, 8
HIDDEN_MS = 3600000
BROKER = "broker-a"
Request = tuple[int, Fields, bytes]


@dataclass
class Row:
    """A line of the table."""

    name: str
    measure: Callable[[], float]
    # "us": processor time of one operation; "ms/s": processor time in a second of rest; others: sizes and counts
    unit: str = "us"
    least: float = 10  # smaller values count as this one
    slow: bool = False  # one measurement takes seconds

    def is_time(self) -> bool:
        return self.unit in ("us", "ms/s")


def properties(**values: str) -> str:
    return "".join(f"{name}\x01{value}\x02" for name, value in values.items())


def message(topic: str, text: str = "", flag: int = 0, queue: int = 0) -> Request:
    fields = {"a": "producers", "b": topic, "c": "TBW102", "d": 4, "e": queue, "f": flag, "g": int(time.time() * 1000), "h": 0, "i": text, "j": 0}
    return SEND, {**fields, "k": "false", "m": "false"}, b"hello"


def topic(name: str, queues: int = 1, **attributes: str) -> Fields:
    return {"topicName": name, "readQueueNums": queues, "writeQueueNums": queues, "perm": 6, "topicFilterType": "SINGLE_TAG", "topicSysFlag": 0,
            "order": False, "attributes": {f"+{key.replace('_', '.')}": value for key, value in attributes.items()}}


def in_lists(names: range) -> Iterable[range]:
    return (names[at:at + 1000] for at in range(0, len(names), 1000))


class World:
    """A server with ever more of one thing."""

    title = ""
    first, first_short = 1000, 200  # how many in the first column
    columns: tuple[str, ...] = ()  # of the long and of the short form, if the usual ones would be too many
    settings: tuple[str, ...] = ()

    def __init__(self, executable: str, port: int, short: bool) -> None:
        self.server = Server(executable, port, [f"brokerName={BROKER}", *self.settings])
        self.short = short
        self.times = 200 if short else 1000  # operations of one measurement
        self.made = 0  # names that operations have used
        self.connection = Connection(self.server.broker)
        self.prepare()

    def prepare(self) -> None:
        """Creates what is there once."""

    def fill(self, numbers: range) -> None:
        """Creates more of it."""
        raise NotImplementedError

    def rows(self) -> list[Row]:
        raise NotImplementedError

    def end(self) -> None:
        self.connection.close()
        self.server.end()

    # ---- measuring ----

    def watched(self) -> Server:
        """Returns the server whose rounds and memory are shown."""
        return self.server

    def settle(self) -> None:
        self.server.settle()

    def cost(self, requests: Iterable[Request], connection: Connection | None = None) -> float:
        """Returns the server's processor time for one of the requests, in us."""
        ready = list(requests)
        before = self.server.cpu()
        (connection or self.connection).tell_all(ready)
        return (self.server.cpu() - before) * 1e6 / len(ready)

    def cost_of_each(self, requests: Iterable[Request]) -> float:
        """The same for requests that are sent one after the other."""
        ready = list(requests)
        before = self.server.cpu()
        for one in ready:
            self.connection.ask(*one)
        return (self.server.cpu() - before) * 1e6 / len(ready)

    def rest(self) -> float:
        """Saves and flushes follow changes seconds later, and take seconds on a busy machine: one must not fill all measurements."""
        self.settle()
        before, begin = self.server.cpu(), time.monotonic()
        time.sleep(1 if self.short else 3)
        return (self.server.cpu() - before) * 1e3 / (time.monotonic() - begin)

    def new_names(self, count: int) -> list[str]:
        self.made += count
        return [f"new{number}" for number in range(self.made - count, self.made)]

    def send(self, name: str, text: str = "") -> float:
        return self.cost([message(name, text)] * self.times)


class Topics(World):
    title = "topics, each with the offsets of 4 groups"

    def prepare(self) -> None:
        self.create_groups([f"g{number}" for number in range(4)])
        self.fill(range(-1, 0))

    def create_groups(self, names: list[str]) -> None:
        self.connection.ask(CREATE_GROUPS, {}, json.dumps({"groupConfigList": [{"groupName": name} for name in names]}).encode())

    def fill(self, numbers: range) -> None:
        for some in in_lists(numbers):
            self.connection.ask(CREATE_TOPICS, {}, json.dumps({"topicConfigList": [topic(f"t{number}") for number in some]}).encode())
        self.connection.tell_all(message(f"t{number}") for number in numbers)
        self.connection.tell_all(self.commit(f"t{number}", f"g{group}") for number in numbers for group in range(4))

    @staticmethod
    def commit(name: str, group: str) -> Request:
        return COMMIT_OFFSET, {"consumerGroup": group, "topic": name, "queueId": 0, "commitOffset": 1}, b""

    @staticmethod
    def create(name: str) -> Request:
        return CREATE_TOPIC, {"topic": name, "defaultTopic": "TBW102", "readQueueNums": 1, "writeQueueNums": 1, "perm": 6,
                              "topicFilterType": "SINGLE_TAG", "topicSysFlag": 0, "order": "false"}, b""

    def delete(self) -> float:
        names = self.new_names(10)
        self.connection.tell_all(self.create(name) for name in names)
        return self.cost_of_each((DELETE_TOPIC, {"topic": name}, b"") for name in names)

    def route(self) -> float:
        with contextlib.closing(Connection(self.server.names)) as names:
            return self.cost([(ROUTE, {"topic": "t-1"}, b"")] * self.times, names)

    def rows(self) -> list[Row]:
        return [
            Row("create a topic", lambda: self.cost_of_each(map(self.create, self.new_names(10))), least=100),
            Row("delete a topic", self.delete, least=100),
            Row("send a message", lambda: self.send("t-1")),
            Row("commit an offset", lambda: self.cost([self.commit("t-1", "g0")] * self.times)),
            Row("ask for a route", self.route),
            Row("rest", self.rest, "ms/s", slow=True),
        ]


class Replica(Topics):
    title = "topics, each with the offsets of 4 groups, while a slave copies them"

    def prepare(self) -> None:
        self.slave = Server(self.server.executable, self.server.names + 30, [f"brokerName={BROKER}", "brokerRole=SLAVE", "brokerId=1"], self.server)
        super().prepare()

    def rows(self) -> list[Row]:
        return [Row("create a topic, both", self.create_both, least=200), Row("rest", self.rest, "ms/s", slow=True)]

    def settle(self) -> None:
        super().settle()
        self.slave.settle()

    def create_both(self) -> float:
        """The answer comes when the slave has the topic."""
        before = self.slave.cpu()
        master = self.cost_of_each(map(self.create, self.new_names(10)))
        return master + (self.slave.cpu() - before) * 1e6 / 10

    def end(self) -> None:
        self.slave.end()
        super().end()


class Groups(World):
    title = "consumer groups"

    def fill(self, numbers: range) -> None:
        for some in in_lists(numbers):
            self.create([f"g{number}" for number in some])

    def create(self, names: list[str]) -> None:
        self.connection.ask(*self.creation(names))

    @staticmethod
    def creation(names: list[str]) -> Request:
        return CREATE_GROUPS, {}, json.dumps({"groupConfigList": [{"groupName": name} for name in names]}).encode()

    def delete(self) -> float:
        names = self.new_names(10)
        self.create(names)
        return self.cost_of_each((DELETE_GROUP, {"groupName": name, "cleanOffset": "true"}, b"") for name in names)

    def rows(self) -> list[Row]:
        return [
            Row("create a group", lambda: self.cost_of_each(self.creation([name]) for name in self.new_names(10)), least=100),
            Row("delete a group", self.delete, least=100),
            Row("a consumer's heartbeat", lambda: self.cost([heartbeat("g0", "one")] * self.times)),
            Row("rest", self.rest, "ms/s", slow=True),
        ]


class LiteTopics(World):
    title = "lite topics, each with a message that is popped and not acknowledged"
    settings = ("enableLmq=true", "enableMultiDispatch=true", "maxLiteSubscriptionCount=10000000")

    def prepare(self) -> None:
        self.connection.ask(CREATE_TOPICS, {}, json.dumps({"topicConfigList": [topic("sessions", 4, message_type="LITE")]}).encode())
        group = {"groupName": "agents", "attributes": {"+lite.bind.topic": "sessions"}}
        self.connection.ask(CREATE_GROUPS, {}, json.dumps({"groupConfigList": [group]}).encode())
        self.subscribe("quiet", ["quiet"])

    @staticmethod
    def subscription(client: str, names: list[str]) -> Request:
        one = {"action": "COMPLETE_ADD", "clientId": client, "group": "agents", "topic": "sessions", "liteTopicSet": names, "version": 1}
        return SUBSCRIBE_LITE, {}, json.dumps({"subscriptionSet": [one]}).encode()

    def subscribe(self, client: str, names: list[str]) -> None:
        self.connection.ask(*self.subscription(client, names))

    @staticmethod
    def pop(client: str, hidden_ms: int) -> Request:
        return POP_LITE, {"clientId": client, "consumerGroup": "agents", "topic": "sessions", "maxMsgNum": 32, "invisibleTime": hidden_ms,
                          "pollTime": 0}, b""

    def fill(self, numbers: range) -> None:
        for some in in_lists(numbers):
            names = [f"s{number}" for number in some]
            self.subscribe(f"client{some[0]}", names)
            self.connection.tell_all(message("sessions", properties(__LITE_TOPIC=name)) for name in names)
            for _ in range((len(names) + 31) // 32):
                self.connection.ask(*self.pop(f"client{some[0]}", HIDDEN_MS))

    def pop_one(self) -> float:
        """A message to one lite topic, and a pop that gets it. The first hides the others, as order is kept."""
        names = self.new_names(20)
        self.subscribe("quiet", names)
        return self.cost_of_each(one for name in names
                                 for one in (message("sessions", properties(__LITE_TOPIC=name)), self.pop("quiet", HIDDEN_MS)))

    def rows(self) -> list[Row]:
        return [
            Row("send to a lite topic", lambda: self.send("sessions", properties(__LITE_TOPIC="quiet"))),
            Row("send and pop", self.pop_one, least=20),
            Row("size of /metrics", lambda: len(self.server.metrics()) / 1000, "KB", slow=True),
            Row("rest", self.rest, "ms/s", slow=True),
        ]


class Pops(World):
    title = "messages that are popped and not acknowledged"

    def prepare(self) -> None:
        topics = [topic("jobs", 8), topic("quiet")]
        self.connection.ask(CREATE_TOPICS, {}, json.dumps({"topicConfigList": topics}).encode())

    @staticmethod
    def pop(name: str, most: int) -> Request:
        return POP, {"consumerGroup": "workers", "topic": name, "queueId": -1, "maxMsgNums": most, "invisibleTime": HIDDEN_MS, "pollTime": 0,
                     "initMode": 0, "expType": "TAG", "exp": "*", "order": "false"}, b""

    def fill(self, numbers: range) -> None:
        self.connection.tell_all(message("jobs", queue=number % 8) for number in numbers)
        with contextlib.suppress(Refused):  # the last one finds nothing
            while True:
                self.connection.ask(*self.pop("jobs", 32))

    @staticmethod
    def acknowledgement(answer: Fields) -> Request:
        start, offset = answer["startOffsetInfo"].split()[2], answer["msgOffsetInfo"].split()[2]
        handle = f"{start} {answer['popTime']} {answer['invisibleTime']} {answer['reviveQid']} 0 {BROKER} 0 {offset}"
        return ACKNOWLEDGE, {"consumerGroup": "workers", "topic": "quiet", "queueId": 0, "extraInfo": handle, "offset": offset}, b""

    def pop_one(self) -> float:
        before = self.server.cpu()
        for _ in range(20):
            self.connection.ask(*message("quiet"))
            _, answer, _ = self.connection.ask(*self.pop("quiet", 1))
            self.connection.ask(*self.acknowledgement(answer))
        return (self.server.cpu() - before) * 1e6 / 20

    def rows(self) -> list[Row]:
        return [Row("send, pop and acknowledge", self.pop_one, least=50), Row("rest", self.rest, "ms/s", slow=True)]


class Transactions(World):
    title = "transactions that nobody has decided"
    settings = ("transactionCheckInterval=86400000",)  # asking producers costs as much as there are

    def prepare(self) -> None:
        self.connection.ask(CREATE_TOPICS, {}, json.dumps({"topicConfigList": [topic("orders")]}).encode())

    @staticmethod
    def half() -> Request:
        return message("orders", properties(TRAN_MSG="true", PGROUP="producers"), TRANSACTION_FLAG)

    def fill(self, numbers: range) -> None:
        self.connection.tell_all(self.half() for _ in numbers)

    def decide(self) -> float:
        before = self.server.cpu()
        for _ in range(20):
            _, sent, _ = self.connection.ask(*self.half())
            self.connection.ask(END_TRANSACTION, {"producerGroup": "producers", "tranStateTableOffset": sent["queueOffset"], "msgId": sent["msgId"],
                                                  "commitLogOffset": int(sent["msgId"][-16:], 16), "commitOrRollback": COMMIT})
        return (self.server.cpu() - before) * 1e6 / 20

    def rows(self) -> list[Row]:
        return [Row("send and commit", self.decide, least=50), Row("rest", self.rest, "ms/s", slow=True)]


def heartbeat(group: str, client: str) -> Request:
    subscription = {"topic": "orders", "subString": "*", "subVersion": 1, "classFilterMode": False, "tagsSet": [], "codeSet": []}
    consumer = {"groupName": group, "consumeType": "CONSUME_PASSIVELY", "messageModel": "CLUSTERING",
                "consumeFromWhere": "CONSUME_FROM_LAST_OFFSET", "subscriptionDataSet": [subscription], "unitMode": False}
    return HEARTBEAT, {}, json.dumps({"clientID": client, "consumerDataSet": [consumer], "producerDataSet": []}).encode()


class Members(World):
    title = "members of one group"
    first, first_short = 30, 20

    def prepare(self) -> None:
        hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        self.count = 0
        self.members: list[Connection] = []

    def fill(self, numbers: range) -> None:
        self.count = numbers.stop

    def join(self) -> float:
        """All members come at once, as after a rolling deployment."""
        for member in self.members:
            member.close()
        self.server.settle()
        self.members = [Connection(self.server.broker) for _ in range(self.count)]
        before = self.server.cpu()
        for number, member in enumerate(self.members):
            member.tell(*heartbeat("members", f"m{number}"))
        for member in self.members:
            member.response()
        self.server.settle()
        return (self.server.cpu() - before) * 1e6 / self.count

    def rows(self) -> list[Row]:
        return [Row("join, for each member", self.join, least=100, slow=True)]
