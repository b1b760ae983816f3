"""Is run by tests/unit/tools/bench_tables.sh."""

import json
import re
import shutil
import tempfile
import unittest
from compression import zstd
from pathlib import Path
from unittest import mock

import clients
import cloud
import contenders
import events
import host
import report
import systems
import works

CHECKOUT = Path(__file__).resolve().parents[3]
# The tables, and their replicas.
BLOCKS = {"Sending": 3, "Consuming": 3, "Events, three replicas": 3, "One server": 1, "From Python": 1, "Events, one server": 1, "Share of the messages": 1}


def runs(contender, work, figure, values, linger=None):
    return [{"contender": contender, "work": work, "linger": linger, figure: value} for value in values]


def tables_of(file):
    """Returns the rows of each table, by its first cell."""
    found = re.findall(r"(?:^\|.*\n)+", file.read_text(), re.MULTILINE)
    tables = [[[cell.strip() for cell in line.split("|")[1:-1]] for line in text.splitlines()] for text in found]
    return {rows[0][0]: [rows[0], *rows[2:]] for rows in tables}


def compared_cells(checkout):
    """Yields the replicas, the work, the unit and who is compared; Crocket's figure; and the other's cell, for all of performance.md."""
    tables = tables_of(checkout / "docs/performance.md")
    for title, replicas in BLOCKS.items():
        head, *rows = tables[title]
        for row in rows:
            if row[1].startswith("**"):
                ours = row
            for unit, mine, theirs in zip(head[2:], ours[2:], row[2:], strict=False):
                yield (replicas, ours[0], unit, row[1].strip("*").split(", `")[0]), mine, theirs
    head, *rows = tables["Empty server"]
    for row in rows:
        for name, theirs in zip(head[2:], row[2:], strict=False):
            yield (1, "start", row[0], name), row[1], theirs


def setup_of(replicas):
    return systems.Setup(Path(), Path(), Path(), Path(), replicas, 0, (), {}, 1000)


class Measuring(unittest.TestCase):
    def test_passes_count_by_their_messages_and_time(self):
        fast = {"rate": 300, "measured": 300, "messages": 330, "servers": 1, "client": 2, "read": 0, "failed": 1}
        both = clients.combined([fast, {**fast, "rate": 25, "measured": 100, "servers": 5}])
        self.assertEqual([both[name] for name in ("seconds", "rate", "servers", "failed")], [5, 80, 2, 2])

    def test_a_backlog_is_read_for_three_seconds_and_evicted_between_passes(self):
        one, evicted = contenders.comparisons(setup_of(3))[0][0], []
        one.measure = lambda *_: {"rate": 1000, "measured": 700, "messages": 800, "servers": 1, "client": 1, "read": 1, "failed": 0}
        one.prepare = evicted.append
        self.assertEqual((one.measure_passes(works.DISK, works.BACKLOG_SECONDS)["passes"], len(evicted)), (5, 4))

    def test_a_disk_is_limited_by_reads_or_by_bytes(self):
        self.assertEqual((cloud.allowed_rate(1, 5000), cloud.allowed_rate(0.01, 1250)), (3000, 100_000))

    def test_topics_have_the_shares_that_the_titles_say(self):
        shares = [sum(works.TOPIC_SHARES[topic] for topic in work.topics) / sum(works.TOPIC_SHARES) for work in works.INTERLEAVED]
        self.assertEqual(shares, [0.1, 0.01, 0.222])

    def test_each_row_of_the_manual_can_be_measured(self):
        for replicas in report.MANUAL:
            groups = [*contenders.comparisons(setup_of(replicas)), contenders.on_counted_disk(setup_of(replicas))]
            possible = [runs(one.name, work.name, "rate", [1])[0] for group in groups for one in group for work in one.works]
            self.assertEqual(report.missing(report.Results(possible), replicas), [])
            self.assertIn("kafka window", report.missing(report.Results(runs("crocket", "window", "rate", [1])), replicas))

    def test_a_repeated_row_replaces_only_its_own_runs(self):
        kept = runs("crocket", "far", "rate", [1]) + runs("kafka", "many", "rate", [2], 5)
        new = runs("kafka", "far", "rate", [3], 0)
        self.assertEqual(report.amended(kept + runs("kafka", "far", "rate", [4, 5], 5), new), kept + new)


