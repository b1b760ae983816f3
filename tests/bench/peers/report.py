"""From measurements to the tables of docs/performance.md and README.md. A ratio is always that of the two figures as they are printed."""

import itertools
import math
import re
import statistics
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from works import CONSUMING, EVENTS, INTERLEAVED, SENDING, WORKS, Stage, Work

Measurement = dict[str, Any]  # contender, work, linger, and figures
Rows = Mapping[str, Sequence[str]]  # the contenders of each work

BOTH = ("crocket", "kafka")
PYTHON = ("python", "confluent-kafka")
JSON = {work.name: ("crocket", "kafka-zstd") for work in EVENTS}
# What the manual shows, and so what a run measures without --all; by replicas.
MANUAL: dict[int, Rows] = {
    3: {
        "window": (*BOTH, "kafka-tuned", "default"),
        "many": (*BOTH, "jetstream", "java-client", "java-batch", "default"),
        "backlog": (*BOTH, "java-client"),
        **dict.fromkeys(("small", "keys", "shards", "far", "e2e", "disk", "pop", "far-pop"), BOTH),
        **JSON,
    },
    1: {
        "start": (*BOTH, "jetstream", "rocketmq"),
        "window": (*BOTH, "kafka-tuned", "default"),
        "many": (*BOTH, "default", "generator", "rocketmq"),
        "sync": BOTH,
        "produce": PYTHON,
        "stream": PYTHON,
        "backlog": PYTHON,
        **{work.name: (*BOTH, "rocketmq") for work in INTERLEAVED},
        **JSON,
    },
}
# The rows of README.md: what it says, the replicas, the work, and the contenders of Crocket and of the other broker.
HEADLINES = (
    ("Sending with `SYNC_FLUSH`, and each client's default settings", 3, "window", "default", "kafka"),
    ("Sending with `ASYNC_FLUSH`, and each client's default settings", 3, "window", *BOTH),
    ("Sending with `ASYNC_FLUSH`, and Kafka tuned for large batches", 3, "window", "crocket", "kafka-tuned"),
    ("Sending with `ASYNC_FLUSH`, 128 messages at a time, each in its own request", 1, "many", "generator", "rocketmq"),
    ("Reading a low-volume topic from disk (1 % of the traffic; calculated for a cloud disk)", 1, "hundredth", *BOTH),
)

NAMES = {
    "crocket": "Crocket",
    "generator": "Crocket",
    "jetstream": "JetStream",
    "kafka": "Kafka",
    "kafka-tuned": "Kafka, large batches",
    "kafka-zstd": "Kafka, zstd and large batches",
    "rocketmq": "RocketMQ",
    "default": "Crocket, default `SYNC_FLUSH`",
    "secure": "Crocket, TLS and users",
    "java-client": "Crocket, Java client",
    "java-batch": "Crocket, Java client with `autoBatch`",
    "java-sdk": "Crocket, Java gRPC client",
    "python": "Crocket",
    "nats-py": "nats-py",
    "confluent-kafka": "confluent-kafka",
    "grpc": "Crocket, gRPC",
    "floor": "Floor",
}
# Those that have Crocket's servers and are compared with other brokers.
CLIENTS = {
    "crocket": "libcrocket",
    "default": "`SYNC_FLUSH`",
    "generator": "`crocket bench`",
    "python": "Python",
    **{name: NAMES[name].removeprefix("Crocket, ") for name in ("java-client", "java-batch", "java-sdk")},
}
RIVALS = {
    **dict.fromkeys(CLIENTS, ("jetstream", "kafka", "kafka-tuned", "kafka-zstd")),
    "generator": ("rocketmq",),
    "python": ("nats-py", "confluent-kafka"),
}
UNITS = {
    "rate": "messages/s",
    "p50": "latency p50, ms",
    "p99": "latency p99, ms",
    "servers": "server CPU",
    "client": "client CPU",
    "read": "read from disk",
    "reads": "reads per message",
    "bytes": "bytes per message",
    "written": "disk bytes",
    "network": "network bytes",
    "wakeups": "wake-ups/s",
    "start": "first acknowledged send, ms",
    "memory": "idle memory, MiB",
}
NONE = "-"
TIE = 0.9  # from this ratio on Crocket is not behind; docs/performance.md says so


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


def amended(earlier: Sequence[Measurement], new: Sequence[Measurement]) -> list[Measurement]:
    """A row that is measured again loses all its earlier runs."""
    repeated = {(m["contender"], m["work"]) for m in new}
    return [*(m for m in earlier if (m["contender"], m["work"]) not in repeated), *new]


@dataclass(frozen=True)
class Results:
    measurements: Sequence[Measurement]

    def rows(self) -> Rows:
        return {work: [contender for contender in NAMES if self.of(contender, work)] for work in WORKS}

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

    def failed(self, contender: str, work: str) -> str:
        counts = [m["failed"] for m in self.of(contender, work) if "failed" in m]
        return f"{sum(counts):,}" if counts else NONE


def capital(text: str) -> str:
    return text[:1].upper() + text[1:]


