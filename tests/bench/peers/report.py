"""From measurements to the tables of docs/performance.md and README.md. A ratio is always that of the two figures as they are printed."""

import itertools
import math
import re
import statistics
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Optional

from works import WORKS

Measurement = dict[str, Any]  # contender, work, linger, and figures

NAMES = {
    "crocket": "Crocket",
    "generator": "Crocket",
    "jetstream": "JetStream",
    "kafka": "Kafka",
    "rocketmq": "RocketMQ",
    "secure": "TLS and users",
    "java-client": "Java client",
    "java-batch": "Java client with `autoBatch`",
    "java-sdk": "Java SDK of RocketMQ 5",
    "python": "Crocket",
    "nats-py": "nats-py",
    "confluent-kafka": "confluent-kafka",
    "grpc": "gRPC",
    "floor": "floor",
}
# Those that have Crocket's servers and are compared with other brokers.
CLIENTS = {
    "crocket": "libcrocket",
    "generator": "`crocket bench`",
    "python": "Python",
    **{name: NAMES[name] for name in ("java-client", "java-batch", "java-sdk")},
}
RIVALS = {**dict.fromkeys(CLIENTS, ("jetstream", "kafka")), "generator": ("rocketmq",), "python": ("nats-py", "confluent-kafka")}
UNITS = {
    "rate": "messages/s",
    "p50": "p50, ms",
    "p99": "p99, ms",
    "servers": "server CPU",
    "client": "client CPU",
    "read": "read from disk",
    "wakeups": "wake-ups/s",
    "start": "first acknowledged send, ms",
    "memory": "idle memory, MiB",
}
NONE = "-"


def rounded(value: float, digits: int) -> str:
    if value <= 0:
        return "0"
    value = float(f"{value:.{digits}g}")
    return f"{value:,.{max(0, digits - 1 - math.floor(math.log10(value)))}f}"


def number(text: str) -> float:
    return float(text.replace(",", ""))


def ratio(figure: str, ours: str, theirs: str) -> str:
    """Returns how many times better Crocket is."""
    if NONE in (ours, theirs) or "0" in (ours, theirs):
        return NONE
    return rounded(number(ours) / number(theirs) if figure == "rate" else number(theirs) / number(ours), 2) + "x"


@dataclass(frozen=True)
class Results:
    measurements: Sequence[Measurement]

    def of(self, contender: str, work: str) -> list[Measurement]:
        """Returns the runs with the better linger.ms."""
        runs = [m for m in self.measurements if (m["contender"], m["work"]) == (contender, work)]
        variants = [[m for m in runs if m["linger"] == linger] for linger in {m["linger"] for m in runs}]
        if len(variants) < 2:
            return runs
        figure = WORKS[work].decisive
        return (max if figure == "rate" else min)(variants, key=lambda variant: statistics.median(m[figure] for m in variant))

    def figure(self, contender: str, work: str, figure: str) -> str:
        values = [m[figure] for m in self.of(contender, work) if figure in m]
        if not values:
            return NONE
        return f"{statistics.median(values):.0%}" if figure == "read" else rounded(statistics.median(values), 3)

    def ratio(self, ours: str, theirs: str, work: str, figure: str) -> str:
        return ratio(figure, self.figure(ours, work, figure), self.figure(theirs, work, figure))

    def beside(self, ours: str, theirs: str, work: str, figure: str) -> str:
        times = NONE if ours == theirs else self.ratio(ours, theirs, work, figure)
        return self.figure(theirs, work, figure) + ("" if times == NONE else f" ({times})")

    def failed(self, contender: str, works: Iterable[str]) -> str:
        counts = [m["failed"] for work in works for m in self.of(contender, work) if "failed" in m]
        return f"{sum(counts):,}" if counts else NONE


def table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    lines = ["|" + "".join(f" {cell} |" if cell else " |" for cell in row) for row in (head, *rows)]
    return "\n".join([lines[0], "|" + "---|" * len(head), *lines[1:]]) + "\n"


def only_measured(text: str) -> str:
    """Returns a table without the rows that have no figure; nothing if no row has one."""
    head, line, *rows = text.splitlines(keepends=True)
    kept, title = [], ""
    for row in rows:
        _, first, rest = row.split("|", 2)
        title = first if first.strip() else title  # a block has it only in its first row
        if re.search(r"\| [\d,.]+x?( \(.*?\))? \|", row):
            kept.append(f"|{title or ' '}|{rest}")
            title = ""
    return "".join([head, line, *kept]) if kept else ""