class Events(unittest.TestCase):
    def lines_of(self, work):
        with tempfile.TemporaryDirectory() as folder:
            return events.file_of(work.events, Path(folder), 200_000).read_bytes().splitlines()

    def test_they_are_unique_json_of_their_size_and_the_same_in_each_run(self):
        for work in works.EVENTS:
            lines = self.lines_of(work)
            self.assertEqual(lines, self.lines_of(work))
            self.assertEqual(len({json.loads(line)["eventId"] for line in lines}), len(lines))
            self.assertAlmostEqual(sum(map(len, lines)) / len(lines) / work.size, 1, delta=0.05)

    def test_a_batch_shrinks_to_about_a_fifth(self):
        for work in works.EVENTS:
            batch = b"".join(self.lines_of(work))
            self.assertAlmostEqual(len(zstd.compress(batch, 1)) / len(batch), 0.22, delta=0.05)

    def counted(self, acknowledged):
        one = contenders.comparisons(setup_of(3))[0][0]
        one.load = lambda *_: {"messages": acknowledged}
        one.system.count = iter([8, 108]).__next__
        with mock.patch("host.written_bytes", side_effect=[1000, 6000]), mock.patch("cloud.network_bytes", side_effect=[500, 7500]):
            return one.load_counting_bytes(works.EVENTS[0], None, 1)

    def test_bytes_are_divided_by_all_that_the_broker_has_stored(self):
        self.assertEqual(self.counted(60), {"messages": 60, "written": 50, "network": 70})

    def test_a_broker_that_lacks_messages_has_no_result(self):
        self.assertRaises(host.Failure, self.counted, 101)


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
        + runs("kafka", "e2e", "servers", [127], 5)
        + runs("crocket", "e2e", "rate", [4000])
        + runs("kafka", "e2e", "rate", [5000], 5)
    )

    def test_each_client_that_is_behind_another_broker_is_listed(self):
        self.assertEqual(
            report.behind(self.RESULTS, "behind").splitlines()[2:],
            [
                "| 128 in flight, Java client | Kafka | Messages/s |",
                "| End to end | Kafka | Server CPU |",
            ],
        )

    def test_a_tie_is_not_listed(self):
        tie = report.Results(runs("crocket", "many", "rate", [90]) + runs("kafka", "many", "rate", [100], 5))
        self.assertIn("Nowhere", report.behind(tie, "behind"))

    def test_nowhere_is_said_only_of_measurements(self):
        ahead = report.Results(runs("python", "stream", "rate", [2]) + runs("confluent-kafka", "stream", "rate", [1], 5))
        self.assertIn("Nowhere", report.behind(ahead, "behind"))
        self.assertNotIn("Nowhere", report.behind(report.Results([]), "behind"))

    def test_an_aim_is_reached_at_its_value(self):
        aims = report.aims(self.RESULTS, 3)
        self.assertIn("| libcrocket to Kafka | 5.0x | 5x | reached |", aims)
        self.assertIn("| Java client to Kafka | 0.75x | 2x | missed |", aims)

    def test_a_partial_run_prints_only_what_it_measured(self):
        sending, _behind = report.tables(self.RESULTS, 3, self.RESULTS.rows())
        self.assertEqual(len(sending.splitlines()), 2 + 6)
        alone = report.Results(runs("kafka", "pop", "rate", [3]))
        self.assertEqual(report.tables(alone, 3, alone.rows())[0].splitlines()[2:], ["| Pop | Kafka | 3.00 | - | - | - | - |"])

    def test_rocketmq_is_compared_with_the_same_client(self):
        self.assertEqual([report.reference("rocketmq", work) for work in ("many", "tenth")], ["generator", "crocket"])
        results = report.Results(runs("crocket", "tenth", "rate", [1]) + runs("rocketmq", "tenth", "rate", [5]))
        self.assertIn("| Topic among many, from disk: 1 in 10, 200 B | RocketMQ | Messages/s |", report.behind(results, "behind"))


