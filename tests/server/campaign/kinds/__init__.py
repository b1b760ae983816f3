"""The kinds of messages, one in each file: a subclass of Kind that is called Case. The first line of its file is its name in the table."""

import json
import time

from harness.protocols import FAILURES, Refused, now_ms, patiently
from harness.protocols.libraries import LIBRARIES

from ..ledger import Ledger, Must

CREATE_TOPIC, CREATE_GROUP = 17, 200
PRECISION_MS = 1000  # timerPrecisionMs: a timed message can come so much early
COUNT = 4  # messages of each sort
REMOTING = ("remoting", "remoting-proxy")
GRPC = ("grpc", "grpc-proxy")
HTTP = ("http", "http-proxy")
POPPING = (*GRPC, *HTTP, "java-sdk")  # their consumers always pop
ALL = (*REMOTING, *GRPC, *HTTP, "libcrocket")
ALL_BUT_HTTP = tuple(protocol for protocol in ALL if protocol not in HTTP)
KEEP_THE_LOG = "full_stop", "rolling_restart", "switch_master", "partition", "hang", "all_die", "replace_machines", "rebuild_queues"


class Kind:
    """One kind of message through one protocol, with a topic and a group of its own."""

    protocols = ALL
    others = ""  # why the other protocols are left out
    without = {}  # the unmodified clients that the long form leaves out, and why
    in_order = False  # their listeners are orderly
    attributes = ""  # of the topic
    group_settings = {}
    queues = 1
    waits = False  # its messages are not in their topic yet, so they outlive the retention time of the log
    outlives_log = False  # its topic has a longer retention than the log
    lives_as_retry = False  # its originals count as read, and only their retries are still owed
    is_long_lived = False  # commands have to keep even its consumed messages
    hidden = 0  # so many of its messages are purged, or expire as their topic says
    ends_as = "consumed"  # what the tools have to say of a delivered message: or "deadLetter", or "open" if it is not acknowledged
    needs_move = False  # only operations that move topics have it
    has_messages = True  # otherwise the tools have nothing to say of it
    send_meanwhile = None  # a method that sends one message, called again and again during the operation

    def __init__(self, trial, kind, protocol, number):
        self.trial, self.kind, self.protocol = trial, kind, protocol
        self.client, self.admin = trial.client(protocol, self), trial.remoting()
        self.topic = f"{kind}-{protocol}-{number}"
        self.group = f"g-{self.topic}"
        self.is_excused = False  # a documented limit has released some of its promises
        self.ledger = Ledger()
        self.quiet_ms = 0  # by then what must stay away would have come
        self.problem = ""  # the last failure of a call

    @classmethod
    def libraries(cls):
        return tuple(library for library in LIBRARIES if library not in cls.without)

    def stays_in_its_log(self, *also):
        """Whether its replica group goes on with the same log after each operation, or the operation is one of the given ones."""
        return all(type(one).__module__.rpartition(".")[2] in (*KEEP_THE_LOG, *also) for one in self.trial.operations)

    def homes(self):
        masters = self.admin.masters()
        if not masters.keys() >= set(self.trial.homes):
            raise Refused(f"only {sorted(masters)} have masters")
        return [masters[name] for name in self.trial.homes]

    def create_topic(self):
        fields = dict(topic=self.topic, defaultTopic="TBW102", readQueueNums=self.queues, writeQueueNums=self.queues, perm=6)
        for address in self.homes():
            self.admin.ask(address, CREATE_TOPIC, dict(fields, topicFilterType="SINGLE_TAG", order=False, attributes=self.attributes))

    def create_group(self):
        for address in self.homes():
            self.admin.ask(address, CREATE_GROUP, {}, json.dumps(dict(groupName=self.group, **self.group_settings)).encode())

    def prepare_cluster(self):
        """What the commands of other kinds must not see half done."""

    def prepare(self):
        patiently(self.create_topic)
        patiently(self.create_group)
        patiently(lambda: self.admin.writer(self.topic))
        patiently(self.collect)  # on older releases a group that pops begins at the end of the queue

    def bodies(self, sort):
        return [f"{self.topic} {sort} {number}" for number in range(COUNT)]

    def accounted_topic(self):
        return self.topic

    def send(self, body, must=Must.COME, seconds=40, **options):
        """The messages of a sort have one key."""
        options.setdefault("key", "-".join(body.split()[:-1]))
        self.ledger.promise(body, Must.NOTHING, key=options["key"])
        sent = patiently(lambda: self.client.send(self.topic, body, **options), seconds)
        self.ledger.promise(body, must, not_before_ms=max(0, options.get("at_ms", 0) - PRECISION_MS), ordered="order" in options)
        return sent

    def take_all(self, take, sort="taken", who="a consumer", seconds=90, **options):
        """Sends messages, and has a consumer take them. They have to come once more."""

        def take_some():
            for message in take():  # what one broker has given counts even if the request to the next one fails
                missing.discard(message.body)

        missing = {self.send(body, **options).body for body in self.bodies(sort)}
        end = time.monotonic() + seconds
        while missing:
            assert time.monotonic() < end, f"before the operation {who} does not get {sorted(missing)}"
            patiently(take_some)
        return self.bodies(sort)

    def later_ms(self, part):
        """Returns a time during the operation (a part below 1) or after it, and waits for it in the end."""
        due = now_ms() + int(self.trial.operation_s * part * 1000)
        self.quiet_ms = max(self.quiet_ms, due + 2500)
        return due

    def begin(self):
        """Leaves messages pending before the operation."""
        for body in self.bodies("sent"):
            self.send(body)

    def end(self):
        """Called right after the operation."""

    def excuse(self, operation):
        """Releases the promises that the manual does not make for this kind."""

    def delivered(self):
        """Returns what a consumer gets now."""
        return self.client.consume(self.topic, self.group)

    def collect(self):
        for message in self.delivered():
            self.ledger.deliver(message.body, message.stored_ms)

    def violations(self):
        """Returns the bodies for each way in which a promise is broken in the end."""
        return self.ledger.violations()

    def is_settled(self):
        try:
            self.collect()
        except FAILURES as failure:
            self.problem = str(failure)
            return False
        return not self.ledger.missing() and now_ms() >= self.quiet_ms
