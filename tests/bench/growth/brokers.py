"""A wide cluster with every feature on. Figures are for one broker, so they must not grow with the number of brokers."""

import json
import re
import subprocess
import time
from collections.abc import Callable
from functools import partial
from typing import NamedTuple

from harness.machines import until
from harness.protocols.frames import ANY_CODE
from server import Connection, Fields, Server
from worlds import COMMIT_OFFSET, CREATE_GROUPS, CREATE_TOPICS, HEARTBEAT, Request, Row, World, message, properties, topic

PULL, GET_HANDOVER = 11, 7700130
CALM = [f"calm{number}" for number in range(10)]
GROUPS: dict[str, dict[str, str]] = {
    **{name: {"+handover": "calm"} for name in CALM},
    "paced": {"+consume.rate": "100"},
    "late": {},
    "base": {},
    "lane": {"+lane.of": "base", "+lane.property": "env", "+lane.value": "blue"},
}
SMALL = ["mappedFileSizeCommitLog=4194304", "maxHashSlotNum=10000", "maxIndexNum=200000", "eventLoops=1"]
PATIENT = ["channelExpiredTimeout=3600000", "serverChannelMaxIdleTimeSeconds=3600"]  # the members are silent while further brokers start
# Requests of this program's own clients.
OF_CLIENTS = ("pull_message", "heart_beat", "update_and_create_topic")


def heartbeat(client: str, groups: list[str]) -> Request:
    consumers = [{"groupName": group, "consumeType": "CONSUME_PASSIVELY", "messageModel": "CLUSTERING",
                  "subscriptionDataSet": [{"topic": name, "subString": "*", "subVersion": 1} for name in ("kept", f"%RETRY%{group}")]}
                 for group in groups]
    return HEARTBEAT, {}, json.dumps({"clientID": client, "consumerDataSet": consumers}).encode()


def queue(group: str, name: str) -> Fields:
    return {"consumerGroup": group, "topic": name, "queueId": 0}


def pull(connection: Connection, group: str, name: str = "kept") -> None:
    how = {"queueOffset": 0, "maxMsgNums": 1, "sysFlag": 4, "commitOffset": 0, "suspendTimeoutMillis": 0, "subscription": "*", "subVersion": 0}
    connection.ask(PULL, queue(group, name) | how, good=ANY_CODE)


class Usage(NamedTuple):
    """Of the broker that has most, in a second."""

    requests: float
    written: float
    cpu: float