def label(work: str, figure: str) -> str:
    return f"{WORKS[work].title}: {UNITS[figure]}" if WORKS[work].arguments else UNITS[figure]


def by_contender(results: Results, title: str, blocks: Mapping[str, Sequence[str]], figures: Sequence[str]) -> str:
    rows = []
    for work, others in blocks.items():
        for contender in ("crocket", *others):
            linger = next((m["linger"] for m in results.of(contender, work)), None)
            name = NAMES[contender] + ("" if linger is None else f", `linger.ms={linger}`")
            with_ratio = compared_figures(work)
            cells = [results.beside("crocket", contender, work, f) if f in with_ratio else results.figure(contender, work, f) for f in figures]
            ours = contender == "crocket"
            rows.append([WORKS[work].title if ours else "", f"**{name}**" if ours else name, *cells, results.failed(contender, [work])])
    return table([title, "", *(UNITS[figure] for figure in figures), "failed"], rows)


def by_figure(results: Results, title: str, contenders: Sequence[str], rows: Sequence[tuple[str, str]]) -> str:
    lines = []
    for work, figure in rows:
        lines.append([label(work, figure), *(results.beside(contenders[0], contender, work, figure) for contender in contenders)])
    loads = {work for work, _ in rows if WORKS[work].arguments}
    if loads:
        lines.append(["failed", *(results.failed(contender, loads) for contender in contenders)])
    return table([title, *(NAMES[contender] for contender in contenders)], lines)


def headlines(results: Results, title: str, rows: Sequence[tuple[str, str, str]]) -> str:
    labels = {"rate": "messages/s", "p99": "lower p99 latency", "servers": "less server CPU"}
    others = RIVALS[rows[0][0]]
    lines = [
        [f"{CLIENTS[ours]}, {WORKS[work].title}: {labels[figure]}", *(results.ratio(ours, other, work, figure) for other in others)]
        for ours, work, figure in rows
    ]
    return table([title, *(NAMES[other] for other in others)], lines)


def compared_figures(work: str) -> Sequence[str]:
    """The rate of e2e is given, not measured; and a backlog has no latency."""
    return ("p99", "servers") if work == "e2e" else ("rate", "servers") if WORKS[work].reads else ("rate", "p99", "servers")


def behind(results: Results, title: str) -> str:
    """Returns all that was measured in which another broker is better, also what no other table has."""
    rows = []
    for work, (ours, rivals) in itertools.product(WORKS, RIVALS.items()):
        for theirs, figure in itertools.product(rivals, (*compared_figures(work), "client", "wakeups", "start", "memory")):
            times = results.ratio(ours, theirs, work, figure)
            # Clients are compared only in Python, where they are the limit and all are in one language.
            if times != NONE and number(times[:-1]) < 1 and (figure != "client" or ours == "python"):
                mine, other = results.figure(ours, work, figure), results.beside(ours, theirs, work, figure)
                rows.append([label(work, figure), CLIENTS[ours], mine, NAMES[theirs], other])
    nowhere = ["nowhere" if results.measurements else NONE, "", "", "", ""]
    return table([title, "client", "Crocket", "other", "its figure"], rows or [nowhere])


PEERS = ("crocket", "jetstream", "kafka")
JAVA = ("java-client", "java-batch", "java-sdk")
MANY = [("many", "rate"), ("many", "p99"), ("many", "servers")]


def cluster_tables(results: Results) -> dict[str, list[str]]:
    others = PEERS[1:]
    sending = {"many": (*others, "secure", *JAVA, "floor"), "batch": others, "one": (*others, "java-client"), "e2e": others, "requests": ("grpc",)}
    consuming = {"backlog": (*others, "java-client"), **dict.fromkeys(("disk", "groups", "pop"), others)}
    first = [("crocket", *row) for row in (*MANY, ("batch", "rate"), ("backlog", "rate"))] + [(ours, "many", "rate") for ours in JAVA[:2]]
    return {
        "docs/performance.md": [
            by_contender(results, "three replicas", sending, ("rate", "p50", "p99", "servers", "client")),
            by_contender(results, "consuming", consuming, ("rate", "servers", "client", "read")),
            by_figure(results, "idle cluster", PEERS, [("idle", "wakeups")]),
            behind(results, "behind on three replicas"),
        ],
        "README.md": [headlines(results, "three replicas, compared with", first)],
    }


