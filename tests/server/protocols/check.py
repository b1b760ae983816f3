"""Runs the cells of one condition, and compares each with its outcome in the table."""

import re
import time
from collections import Counter

from harness.servers import servers

from . import codes
from .clients import BALLAST, CLIENT_HOST, SERVED_BY_PROXY, Refused
from .deployment import Cluster


def label(name):
    return re.sub(r"(?<=[a-z])(?=[A-Z])", "_", name).lower()


class Cell:
    def __init__(self, condition, operation, outcome):
        self.condition, self.operation, self.outcome = condition, operation, outcome
        self.cluster, self.client, self.faults = operation.cluster, operation.client, []
        self.refused_by_proxy = condition.refused_by_proxy and operation.protocol in SERVED_BY_PROXY

    def __str__(self):
        return f"{label(type(self.operation).__name__).replace('_', ' ')}, {self.operation.protocol}"

    def attempt(self, step):
        try:
            return step()
        except Refused:
            return None
        except (AssertionError, OSError) as error:
            return self.faults.append(f"{type(error).__name__}: {error}")

    def cause_of(self, response):
        """Returns OK or the expected cause; None for any other response."""
        causes = codes.OK, self.outcome.cause
        return next((cause for cause in causes if response.code == self.client.code_of(cause) and cause.text in response.text), None)

    def check_responses(self):
        responses, cause = self.client.responses, self.outcome.cause
        for code, text in {(response.code, response.text) for response in responses if not self.cause_of(response)}:
            self.faults.append(f"response {code}: {text}")
        if not self.faults and cause not in map(self.cause_of, responses):
            self.faults.append(f"served instead of refused with {self.client.code_of(cause)}")
        if not self.faults and cause == codes.NO_PERMISSION and f" from {CLIENT_HOST}," not in responses[-1].text:
            self.faults.append(f"the refusal lacks the client's address: {responses[-1].text}")

    def check_audit(self, lines):
        """lines: what the servers have logged meanwhile, as (server, text)."""
        outcome, last = self.outcome, self.client.responses[-1]
        line = outcome.audit.format(client=CLIENT_HOST, request=getattr(last.request, self.client.name), text=last.text)
        servers = [outcome.at] + ["proxy"] * self.refused_by_proxy
        right = [[(server, line)] for server in servers if line] + [[]] * (not outcome.waits)
        if [(server, re.sub(r" \(\d+ more like this\)$", "", text)) for server, text in lines] not in right:
            self.faults.append(f"audit lines {lines} instead of {right[0]}")

    def wanted_counts(self):
        """Servers speak Remoting with each other. A proxy has no metrics, and whether it still uses a former master is left open."""
        counts = Counter()
        for response in self.client.responses * (not self.refused_by_proxy):
            ways = {self.outcome.at: "remoting"} | ({} if self.client.proxied else {response.broker: self.client.name})
            for broker, protocol in ways.items():
                request, code = (getattr(what, protocol) for what in (response.request, self.cause_of(response)))
                counts[broker, protocol, label(request), codes.RESPONSES[code]] += 1
        return counts

    def check_metrics(self, grown):
        wanted = self.wanted_counts()
        got = {key: count for key, count in grown.items() if key[:3] in {one[:3] for one in wanted}}
        if got != wanted:
            self.faults.append(f"metrics {got} instead of {dict(wanted)}")

    def check_effect(self):
        if self.operation.is_seen_at:
            seen = [name for name in self.cluster.stores if self.operation.is_seen_at(self.cluster.servers[name])]
            wanted = [self.outcome.at] * (self.outcome.cause == codes.OK)
            assert seen == wanted, f"has had its effect at {seen} instead of {wanted}"


def counts(cluster):
    return Counter({(name, *key): count for name, broker in cluster.brokers().items() for key, count in broker.counts().items()})


def audit_lines(cluster):
    return Counter((name, line) for name, server in cluster.servers.items() for line in server.audit_lines())


def act(cluster, cells):
    before, logged, last_second = counts(cluster), audit_lines(cluster), 0
    for cell in cells:
        if cell.outcome.waits:
            time.sleep(max(0, last_second + 1.05 - time.time()))
        cell.client.responses.clear()
        cell.attempt(cell.operation.act)
        last_second = int(time.time())
        after, lines = counts(cluster), audit_lines(cluster)
        cell.check_responses()
        if not cell.faults:
            cell.check_audit(list((lines - logged).elements()))
            cell.check_metrics(after - before)
        before, logged = after, lines


def prepare(cluster, condition, operations):
    cluster.start("names", "namesrv", {})
    condition.start()
    cluster.start("proxy", "proxy", dict(eventLoops=1))
    home = cluster.servers[condition.home]
    home.put_topic(BALLAST)
    for operation in operations:
        operation.create(home)
    for operation in operations:
        cluster.wait_for_route(operation.topic)
    for operation in operations:
        operation.client.broker = condition.home
        operation.client.find_route()
        operation.prepare()
        operation.client.broker = "first"


def run(number, condition_class, rows):
    """Returns the cells, with their faults."""
    cluster = Cluster(number)
    condition = condition_class(cluster)
    cases = [(kind, protocol, outcome) for kind, outcome in rows.items() for protocol in outcome.protocols if protocol in kind.protocols]
    cells = [Cell(condition, kind(cluster, protocol, f"{kind.__name__}-{i}"), outcome) for i, (kind, protocol, outcome) in enumerate(cases)]
    operations = [cell.operation for cell in cells]
    try:
        prepare(cluster, condition, operations)
        condition.begin(operations)
        running = list(cluster.brokers().values()) + [cluster.servers["proxy"]]
        act(cluster, cells)
        condition.end()
        for cell in cells:
            cell.attempt(cell.check_effect)
        assert all(server.runs() for server in running), "a server has ended"
    finally:
        servers.stop()
    return cells