def table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Each heading and each row begins with a capital."""
    lines = [f"| {capital(' | '.join(row))} |" for row in ([capital(one) for one in head], *rows)]
    return "\n".join([lines[0], "|" + "---|" * len(head), *lines[1:]]) + "\n"


def has_rows(text: str) -> bool:
    return text.count("\n") > 2


def label(work: str, figure: str) -> str:
    return f"{WORKS[work].title}: {UNITS[figure]}" if WORKS[work].arguments else UNITS[figure]


def rivals(ours: str, work: str) -> Sequence[str]:
    """RocketMQ is timed with crocket bench. In the other works it stands beside all the rest."""
    is_timed = WORKS[work] in (*SENDING, *EVENTS, *CONSUMING)
    return RIVALS[ours] if is_timed else (*RIVALS[ours], "rocketmq")


def reference(contender: str, work: str) -> str:
    """Returns the contender of Crocket that its ratios refer to."""
    return next((ours for ours in ("crocket", "generator", "python") if contender in (ours, *rivals(ours, work))), "crocket")


def block_title(work: str, ours: str) -> str:
    return WORKS[work].title + ("" if ours == "crocket" else f", {CLIENTS[ours]}")


def compared_figures(work: str) -> Sequence[str]:
    """The rate of e2e is given, not measured. A backlog has no latency, and that of a default window only tells how large it is."""
    if work == "e2e":
        return ("p99", "servers")
    if WORKS[work].events:
        return ("rate", "servers", "written", "network")
    has_latency = WORKS[work].stage is Stage.SENDING and WORKS[work].arguments.get("under")
    return ("rate", "p99", "servers") if has_latency else ("rate", "servers")


def cell(results: Results, contender: str, work: str, figure: str) -> str:
    if figure == "failed":
        return results.failed(contender, work)
    if figure in compared_figures(work):
        return results.beside(reference(contender, work), contender, work, figure)
    return results.figure(contender, work, figure)


def by_contender(results: Results, title: str, rows: Rows, works: Iterable[Work], figures: Sequence[str]) -> str:
    lines = []
    for work, ours in itertools.product(works, CLIENTS):
        block = [contender for contender in rows.get(work.name, ()) if reference(contender, work.name) == ours]
        for contender in block:
            linger = next((m["linger"] for m in results.of(contender, work.name)), None)
            name = NAMES[contender] + (", `linger.ms=0`" if linger == 0 else "")
            cells = (cell(results, contender, work.name, one) for one in figures)
            lines.append([block_title(work.name, ours), f"**{name}**" if contender == ours else name, *cells])
    return table([title, "system", *(UNITS.get(figure, figure) for figure in figures)], lines)


def by_figure(results: Results, title: str, rows: Rows, work: str, figures: Sequence[str]) -> str:
    contenders = rows.get(work, ())
    lines = [[UNITS[figure], *(results.beside("crocket", one, work, figure) for one in contenders)] for figure in figures if contenders]
    return table([title, *(NAMES[contender] for contender in contenders)], lines)


def full_title(work: str, ours: str) -> str:
    """Returns a title that needs no table around it."""
    if work == "start":
        return "empty server"
    return ("topic among many, from disk: " if WORKS[work] in INTERLEAVED else "") + block_title(work, ours)


def behind(results: Results, title: str) -> str:
    """Names all that was measured in which another broker is better, without ties. The figures are in the other tables."""
    rows = []
    for work, ours in itertools.product(WORKS, RIVALS):
        # Clients are compared only in Python, where they are the limit and all are in one language.
        figures = (*compared_figures(work), "wakeups", "start", "memory", *(["client"] if ours == "python" else []))
        for theirs in rivals(ours, work):
            ratios = {UNITS[figure].split(",")[0]: results.ratio(ours, theirs, work, figure) for figure in figures}
            if worse := [unit for unit, times in ratios.items() if times != NONE and number(times[:-1]) < TIE]:
                rows.append([full_title(work, ours), NAMES[theirs], capital(", ".join(worse))])
    return table([title, "better system", "better in"], rows or [["nowhere" if results.measurements else NONE, NONE, NONE]])


def with_contenders(rows: Rows, is_wanted: Callable[[str], bool]) -> Rows:
    return {work: list(filter(is_wanted, contenders)) for work, contenders in rows.items()}


def tables(results: Results, replicas: int, rows: Rows) -> list[str]:
    timed = ("rate", "p50", "p99", "servers", "client", "failed")
    counted = ("rate", "servers", "client", "written", "network", "failed")
    if replicas > 1:
        found = [
            by_contender(results, "sending", rows, SENDING, timed),
            by_contender(results, "consuming", rows, CONSUMING, ("rate", "servers", "client", "read", "failed")),
            by_contender(results, "events, three replicas", rows, EVENTS, counted),
            by_figure(results, "idle cluster", rows, "idle", ("wakeups",)),
            behind(results, "with three replicas"),
        ]
    else:
        works, python = (*SENDING, *CONSUMING), ("python", *RIVALS["python"])
        found = [
            by_contender(results, "one server", with_contenders(rows, lambda one: one not in python), works, timed),
            by_contender(results, "from Python", with_contenders(rows, lambda one: one in python), works, ("rate", "servers", "client", "failed")),
            by_contender(results, "events, one server", rows, EVENTS, counted),
            by_figure(results, "empty server", rows, "start", ("start", "memory")),
            by_contender(results, "share of the messages", rows, INTERLEAVED, ("rate", "reads", "bytes")),
            behind(results, "with one server"),
        ]
    return list(filter(has_rows, found))


def with_headlines(text: str, results: Results, replicas: int, works: Collection[str]) -> str:
    """The table of README.md has rows of both runs, so each replaces only its own."""
    for title, its_replicas, work, ours, theirs in HEADLINES:
        if its_replicas == replicas and work in works:
            broker = NAMES[theirs].split(",")[0]  # the title says how it is tuned
            row = " | ".join([title, str(replicas), results.figure(ours, work, "rate"), f"{broker}: {results.figure(theirs, work, 'rate')}"])
            text, count = re.subn(rf"^\| {re.escape(title)} \|.*", f"| {row} |", text, flags=re.MULTILINE)
            if count != 1:
                raise SystemExit(f'{count} rows of README.md begin with "{title}", not one')
    return text


def missing(results: Results, replicas: int) -> list[str]:
    """Returns the rows that the manual needs of the works that were begun."""
    begun = {work: contenders for work, contenders in MANUAL[replicas].items() if any(results.of(one, work) for one in contenders)}
    return [f"{one} {work}" for work, contenders in begun.items() for one in contenders if not results.of(one, work)]


def rows_of(lines: Iterable[str], work: str) -> list[str]:
    """Returns the lines of a table that are about that work."""
    titles = {title(work, ours) for ours in CLIENTS for title in (block_title, full_title)}
    if work == "start":
        titles |= {UNITS["start"], UNITS["memory"]}
    return [line for line in lines if line.split("|")[1].strip() in map(capital, titles)]


def replace_table(text: str, new: str, works: Collection[str] = WORKS) -> str:
    """Replaces the rows of these works in the table that has the same first heading."""

    def merged(old: re.Match[str]) -> str:
        head, rule, *fresh = new.splitlines(keepends=True)
        kept = old[0].splitlines(keepends=True)[2:]
        rows = [row for work in WORKS for row in rows_of(fresh if work in works else kept, work)]
        return "".join([head, rule, *(rows or [f"| Nowhere | {NONE} | {NONE} |\n"])])  # only a table of behind() can be empty

    first = new[: new.index("|", 1) + 1]
    changed, count = re.subn(rf"^{re.escape(first)}.*\n\|---.*\n(\|.*\n)*", merged, text, flags=re.MULTILINE)
    if count != 1:
        raise SystemExit(f'{count} tables begin with "{first}", not one')
    return changed


def update_manual(results: Results, replicas: int, checkout: Path) -> None:
    """Replaces the works that have all their rows, since only figures of one run can be compared. The other works stay."""
    works = [work for work, contenders in MANUAL[replicas].items() if all(results.of(one, work) for one in contenders)]
    page, readme = checkout / "docs/performance.md", checkout / "README.md"
    text = page.read_text()
    for new in tables(results, replicas, MANUAL[replicas]):
        text = replace_table(text, new, works)
    page.write_text(text)
    readme.write_text(with_headlines(readme.read_text(), results, replicas, works))


# Work, figure, ours, theirs, and how many times better ours is to be. None: the figure itself is to be at most that.
AIMS: dict[int, list[tuple[str, str, str, str | None, float]]] = {
    3: [
        ("window", "rate", "crocket", "kafka", 1.5),
        ("many", "rate", "crocket", "kafka", 5),
        ("window", "rate", "default", "kafka", 3.5),
        ("window", "rate", "default", "kafka-tuned", 1),
        ("many", "rate", "default", "kafka", 2),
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
        ("json", "rate", "crocket", "kafka-zstd", 1),
        *((work, "written", "crocket", "kafka-zstd", 0.87) for work in JSON),
        ("idle", "wakeups", "crocket", None, 300),
    ],
    1: [
        *((work, "rate", "crocket", "rocketmq", aim) for work, aim in (("tenth", 1), ("hundredth", 2), ("five", 1))),
        *((work, "rate", "crocket", "kafka", 2) for work in ("many", "backlog", "batch", "sync")),
        *((work, figure, "python", "confluent-kafka", 1) for work in ("produce", "backlog", "loop") for figure in ("rate", "client")),
        *((work, "rate", "crocket", "jetstream", 3) for work in ("many", "batch", "sync")),
        *((work, "p99", "crocket", peer, 1) for work in ("one", "many", "sync") for peer in ("jetstream", "kafka")),
        *((work, "servers", "crocket", peer, 2) for work in ("many", "batch") for peer in ("jetstream", "kafka")),
        *((work, "written", "crocket", "kafka-zstd", 0.87) for work in JSON),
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
    return table(["figure", "of", "measured", "aim", "result"], rows)