def server_tables(results: Results) -> dict[str, list[str]]:
    bulk = [("batch", "rate"), ("backlog", "rate")]
    python = list(itertools.product(("stream", "backlog", "loop", "handler"), ("rate", "client")))
    return {
        "docs/performance.md": [
            by_figure(results, "own clients", PEERS, [*MANY, *bulk, ("one", "rate"), ("sync", "rate")]),
            by_figure(results, "Python", ("python", *RIVALS["python"]), python),
            by_figure(results, "same client", ("generator", "rocketmq"), [*MANY, *bulk, ("e2e", "p99")]),
            by_figure(results, "empty server", (*PEERS, "rocketmq"), [("start", "start"), ("start", "memory")]),
            behind(results, "behind on one server"),
        ],
        "README.md": [
            headlines(results, "one server, compared with", [("generator", "many", "rate")]),
            headlines(results, "Python, compared with", [("python", work, "rate") for work in ("stream", "backlog", "loop")]),
        ],
    }


def tables(results: Results, replicas: int) -> dict[str, list[str]]:
    """Returns the tables of each file."""
    return cluster_tables(results) if replicas > 1 else server_tables(results)


def replace_table(text: str, new: str) -> str:
    """Replaces the table that has the same first cell."""
    first = new[: new.index("|", 1) + 1]
    changed, count = re.subn(rf"^{re.escape(first)}.*\n(\|.*\n)+", lambda _: new, text, flags=re.MULTILINE)
    if count != 1:
        raise SystemExit(f'{count} tables begin with "{first}", not one')
    return changed


def update_manual(results: Results, replicas: int, checkout: Path) -> None:
    for name, new in tables(results, replicas).items():
        text = (checkout / name).read_text()
        for one in new:
            text = replace_table(text, one)
        (checkout / name).write_text(text)


# Work, figure, ours, theirs, and how many times better ours is to be. None: the figure itself is to be at most that.
AIMS: dict[int, list[tuple[str, str, str, Optional[str], float]]] = {
    3: [
        ("many", "rate", "crocket", "kafka", 5),
        ("many", "rate", "java-client", "kafka", 2),
        ("many", "rate", "java-batch", "kafka", 2),
        ("e2e", "p99", "crocket", "kafka", 5),
        ("e2e", "servers", "crocket", "kafka", 1.3),
        ("many", "rate", "secure", "crocket", 0.7),
        *((work, "rate", "crocket", "kafka", 1.5) for work in ("backlog", "groups", "disk")),
        ("backlog", "servers", "crocket", "kafka", 1.5),
        ("many", "rate", "crocket", "jetstream", 5),
        ("many", "p99", "crocket", "kafka", 3),
        ("many", "servers", "crocket", "floor", 1 / 2.5),
        ("batch", "rate", "crocket", "jetstream", 3.5),
        ("batch", "rate", "crocket", "kafka", 3),
        ("requests", "servers", "grpc", "crocket", 1 / 2),
        ("idle", "wakeups", "crocket", None, 300),
    ],
    1: [
        *((work, "rate", "crocket", "kafka", 2) for work in ("many", "backlog", "batch", "sync")),
        *((work, figure, "python", "confluent-kafka", 1) for work in ("stream", "backlog", "loop") for figure in ("rate", "client")),
        *((work, "rate", "crocket", "jetstream", 3) for work in ("many", "batch", "sync")),
        *((work, "p99", "crocket", peer, 1) for work in ("one", "many", "sync") for peer in PEERS[1:]),
        *((work, "servers", "crocket", peer, 2) for work in ("many", "batch") for peer in PEERS[1:]),
        ("start", "memory", "crocket", None, 4),
    ],
}


def aims(results: Results, replicas: int) -> str:
    rows = []
    for work, figure, ours, theirs, aim in AIMS[replicas]:
        value = results.ratio(ours, theirs, work, figure) if theirs else results.figure(ours, work, figure)
        if value != NONE:
            reached = number(value[:-1]) >= aim if theirs else number(value) <= aim
            who = CLIENTS.get(ours, NAMES[ours]) + (f" to {CLIENTS.get(theirs, NAMES[theirs])}" if theirs else "")
            rows.append([label(work, figure), who, value, f"{aim:g}{'x' if theirs else ''}", "reached" if reached else "missed"])
    return table(["aims", "", "measured", "aim", ""], rows)
