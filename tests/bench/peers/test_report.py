"""Is run by tests/tools/bench_tables.sh."""

import re
import unittest
from pathlib import Path

import report

CHECKOUT = Path(__file__).resolve().parents[3]
BEHIND = ("behind on three replicas", "behind on one server")


def runs(contender, work, figure, values, linger=None):
    return [{"contender": contender, "work": work, "linger": linger, figure: value} for value in values]


def tables_of(name):
    """Returns the rows of each table, by its first cell."""
    found = re.findall(r"(?:^\|.*\n)+", (CHECKOUT / name).read_text(), re.MULTILINE)
    tables = [[[cell.strip() for cell in line.split("|")[1:-1]] for line in text.splitlines()] for text in found]
    return {rows[0][0]: [rows[0], *rows[2:]] for rows in tables}


def compared_cells():
    """Yields the work, the unit, who is compared, Crocket's figure and the other's cell, for all of performance.md."""
    tables = tables_of("docs/performance.md")
    for title in ("three replicas", "consuming"):
        head, *rows = tables[title]
        for row in rows:
            if row[0]:
                ours = row
            for unit, mine, theirs in zip(head[2:], ours[2:], row[2:]):
                yield ("three replicas", f"{ours[0]}: {unit}", row[1].split(",")[0]), mine, theirs
    for title in BEHIND:
        for row in tables[title][1:]:
            yield (title, row[0], row[3]), row[2], row[4]
    for title in ("idle cluster", "own clients", "Python", "same client", "empty server"):
        head, *rows = tables[title]
        for row in rows:
            for name, theirs in zip(head[2:], row[2:]):
                yield (title, row[0], name), row[1], theirs


class Ratios(unittest.TestCase):
    def test_a_ratio_is_that_of_the_medians_not_the_median_of_ratios(self):
        results = report.Results(runs("crocket", "many", "rate", [300e3, 322352, 400e3]) + runs("jetstream", "many", "rate", [50e3, 98e3, 68926]))
        self.assertEqual(results.figure("crocket", "many", "rate"), "322,000")
        self.assertEqual(results.beside("crocket", "jetstream", "many", "rate"), "68,900 (4.7x)")

    def test_a_ratio_is_that_of_the_rounded_figures(self):
        results = report.Results(runs("crocket", "many", "p99", [1.004]) + runs("kafka", "many", "p99", [2.456]))
        self.assertEqual(results.beside("crocket", "kafka", "many", "p99"), "2.46 (2.5x)")

    def test_kafka_has_its_better_linger(self):
        results = report.Results(
            runs("kafka", "many", "rate", [20e3, 21e3, 90e3], 0)
            + runs("kafka", "many", "rate", [30e3, 31e3, 32e3], 5)
            + runs("kafka", "e2e", "p99", [3, 4, 5], 0)
            + runs("kafka", "e2e", "p99", [1, 8, 9], 5)
        )
        self.assertEqual((results.figure("kafka", "many", "rate"), results.figure("kafka", "e2e", "p99")), ("31,000", "4.00"))


class Verdicts(unittest.TestCase):
    RESULTS = report.Results(
        runs("crocket", "many", "rate", [100e3])
        + runs("java-client", "many", "rate", [15e3])
        + runs("secure", "many", "rate", [10e3])
        + runs("kafka", "many", "rate", [20e3], 5)
        + runs("crocket", "e2e", "servers", [143])
        + runs("kafka", "e2e", "servers", [130], 5)
        + runs("crocket", "e2e", "rate", [4000])
        + runs("kafka", "e2e", "rate", [5000], 5)
    )

    def test_each_client_that_is_behind_another_broker_is_listed(self):
        self.assertEqual(
            report.behind(self.RESULTS, "behind").splitlines()[2:],
            [
                "| 128 in flight: messages/s | Java client | 15,000 | Kafka | 20,000 (0.75x) |",
                "| end to end: server CPU | libcrocket | 143 | Kafka | 130 (0.91x) |",
            ],
        )

    def test_nowhere_is_said_only_of_measurements(self):
        ahead = report.Results(runs("python", "stream", "rate", [2]) + runs("confluent-kafka", "stream", "rate", [1], 5))
        self.assertIn("nowhere", report.behind(ahead, "behind"))
        self.assertNotIn("nowhere", report.behind(report.Results([]), "behind"))

    def test_an_aim_is_reached_at_its_value(self):
        aims = report.aims(self.RESULTS, 3)
        self.assertIn("| libcrocket to Kafka | 5.0x | 5x | reached |", aims)
        self.assertIn("| Java client to Kafka | 0.75x | 2x | missed |", aims)

    def test_a_partial_run_prints_only_what_it_measured(self):
        sending, consuming, *_ = map(report.only_measured, report.tables(self.RESULTS, 3)["docs/performance.md"])
        self.assertEqual((len(sending.splitlines()), consuming), (2 + 6, ""))
        alone = report.tables(report.Results(runs("kafka", "pop", "rate", [3])), 3)["docs/performance.md"][1]
        self.assertEqual(report.only_measured(alone).splitlines()[2:], ["| pop and acknowledge | Kafka | 3.00 | - | - | - | - |"])


class Manual(unittest.TestCase):
    def test_each_ratio_is_that_of_its_two_figures(self):
        checked = 0
        for where, ours, cell in compared_cells():
            if match := re.fullmatch(r"(\S+) \((\S+)x\)", cell):
                mine, theirs, said = (float(text.replace(",", "")) for text in (ours, *match.groups()))
                times = mine / theirs if where[1].endswith("messages/s") else theirs / mine
                self.assertEqual(float(f"{times:.2g}"), said, where)
                checked += 1
        self.assertGreater(checked, 20)

    def test_the_readme_has_the_same_ratios(self):
        cells = {where: (ours, cell.split(" (")[0]) for where, ours, cell in compared_cells()}
        units = {"lower p99 latency": "p99, ms", "less server CPU": "server CPU"}
        sources = {"three replicas, compared with": "three replicas", "one server, compared with": "same client", "Python, compared with": "Python"}
        for title, source in sources.items():
            head, *rows = tables_of("README.md")[title]
            for row in rows:
                client, work, unit = re.split(", |: ", row[0])
                what = f"{work}: {units.get(unit, unit)}"
                for name, times in zip(head[1:], row[1:]):
                    ours, theirs = cells[source, what, name]
                    if client.startswith("Java"):
                        ours = cells[source, what, client][1]
                    self.assertEqual(times, report.ratio("rate" if unit == "messages/s" else unit, ours, theirs), row[0])

    def test_it_has_the_tables_that_the_benchmark_prints(self):
        for replicas in (1, 3):
            for name, tables in report.tables(report.Results([]), replicas).items():
                text = (CHECKOUT / name).read_text()
                for table in tables:
                    lines = report.replace_table(text, table).count("\n")
                    if not table.startswith("| behind"):  # these have as many rows as there is to say
                        self.assertEqual(lines, text.count("\n"), table)


unittest.main()