class Manual(unittest.TestCase):
    checkout = CHECKOUT

    def test_each_ratio_is_that_of_its_two_figures(self):
        checked = 0
        for where, ours, cell in compared_cells(self.checkout):
            if match := re.fullmatch(r"(\S+) \((\S+)x\)", cell):
                mine, theirs, said = (float(text.replace(",", "")) for text in (ours, *match.groups()))
                times = mine / theirs if "Messages/s" in where else theirs / mine
                self.assertEqual(float(f"{times:.2g}"), said, where)
                checked += 1
        self.assertGreater(checked, 20)

    def test_the_readme_has_the_same_rates(self):
        cells = {where: cell.split(" (")[0] for where, _, cell in compared_cells(self.checkout)}
        _head, *rows = tables_of(self.checkout / "README.md")["Messages per second"]
        expected = []
        for title, replicas, work, *pair in report.HEADLINES:
            block = report.capital(report.block_title(work, report.reference(pair[0], work)))
            ours, theirs = (cells[replicas, block, "Messages/s", report.NAMES[one]] for one in pair)
            expected.append([title, str(replicas), ours, f"{'RocketMQ' if 'rocketmq' in pair else 'Kafka'}: {theirs}"])
        self.assertEqual(rows, expected)

    def test_it_has_the_tables_that_the_benchmark_prints(self):
        text = (self.checkout / "docs/performance.md").read_text()
        for replicas, rows in report.MANUAL.items():
            for table in report.tables(report.Results([]), replicas, rows):
                lines = report.replace_table(text, table).count("\n")
                if not table.startswith("| With "):  # these have as many rows as there is to say
                    self.assertEqual(lines, text.count("\n"), table)

    def test_a_run_without_results_changes_no_table(self):
        text = (self.checkout / "docs/performance.md").read_text()
        for replicas, rows in report.MANUAL.items():
            for table in report.tables(report.Results([]), replicas, rows):
                self.assertEqual(report.replace_table(text, table, ()), text)

    def test_headings_begin_with_a_capital_and_no_cell_is_empty(self):
        for head, *rows in tables_of(self.checkout / "docs/performance.md").values():
            self.assertTrue(all(cell and not cell[0].islower() for cell in head), head)
            self.assertTrue(all(map(all, rows)), head)


class UpdatedManual(Manual):
    """The same holds after both runs have written their figures."""

    def setUp(self):
        self.checkout = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.checkout)
        (self.checkout / "docs").mkdir()
        for name in ("README.md", "docs/performance.md"):
            shutil.copy(CHECKOUT / name, self.checkout / name)
        for replicas, rows in report.MANUAL.items():
            pairs = [(one, work) for work in rows for one in rows[work]]
            figures = [{**runs(*pair, "failed", [0])[0], **dict.fromkeys(report.UNITS, 100 * replicas + i)} for i, pair in enumerate(pairs)]
            report.update_manual(report.Results(figures), replicas, self.checkout)

    def test_a_partial_run_changes_only_the_works_that_it_has_whole(self):
        files = [self.checkout / "README.md", self.checkout / "docs/performance.md"]
        before = [line for file in files for line in file.read_text().splitlines()]
        shards = runs("crocket", "shards", "rate", [2]) + runs("kafka", "shards", "rate", [1], 5)
        report.update_manual(report.Results(shards + runs("crocket", "window", "rate", [7])), 3, self.checkout)
        after = [line for file in files for line in file.read_text().splitlines()]
        self.assertEqual(
            [line for line in after if line not in before],
            ["| 100 B, sharding keys | **Crocket** | 2.00 | - | - | - | - | - |", "| 100 B, sharding keys | Kafka | 1.00 (2.0x) | - | - | - | - | - |"],
        )
        self.assertEqual({line.split("|")[1] for line in before if line not in after}, {" 100 B, sharding keys "})


unittest.main()
