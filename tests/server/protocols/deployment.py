"""The servers of one condition, and what an operator sees of them. The broker that clients know is called "first"."""

import contextlib
import http.client
import json
import re
import signal
import time
from collections import Counter
from pathlib import Path

from harness import machines
from harness.protocols import frames, now_ms
from harness.protocols.remoting import (
    CLUSTER_INFO,
    COMMITTED,
    NO_OFFSET,
    NO_TOPIC,
    NOT_FOUND,
    OFFSET_MOVED,
    POLLING_TIMEOUT,
    PULL,
    ROUTE,
    SEND,
)
from harness.servers import servers
from harness.users import USERS, as_admin, environment, secret_of
from server.tenants.tenant import CREATE_ACL, CREATE_GROUP, CREATE_TOPIC, CREATE_USER, encoded

from .clients import ADMIN, BALLAST, BANKS, CLIENT_HOST, Connection, Remoting

PATIENCE_S, OPERATOR_HOST = 120, "127.0.0.9"
ALL_TOPICS, SET_KEY, MAX_OFFSET, ALL_OFFSETS, ALL_GROUPS, TOPIC_CONFIG = 21, 25, 30, 43, 201, 351
BROKER = {
    "mappedFileSizeCommitLog": 16 << 20,
    "enableLmq": "true",
    "enableMultiDispatch": "true",
    "recallMessageEnable": "true",
    "metricsExporterType": "PROM",
    "eventLoops": 1,
    # A busy machine must not cause an overload, a failover or a question about a transaction.
    "waitTimeMillsInSendQueue": 0,
    "osPageCacheBusyTimeOutMills": 600000,
    "brokerNotActiveTimeoutMillis": 600000,
    "transactionTimeOut": 600000,
}


def until(condition, what):
    machines.until(condition, PATIENCE_S, what, every=0.03)


