"""Compares Crocket with NATS JetStream, Apache Kafka and Apache RocketMQ, in turns, and prints the tables of docs/performance.md.

Needs Go, a JDK, Maven, iptables and root. Takes about 17 minutes with three replicas, and 13 with one. Messages take up to 10 GB of disk, under
CROCKET_BENCH_DIR (default build/bench); Crocket's cluster reserves 18 GiB more, unless --set makes its log files smaller.
"""

import argparse
import contextlib
import itertools
import json
import os
import shutil
import signal
import sys
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import cloud
import host
import interleaved
import report
from contenders import Contender, comparisons, on_counted_disk
from systems import Setup, System
from works import BACKLOG, BACKLOG_MESSAGES, BACKLOG_SECONDS, FILL, GROUPS, MANY, START, WORKS, Figures, Stage, Work

CHECKOUT = Path(__file__).resolve().parents[3]
WARM_SLICE_SECONDS = 4
MOST_REPEATS = 5
DISTURBING_SECONDS = 0.1
DISTURBING_READS = 0.1  # bytes from the disk for each byte of a backlog that is to be in memory
WARM_CONSUMING = 1 / 4  # of the time for sending


def names(text: str) -> list[str]:
    return text.split(",")


def setting(text: str) -> str:
    if "=" not in text:
        raise argparse.ArgumentTypeError(f'"{text}" is not KEY=VALUE')
    return text


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser("./dev bench --peers", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--replicas", type=int, choices=(1, 3), default=1, help="one server, or clusters of three")
    add("--runs", type=int, default=3, help="figures are medians of so many runs (3)")
    add("--seconds", type=float, help="of each measurement (3; of sends to one server 2)")
    add("--warm", type=float, metavar="SECONDS", help="of load before a JVM is measured (10 to 180); less flatters Crocket")
    add("--only", type=names, default=list(WORKS), metavar="WORK,...", help=", ".join(WORKS))
    add("--kinds", type=names, default=list(report.NAMES), metavar="KIND,...", help=", ".join(report.NAMES))
    add("--all", action="store_true", help="also the works and kinds that the manual does not show")
    add("--amend", action="store_true", help="keep the last whole run, and replace in it the rows that are measured now")
    add("--set", type=setting, action="append", default=[], metavar="KEY=VALUE", help="a setting of Crocket's servers; may be repeated")
    add("--client", type=setting, action="append", default=[], metavar="KEY=VALUE", help="the same for their clients, or an argument of the work")
    add("--backlog", type=int, metavar="MESSAGES", help="that consumers find (800,000 with three replicas, else 1,200,000)")
    add("--profile", action="store_true", help="run perf during each measurement, into build/bench-profiles/KIND-WORK.data")
    add("--port", type=int, default=31000, help="the first of 1,000 ports (31000)")
    add("--build-only", action="store_true", help="download and build the servers and clients, into build/bench-peers and build/e2e")
    add("--from", dest="saved", type=Path, metavar="FILE", help="measure nothing: take build/bench-peers-REPLICAS.json of an earlier run")
    add("--update-manual", action="store_true", help="write the measured works into docs/performance.md and README.md")
    options = parser.parse_args()
    for unknown in sorted({*options.only} - {*WORKS} | {*options.kinds} - {*report.NAMES}):
        parser.error(f'"{unknown}" is not known there')
    options.backlog = options.backlog or BACKLOG_MESSAGES[options.replicas]
    options.backlog_seconds = options.seconds or BACKLOG_SECONDS
    options.seconds = options.seconds or (3 if options.replicas > 1 else 2)
    is_part = not options.amend and (options.only, options.kinds) != (list(WORKS), list(report.NAMES))
    options.file = CHECKOUT / f"build/bench-peers-{options.replicas}{'-part' if is_part else ''}.json"
    if options.amend and not (options.file.exists() and json.loads(options.file.read_text())["settings"] == options.set + options.client):
        parser.error(f"--amend needs a run with the same --set and --client in {options.file}")
    return options


class Session:
    def __init__(self, options: argparse.Namespace, setup: Setup) -> None:
        self.options, self.setup = options, setup
        self.file: Path = options.file
        self.earlier: list[report.Measurement] = json.loads(self.file.read_text())["measurements"] if options.amend else []
        self.measurements: list[report.Measurement] = []
        self.without_result: list[str] = []
        self.repeats = self.most_disk = 0
        self.begun = time.monotonic()

    def say(self, text: str) -> None:
        print(f"{time.monotonic() - self.begun:4.0f} s  {text}", file=sys.stderr, flush=True)

    def show(self, label: str, figures: Figures) -> None:
        shown = (f"{name} {report.rounded(value, 3)}" for name, value in figures.items() if value and name not in ("measured", "messages"))
        self.say(f"{label}: {', '.join(shown)}")

    def save(self, contender: Contender, work: Work, linger: int | None, figures: Figures) -> None:
        self.measurements.append({"contender": contender.name, "work": work.name, "linger": linger, **figures})
        settings, measurements = self.options.set + self.options.client, report.amended(self.earlier, self.measurements)
        self.file.write_text(json.dumps({"replicas": self.setup.replicas, "settings": settings, "measurements": measurements}))

    @contextlib.contextmanager
    def may_fail(self, label: str) -> Iterator[None]:
        """The run goes on after this block."""
        try:
            yield
        except (host.Failure, OSError, json.JSONDecodeError) as failure:
            self.say(f"{label}: no result: {failure}")
            self.without_result.append(label)

    def attempt(self, contender: Contender, work: Work, linger: int | None, seconds: float, phase: str) -> Figures | None:
        """Returns the figures, and what disturbed them. If there are none, the other works go on."""
        label = f"{phase} {contender.name} {work.name}" + ("" if linger is None else f" linger.ms={linger}")
        probes = {"compiling": host.compiler_seconds, "stolen": host.stolen_seconds, "reclaiming": host.reclaim_seconds}
        counts = phase.startswith("run")
        with self.may_fail(label):
            contender.prepare(work)
            before = {name: probe() for name, probe in probes.items()}
            with contextlib.ExitStack() as meanwhile:
                if counts and work.round_trip_ms:  # a JVM gets warm sooner without
                    meanwhile.enter_context(cloud.delayed(work.round_trip_ms, self.setup.programs / "delay", self.setup.folder / "delay.log"))
                if counts and self.options.profile:
                    meanwhile.enter_context(host.profile(CHECKOUT / f"build/bench-profiles/{contender.name}-{work.name}.data"))
                figures = contender.measure_passes(work, seconds) if counts and work.reads else contender.measure(work, linger, seconds)
            figures.update({name: max(0, probe() - before[name]) for name, probe in probes.items()})
            self.most_disk = max(self.most_disk, host.disk_bytes(self.setup.folder))
            self.show(label, figures)
            return figures
        if not contender.system.stays and not work.reads:
            contender.system.stop()
        return None

    def is_to_repeat(self, work: Work, figures: Figures) -> bool:
        if work.stage is Stage.MEMORY and figures["read"] >= DISTURBING_READS:
            return True
        if work.arguments and figures["reclaiming"] >= DISTURBING_SECONDS and self.repeats < MOST_REPEATS:
            self.repeats += 1
            return True
        return False

    def measure(self, contender: Contender, work: Work, linger: int | None, phase: str) -> None:
        seconds = self.options.backlog_seconds if work.reads else self.options.seconds
        figures = self.attempt(contender, work, linger, seconds, phase)
        if figures and self.is_to_repeat(work, figures):
            figures = self.attempt(contender, work, linger, seconds, f"{phase} again")
        if figures:
            self.save(contender, work, linger, figures)

    def warm(self, contender: Contender, stage: Stage) -> None:
        """Loads the JVMs with the works that are measured. They stay, idle during the turns of others."""
        works = contender.works_of(stage) or [BACKLOG]  # for a backlog from disk
        if contender.system.stays and START in works:
            self.measure(contender, START, None, "cold")
        seconds = contender.warm_seconds * (1 if stage is Stage.SENDING else WARM_CONSUMING)
        seconds = seconds if self.options.warm is None else self.options.warm
        if BACKLOG in works:
            works = [work for work in works if work is not GROUPS]  # the same code: pops need the time more
        loads = [(work, linger) for work in works if work.arguments for linger in contender.lingers(work)]
        loads.sort(key=lambda load: load[0] is not MANY)  # it calls the code most often, and so has it compiled soonest
        if stage is Stage.SENDING:
            contender.system.prepare()
        end = time.monotonic() + seconds
        for work, linger in itertools.cycle(loads):
            if time.monotonic() >= end:
                break
            self.attempt(contender, work, linger, min(seconds, WARM_SLICE_SECONDS), "warm-up")

    def take_turn(self, contender: Contender, stage: Stage, run: int) -> None:
        for work in contender.works_of(stage):
            if work is not START or not contender.system.stays:
                for linger in contender.lingers(work):
                    self.measure(contender, work, linger, f"run {run}")

    def compare_sending(self, contenders: list[Contender]) -> None:
        for contender in contenders:
            if contender.warm_seconds:
                with self.may_fail(f"warm-up {contender.name}"):
                    self.warm(contender, Stage.SENDING)
                    contender.system.empty()
        for run in range(1, self.options.runs + 1):
            for system, its in itertools.groupby(contenders, lambda contender: contender.system):
                for contender in its:
                    self.take_turn(contender, Stage.SENDING, run)
                with self.may_fail(f"emptying {system.name}"):
                    system.empty()

    def compare_consuming(self, contenders: list[Contender], writers: dict[System, Contender]) -> None:
        """Each system gets one backlog for all works and runs, and keeps running meanwhile."""
        filled = []
        for system in dict.fromkeys(contender.system for contender in contenders):
            if self.attempt(writers[system], FILL, writers[system].lingers(FILL)[0], 0, "once"):
                filled.append(system)
        host.run(["sync", "--file-system", self.setup.folder])
        contenders = [contender for contender in contenders if contender.system in filled]
        for contender in contenders:
            if contender.warm_seconds:
                self.warm(contender, Stage.MEMORY)
        for stage, run, contender in itertools.product((Stage.MEMORY, Stage.DISK), range(1, self.options.runs + 1), contenders):
            self.take_turn(contender, stage, run)

    def chosen(self, everybody: list[Contender], *stages: Stage) -> list[Contender]:
        """Returns them with the works that the options leave. Whichever client is the first of a JVM's has to warm it up."""
        shown = report.MANUAL[self.setup.replicas]
        contenders: list[Contender] = []
        for one in everybody:
            wanted = [name for name in self.options.only if self.options.all or one.name in shown.get(name, ())]
            works = tuple(work for work in one.works if work.stage in stages and work.name in wanted)
            if works and one.name in self.options.kinds:
                is_first = one.system.stays and all(other.system is not one.system for other in contenders)
                longest = max(other.warm_seconds for other in everybody if other.system is one.system)
                contenders.append(replace(one, works=works, warm_seconds=longest if is_first else one.warm_seconds))
        return contenders

    def count_reads(self, contender: Contender) -> None:
        assert contender.client
        folder = self.setup.folder / "disk"
        with cloud.disk(folder) as disk:
            contender.system.data = folder / "data"
            backlog = interleaved.Backlog(contender.system, contender.client, disk)
            try:
                backlog.write(sorted({work.size for work in contender.works}))
                for work in contender.works:
                    label = f"once {contender.name} {work.name}"
                    with self.may_fail(label):
                        figures = backlog.measure(work)
                        self.show(label, figures)
                        self.save(contender, work, None, figures)
            finally:
                host.end_all()

    def compare(self, everybody: list[Contender]) -> None:
        writers = {contender.system: contender for contender in reversed(everybody)}  # the first of each system
        try:
            self.compare_sending(self.chosen(everybody, Stage.SENDING))
            self.compare_consuming(self.chosen(everybody, Stage.MEMORY, Stage.DISK), writers)
        finally:
            host.end_all()
            for system in writers:
                system.stop()


def measure_all(options: argparse.Namespace) -> Session:
    folder = Path(os.environ.get("CROCKET_BENCH_DIR", CHECKOUT / "build/bench")).resolve() / "peers"
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    crocket, programs, rocketmq = (Path(os.environ[name]).resolve() for name in ("CROCKET", "PEERS_BUILD", "E2E_JAVA"))
    client = dict(one.split("=", 1) for one in options.client)
    session = Session(options, Setup(crocket, programs, rocketmq, folder, options.replicas, options.port, tuple(options.set), client, options.backlog))
    cloud.isolate()
    for contenders in comparisons(session.setup):
        with session.may_fail("the rest of a comparison"):
            session.compare(contenders)
    for contender in session.chosen(on_counted_disk(session.setup), Stage.INTERLEAVED):
        with session.may_fail(f"the interleaved backlog of {contender.name}"):
            session.count_reads(contender)
    session.say(f"up to {session.most_disk / 1e9:.1f} GB of disk; all measurements: {session.file}")
    if not session.measurements:
        sys.exit("nothing was measured" + ("" if options.all or session.without_result else ": rows that the manual does not show need --all"))
    return session


def main() -> None:
    options = parse_options()
    if options.build_only:
        return
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit(130))
    session = None if options.saved else measure_all(options)
    saved = json.loads((session.file if session else options.saved).read_text())
    results, replicas = report.Results(saved["measurements"]), saved["replicas"]
    tables = [*report.tables(results, replicas, results.rows()), report.aims(results, replicas)]
    print(*filter(report.has_rows, tables), sep="\n")
    print("Settings of Crocket and its clients that are not the defaults:", ", ".join(saved["settings"]) or "none")
    missing = session.without_result if session else []
    if options.update_manual:
        report.update_manual(results, replicas, CHECKOUT)
        missing += report.missing(results, replicas)
    if missing:
        sys.exit(f"no result: {', '.join(missing)}. Repeat their works with --only WORK,...")


main()
