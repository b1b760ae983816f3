"""Topics in two regions that are created, deleted, grown and switched, each with a ledger: for the scenario "regions".

Whenever the audit passes for a topic and shows no lag, its copy is read, and must have exactly what the ledger has. A finding is mended as its remedy says.
"""

import itertools
from dataclasses import dataclass, field

from harness.cluster import run, until
from harness.protocols import FAILURES, frames, now_ms, patiently
from harness.protocols.remoting import NO_TOPIC, NOT_FOUND, OFFSET_MOVED, PULL, RETRY_AT_ONCE, SEND, Remoting

CHANGES = ("new_topic", "recreate_topic", "more_queues", "spread_topic", "delete_topic", "delete_copy", "new_broker", "switch_topics", "hasty_switch")
GROUP, MOST_TOPICS, MOST_QUEUES = "readers", 4, 8
SETTLE_S = 120
CREATE_TOPIC, TOPIC_CONFIG = 17, 351


@dataclass
class Topic:
    name: str
    home: str
    brokers: set[str]  # their letters
    queues: int = 2
    attempted: set[str] = field(default_factory=set)  # since it was last created
    acknowledged: set[str] = field(default_factory=set)
    consumed: set[str] = field(default_factory=set)


class ChangingTopics:
    def __init__(self, cluster, sides, audit, dice):
        """sides: for each its name servers, and a machine with a broker that has not started. audit returns what --status says."""
        self.cluster, self.audit, self.dice = cluster, audit, dice
        self.names = {side: names for side, (names, _) in sides.items()}
        self.spares = {side: spare for side, (_, spare) in sides.items()}
        self.clients = {side: Remoting(names) for side, names in self.names.items()}
        self.topics, self.numbers = {}, itertools.count()
        self.comparisons = self.mended = 0

    def other(self, side):
        return next(other for other in self.names if other != side)

    def master(self, side, letter):
        name, masters = f"{side}-broker-{letter}", {}
        until(lambda: masters.update(patiently(self.clients[side].masters)) or name in masters, SETTLE_S, f"{name} has a master")
        return masters[name]

    # ---- clients ----

    def send(self, topic, count):
        for _ in range(count):
            letter, body = self.dice.choice(sorted(topic.brokers)), f"{topic.name} {next(self.numbers)}"
            fields = dict(a=GROUP, b=topic.name, c="TBW102", d=1, e=self.dice.randrange(topic.queues), f=0, g=now_ms(), h=0, j=0, m=False)
            topic.attempted.add(body)
            patiently(lambda letter=letter, fields=fields, body=body: self.clients[topic.home].ask(self.master(topic.home, letter), SEND, fields, body.encode()), SETTLE_S)
            topic.acknowledged.add(body)

    def consume(self, topic, most):
        """The group asks the name servers of either region."""
        client = self.clients[self.dice.choice(sorted(self.clients))]
        patiently(lambda: topic.consumed.update(message.body for message in client.consume(topic.name, GROUP, most)), SETTLE_S)

    def use(self):
        if not self.topics:
            self.new_topic("east")
        for topic in self.topics.values():
            self.send(topic, self.dice.randrange(12))
            self.consume(topic, self.dice.randint(1, 3))

    def stored(self, side, name):
        """Reads the brokers of a region, as only tools may in a standby."""
        client, bodies = self.clients[side], set()
        for address in client.masters().values():
            code, _, config = client.ask(address, TOPIC_CONFIG, dict(topic=name), good=(0, NO_TOPIC))
            for queue in range(frames.loads(config)["readQueueNums"] if code == 0 else 0):
                how = dict(consumerGroup="TOOLS_CONSUMER", topic=name, queueId=queue, maxMsgNums=256, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0)
                offset, before = 0, -1
                while offset > before:
                    fields = dict(how, queueOffset=offset, subVersion=0, subscription="*", expressionType="TAG")
                    _, said, records = client.ask(address, PULL, fields, good=(0, NOT_FOUND, RETRY_AT_ONCE, OFFSET_MOVED))
                    bodies.update(record["body"] for record in frames.records(records))
                    before, offset = offset, int(said["nextBeginOffset"])
        return bodies

    # ---- changes ----

    def create(self, topic):
        fields = dict(topic=topic.name, defaultTopic="TBW102", readQueueNums=topic.queues, writeQueueNums=topic.queues, perm=6, topicFilterType="SINGLE_TAG", order=False)
        for letter in topic.brokers:
            patiently(lambda letter=letter: self.clients[topic.home].ask(self.master(topic.home, letter), CREATE_TOPIC, fields))

    def delete(self, side, name):
        self.cluster.admin("deleteTopic", "-n", self.names[side], "-c", "DefaultCluster", "-t", name)

    def any_topic(self):
        return self.topics[self.dice.choice(sorted(self.topics))]

    def new_topic(self, side):
        if len(self.topics) == MOST_TOPICS:
            self.delete_topic(side)
        topic = Topic(f"changing-{next(self.numbers)}", side, {self.dice.choice("abc")})
        self.topics[topic.name] = topic
        self.create(topic)
        self.send(topic, 10)

    def recreate_topic(self, _):
        """The new one gets more messages than the old one had, so that no offset gives it away."""
        old = self.any_topic()
        self.delete(old.home, old.name)
        topic = self.topics[old.name] = Topic(old.name, old.home, old.brokers, old.queues)
        self.create(topic)
        self.send(topic, min(2 * len(old.acknowledged) + 10, 150))

    def more_queues(self, _):
        topic = self.any_topic()
        topic.queues = min(topic.queues + 2, MOST_QUEUES)
        self.create(topic)
        self.send(topic, 20)

    def spread_topic(self, _):
        topic = self.any_topic()
        topic.brokers.add(self.dice.choice("abc"))
        self.create(topic)
        self.send(topic, 20)

    def delete_topic(self, _):
        topic = self.topics.pop(self.any_topic().name)
        self.check_consumed(topic)
        self.delete(topic.home, topic.name)

    def delete_copy(self, _):
        topic = self.any_topic()
        self.delete(self.other(topic.home), topic.name)

    def new_broker(self, _):
        """The first one has no counterpart until the remedy adds it."""
        topic = self.any_topic()
        self.start_spare(topic.home)
        topic.brokers.add("d")
        self.create(topic)
        self.send(topic, 20)

    def start_spare(self, side):
        if self.spares[side].process is None:
            self.spares[side].start()
        self.master(side, "d")

    def switch_topics(self, side, must=True):
        done = run(self.cluster.crocket, "mirror", "switch", "--to", self.names[side], "--topics", "changing-*", check=False, seconds=SETTLE_S)
        said = done.stdout + done.stderr
        assert not must or done.returncode == 0 or "has no mirrored topics" in said, said
        for topic in self.topics.values():
            if f"topic {topic.name} " not in said and "is the primary region of" in said:
                topic.home = side
        return f"{said.count(' stays where it is')} topics stay"

    def hasty_switch(self, side):
        """A switch right after a change, before the mirror has seen it: it loses nothing, or refuses."""
        change = self.dice.choice((self.recreate_topic, self.more_queues, self.spread_topic, self.delete_copy, self.new_broker))
        change(side)
        said = self.switch_topics(side, must=False)
        for topic in self.topics.values():
            lost = topic.acknowledged - patiently(lambda topic=topic: self.stored(topic.home, topic.name))
            assert not lost, f"after {change.__name__} and a switch the home of {topic.name} lacks {sorted(lost)[:5]}"
        return f"{change.__name__}, {said}"

    def change(self, name, side):
        return getattr(self, name)(side)

    # ---- the audit and the ledger ----

    def compare(self):
        """Returns the findings, and whether the audit passes for all topics."""
        audit = self.audit()
        findings = [f for f in audit.get("findings", ()) if f["weight"] != "note" and f["topic"].startswith("changing-")]
        passing = {row["topic"] for row in audit.get("topics", ()) if row["messagesBehind"] == 0} - {f["topic"] for f in findings}
        for topic in (self.topics[name] for name in passing & self.topics.keys()):
            try:
                masters = set(self.clients[self.other(topic.home)].masters())
                copy = self.stored(self.other(topic.home), topic.name)
            except FAILURES:
                masters = set()
            if not masters >= {f"{self.other(topic.home)}-broker-{letter}" for letter in topic.brokers}:  # a failover has begun since
                passing.discard(topic.name)
                continue
            assert topic.acknowledged <= copy <= topic.attempted, f"the audit passes, but the copy of {topic.name} differs in {sorted(copy ^ topic.acknowledged)[:5]}"
            self.comparisons += 1
        return findings, bool(audit) and not findings and self.topics.keys() <= passing

    def mend(self, finding):
        name = finding["topic"]
        if finding["check"] == "deleted" and name not in self.topics:
            for side in self.names:
                self.delete(side, name)
        elif finding["check"] == "diverged":
            self.delete(self.other(self.topics[name].home), name)
        elif finding["check"] == "broker":
            self.start_spare(self.other(self.topics[name].home))
        else:
            return
        self.mended += 1

    def settle(self):
        findings = []

        def passes():
            findings[:], all_pass = self.compare()
            for finding in findings:
                self.mend(finding)
            return all_pass

        try:
            until(passes, SETTLE_S, "the audit passes again")
        except TimeoutError as error:
            raise TimeoutError(f"{error}: {findings}") from error

    def check_consumed(self, topic):
        def has_all():
            self.consume(topic, 256)
            return topic.acknowledged <= topic.consumed

        until(has_all, 30, f"the group gets all of {topic.name}")

    def finish(self):
        for topic in self.topics.values():
            self.check_consumed(topic)
        return f"{self.comparisons} copies compared with their ledgers when the audit passed, {self.mended} findings mended"