class Member:
    def __init__(self, folder, offset, command, keys, names):
        self.folder, self.offset, self.command, self.keys, self.names = folder, offset, command, keys, names
        self.broker_name = keys.get("brokerName")
        self.remoting, self.grpc = (f"127.0.0.1:{port + offset}" for port in (10911 if self.broker_name else 8080, 8081))
        self.http = f"127.0.0.1:{8085 + offset}"
        self.keys |= dict(httpPort=8085) if self.broker_name or "proxy" in command else {}
        self.start()

    def start(self, **keys):
        command = f"{self.command} --port-offset {self.offset}"
        self.process, self.connection = servers.start(self.folder, command, env=environment("inner", self.names), **self.keys | keys), None

    def runs(self):
        return self.process.poll() is None

    @contextlib.contextmanager
    def suspended(self):
        machines.suspend(self.process)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)

    def audit_lines(self):
        """Returns those about the clients, without time and level."""
        return re.findall(rf" audit +(.*{re.escape(CLIENT_HOST)}.*)", self.process.log())

    # ---- brokers ----

    def ask(self, *request, **more):
        self.connection = self.connection or Connection(self.remoting, ADMIN, OPERATOR_HOST)
        return self.connection.ask(*request, **more)

    def set(self, key, value):
        self.ask(SET_KEY, {}, f"{key}={value}".encode())

    def put_topic(self, topic, attributes="", queues=1):
        self.ask(CREATE_TOPIC, dict(topic=topic, readQueueNums=queues, writeQueueNums=queues, perm=6, attributes=attributes))

    def put_group(self, group, **settings):
        self.ask(CREATE_GROUP, {}, encoded(dict(settings, groupName=group)))

    def put_users(self):
        """Permissions hold only for the clients' address, so a broker that sees that of a server refuses the request."""
        everything = "Topic:*", "Group:*"
        for user, resources in ("shop", everything), *((bank.user, everything) for bank in BANKS.values()), ("guest", ["Topic:guests"]):
            entries = [dict(resource=resource, actions=["All"], decision="Allow", sourceIps=[CLIENT_HOST]) for resource in resources]
            self.ask(CREATE_USER, dict(username=user), encoded(dict(username=user, password=secret_of(user))))
            self.ask(CREATE_ACL, dict(subject=f"User:{user}"), encoded(dict(subject=f"User:{user}", policies=[dict(entries=entries)])))

    def send(self, topic, body, **properties):
        return self.ask(SEND, Remoting.send_fields(topic, dict(properties, UNIQ_KEY=f"{time.time_ns():032X}")), body.encode())[1]

    def records(self, topic, queues=(0,)):
        """Returns all messages of a topic, as a tool reads them."""
        found = []
        how = dict(consumerGroup="TOOLS_CONSUMER", topic=topic, maxMsgNums=32, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subVersion=0)
        for queue in queues:
            code = offset = 0
            while code == 0:
                where = dict(queueId=queue, queueOffset=offset, subscription="*")
                code, fields, data = self.ask(PULL, how | where, good=(0, NO_TOPIC, NOT_FOUND, OFFSET_MOVED))
                found += frames.records(data)
                offset = fields.get("nextBeginOffset")
        return found

    def ballast(self):
        """Returns how many messages that topic has."""
        return int(self.ask(MAX_OFFSET, dict(topic=BALLAST, queueId=0))[1]["offset"])

    def committed(self, topic):
        fields = dict(consumerGroup=topic, topic=topic, queueId=0, setZeroIfNotFound=False)
        return int(self.ask(COMMITTED, fields, good=(0, NO_OFFSET))[1].get("offset", -1))

    def pop(self, code, topic, **how):
        """Returns the bodies that another consumer of the group gets."""
        how |= dict(consumerGroup=topic, topic=topic, queueId=-1, maxMsgNums=32, maxMsgNum=32, invisibleTime=600000, pollTime=0, initMode=0)
        data = self.ask(code, dict(how, bornTime=now_ms() + 600000, attemptId="another"), good=(0, NOT_FOUND, POLLING_TIMEOUT))[2]
        return [record["body"] for record in frames.records(data)]

    def counts(self):
        """Returns the counts of rocketmq_rpc_latency_milliseconds by protocol, request and response."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", 5557 + self.offset, timeout=PATIENCE_S)) as connection:
            connection.request("GET", "/metrics")
            text = connection.getresponse().read().decode()
        counts = Counter()
        for written, count in re.findall(r"\nrocketmq_rpc_latency_milliseconds_count{(.*)} (\d+)", text):
            labels = dict(re.findall(r'(\w+)="(.*?)"', written))
            counts[labels["protocol_type"], labels["request_code"], labels["response_code"]] += int(count)
        return counts


class Cluster:
    def __init__(self, number):
        self.folder, self.offset, self.servers = Path(f"cluster-{number}"), 50 * number, {}
        self.names, self.controller = (f"127.0.0.1:{port + self.offset}" for port in (9876, 9878))
        self.stores = ["first"]  # the brokers whose messages and offsets count: no slave of a living master
        self.queue_counts = {}
        self.folder.mkdir()

    def admin(self, command, check=True):
        return as_admin(*command.split(), check=check, names=self.names)

    def start(self, name, command, keys):
        folder, is_proxy = self.folder / name, command == "proxy"
        brokers = sum(bool(server.broker_name) for server in self.servers.values())
        offset = self.offset + (0 if command in ("namesrv", "controller") else 10 * brokers)
        options = " --advertise 127.0.0.1" * (command in ("broker", "proxy")) + f" --data {folder}" * (not is_proxy)
        self.servers[name] = Member(folder, offset, command + options, keys, self.names)
        return self.servers[name]

    def start_broker(self, name, broker_name="broker-a", **keys):
        broker = self.start(name, "broker", USERS | BROKER | dict(keys, brokerName=broker_name))
        until(lambda: broker.remoting.encode() in self.ask_names(CLUSTER_INFO, {}), f"{name} is registered")
        return broker

    def ask_names(self, *request):
        with contextlib.closing(frames.Connection(self.names, PATIENCE_S)) as connection:
            return connection.ask(*request, good=(0, NO_TOPIC))[2]

    def masters(self):
        table = frames.loads(self.ask_names(CLUSTER_INFO, {}))["brokerAddrTable"]
        return {name: data["brokerAddrs"].get("0") for name, data in table.items()}

    def wait_for_route(self, topic):
        until(lambda: self.ask_names(ROUTE, dict(topic=topic)), f"{topic} has a route")

    def brokers(self):
        return {name: server for name, server in self.servers.items() if server.broker_name and server.runs()}

    def broker_named(self, broker_name):
        return next(name for name, server in self.servers.items() if server.broker_name == broker_name)

    def queues(self, topic):
        return self.queue_counts.get(topic, 1)

    def places(self, topic):
        """Returns for each queue of a moved topic its first and its last place, as (broker, queue)."""
        config = json.loads(self.servers[self.stores[0]].ask(TOPIC_CONFIG, dict(topic=topic))[2])
        queues = [re.findall(r"([\w-]+)/(\d+)@", queue) for queue in config["attributes"]["queue.places"].split(";")[1:]]
        return {(places[0][0], int(places[0][1])): (places[-1][0], int(places[-1][1])) for places in queues}