class Brokers(World):
    title = "brokers, each with reserve.time, expire.after, a discard, an open lane, consume.rate and 10 groups with handover=calm"
    first, first_short = 10, 3
    columns = ("1,10", "1,4")
    settings = ("brokerClusterName=Other",)  # of the process with the name server

    def prepare(self) -> None:
        self.brokers: list[Server] = []
        self.members: list[Connection] = []
        self.joined: list[Connection] = []
        self.idle: Usage | None = None

    def watched(self) -> Server:
        return self.brokers[0]

    def end(self) -> None:
        for broker in self.brokers:
            broker.end()
        super().end()

    def fill(self, numbers: range) -> None:
        while self.joined:
            self.joined.pop().close()
        for number in numbers:
            host = f"127.0.{1 + number // 200}.{1 + number % 200}"
            broker = Server(self.server.executable, self.server.names, [f"brokerName=wide-{number:03}", *SMALL, *PATIENT], self.server, host)
            self.brokers.append(broker)
            self.members.append(Connection(broker.broker, host))
            self.switch_on(self.members[-1])
        for number in numbers:
            until(partial(self.has_discarded, number), 60, "the expired message is in the journal")
        self.renew_members()
        for member in self.members:
            pull(member, "lane")
            if not self.short:  # settle() has to wait for the end of that
                pull(member, "paced")
        self.idle = None

    def has_discarded(self, number: int) -> bool:
        pull(self.members[number], "late", "brief")
        return bool(re.search(rb"^crocket_discarded_messages.* [1-9]", self.brokers[number].metrics(), re.MULTILINE))

    @staticmethod
    def switch_on(c: Connection) -> None:
        c.ask(CREATE_TOPICS, {}, json.dumps({"topicConfigList": [topic("kept", reserve_time="8760"), topic("brief", expire_after="1")]}).encode())
        for name, attributes in GROUPS.items():
            c.ask(CREATE_GROUPS, {}, json.dumps({"groupConfigList": [{"groupName": name, "attributes": attributes}]}).encode())
        c.ask(COMMIT_OFFSET, queue("late", "brief") | {"commitOffset": 0})
        c.tell_all([message("brief"), message("kept"), message("kept", properties(env="blue"))])
        c.tell_all((COMMIT_OFFSET, queue(group, "kept") | {"commitOffset": 2}, b"") for group in CALM)

    def renew_members(self) -> None:
        for member in self.members:
            member.ask(*heartbeat("first", [*CALM, "base", "lane"]))

    # ---- measuring ----

    def requests(self) -> list[int]:
        """Returns how many requests of other brokers each one has served."""
        return [sum(count for name, count in broker.requests().items() if name not in OF_CLIENTS) for broker in self.brokers]

    def settle(self) -> None:
        """A rate is divided for some seconds after the group's last message. Brokers that never fall silent show in the rows."""
        end, last = time.monotonic() + 25, self.requests()
        while time.monotonic() < end:
            time.sleep(2)
            last, before = self.requests(), last
            if last == before:
                return

    def at_rest(self) -> Usage:
        """The long form spans a registration with the name server. Asking for the metrics is not in the processor time."""
        if self.idle is None:
            self.renew_members()
            requests, asked = self.requests(), time.monotonic()
            before, began = [(broker.written(), broker.cpu()) for broker in self.brokers], time.monotonic()
            time.sleep(2 if self.short else 30)
            after, seconds = [(broker.written(), broker.cpu()) for broker in self.brokers], time.monotonic() - began
            written, cpu = (max(new[i] - old[i] for old, new in zip(before, after, strict=True)) / seconds for i in (0, 1))
            most = max(new - old for old, new in zip(requests, self.requests(), strict=True))
            self.idle = Usage(most / (time.monotonic() - asked), written, cpu * 1000)
        return self.idle

    def mean_requests(self, work: Callable[[], object]) -> tuple[float, float]:
        """Returns the requests that the work causes at an average broker, and its seconds."""
        self.renew_members()
        before, began = sum(self.requests()), time.monotonic()
        work()
        return (sum(self.requests()) - before) / len(self.brokers), time.monotonic() - began

    def read_at_all(self) -> float:
        def work() -> None:
            end = time.monotonic() + (2 if self.short else 10)
            while time.monotonic() < end:
                for member in self.members:
                    pull(member, "paced")
                time.sleep(0.2)

        requests, seconds = self.mean_requests(work)
        return requests / seconds

    def hand_over(self) -> float:
        """A further member joins all groups, until the last broker lists it. The few requests that find that out count, too."""
        [name] = self.new_names(1)

        def is_listed() -> bool:
            states = (json.loads(self.members[-1].ask(GET_HANDOVER, {"consumerGroup": group})[2]) for group in CALM)
            return all(any(member["clientId"] == name and member["listed"] for member in state["members"]) for state in states)

        def work() -> None:
            for broker in self.brokers:
                self.joined.append(Connection(broker.broker, broker.host))
                self.joined[-1].ask(*heartbeat(name, CALM))
            until(is_listed, 120, "the hand-overs have ended")

        requests, seconds = self.mean_requests(work)
        return requests / seconds

    def create_topic(self) -> float:
        names = f"127.0.0.1:{self.server.names}"
        command = [self.server.executable, "admin", "updateTopic", "-n", names, "-c", "DefaultCluster", "-t", *self.new_names(1)]
        return self.mean_requests(lambda: subprocess.run(command, check=True, capture_output=True))[0]

    def rows(self) -> list[Row]:
        return [
            Row("rest: requests", lambda: self.at_rest().requests, "1/s", least=0.5, slow=True),
            Row("rest: written", lambda: self.at_rest().written, "B/s", least=5000, slow=True),
            Row("rest: processor", lambda: self.at_rest().cpu, "ms/s", slow=True),
            Row("create a topic", self.create_topic, "requests", least=2, slow=True),
            Row("rate in use: requests", self.read_at_all, "1/s", least=2, slow=True),
            Row("hand-overs: requests", self.hand_over, "1/s", least=20, slow=True),
        ]
