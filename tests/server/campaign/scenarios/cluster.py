"""three machines under load, one random fault after another; in the end all that clients were told is compared with what is there

An interrupted run (Ctrl-C, SIGTERM) ends its fault and does the checks; a second signal ends it without them. Exit code 2: it could not be run.
"""

import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections import Counter

from harness.cluster import MACHINES
from harness.disks import thawed_in_the_end
from harness.isolation import Aborted, SanitizerReport, isolated
from harness.machines import HERE

from .. import results
from ..faults import DISKS, FAULTS, SYNC
from ..peers import BROKEN, GROUP_NAMES, LOOK_S, NOT_RUN, WRONG, Peers
from . import number_in

SETTINGS = (
    "cleanFileForciblyEnable=false",  # a full disk deletes nothing
    "masterReturnsAfter=1000",  # between two faults
    "scanInactiveMasterInterval=1000",
)
OPERATORS = f"trustedAddresses={HERE}"  # they change users from the bridge
CYCLE_MAX_S = 180  # more than all the waits of a cycle
GOOD = "{} messages sent, {} acknowledged, {} given to consumers, {} read back from all replicas: nothing lost, changed, twice or out of order; operators' changes are there"


def add_options(parser):
    parser.add_argument("--cycles", type=number_in(0, 100000), default=10, help="how many faults (default 10)")
    parser.add_argument("--seed", type=int, default=int(time.time() * 1000), help="of the faults (default: the time)")
    parser.add_argument("--fault", action="append", choices=FAULTS, metavar="NAME", help="only this one of those below; may be repeated")
    parser.add_argument("--longest-ms", type=number_in(1, 60000), default=8000, help="of a fault (default 8000)")
    parser.add_argument("--async", dest="is_async", action="store_true", help="asynchronous flush (default: synchronous)")
    parser.add_argument("--defaults", action="store_true", help="without the settings that shorten the waits")
    parser.add_argument("--results", default="build/cluster.results", metavar="FILE", help='where the results of all runs add up; "": nowhere')
    parser.add_argument("--keep", action="store_true", help="keep the data when all is good too")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting of the servers; may be repeated")
    parser.epilog = "Faults, said of a machine:\n" + "\n".join(f"  {name:10} {fault.what}" for name, fault in FAULTS.items())


def now_ms():
    return int(time.monotonic() * 1000)


class Load:
    """The clients and operators of tests/server/cluster/load.c."""

    def __init__(self, cluster):
        command = [f"{cluster.built}/tests/cluster_load", f"{cluster.folder}/history", *cluster.name_servers.split(";")]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)

    def ask(self, command):
        print(command, file=self.process.stdin)
        response = self.process.stdout.readline()
        if not response:
            raise RuntimeError(f"the clients have ended with {self.process.wait()}")
        return response.strip()

    def pulse(self):
        """Returns the first and last acknowledgement of each group since the mark, and its longest pause."""
        numbers = list(map(int, self.ask("pulse").split()))
        return numbers[0::3], numbers[1::3], numbers[2::3]

    def idle_group(self, since_ms):
        firsts, lasts, _ = self.pulse()
        idle = [name for name, first, last in zip(GROUP_NAMES, firsts, lasts, strict=True) if not first or last < since_ms]
        return f"{idle[0]} takes no messages" if idle else ""

    def end(self):
        """Lets it write the rest of the history."""
        self.process.communicate()


class Campaign(Peers):
    def __init__(self, options):
        settings = (*(() if options.defaults else SETTINGS), *["flushDiskType=ASYNC_FLUSH"] * options.is_async)
        super().__init__(options, OPERATORS, *settings, *options.set)
        self.wishes, self.dice = options, random.Random(options.seed)
        self.lacks = {SYNC} if options.is_async else set()
        self.done, self.cycles, self.acknowledged = Counter(), 0, 0
        try:
            for machine in self.machines.values():
                machine.disk.make_on_image("4g")
        except (RuntimeError, OSError) as failure:
            print(f"no faults of disks: {failure}")
            self.lacks.add(DISKS)

    def interruptions(self):
        return os.path.getsize(self.wishes.signals)

    def look_after(self):
        if self.interruptions() > 1:
            raise RuntimeError("interrupted")
        super().look_after()

    def pause(self, ms):
        end = now_ms() + ms
        while now_ms() < end and not self.interruptions():
            self.look_after()
            time.sleep(LOOK_S)

    def wait_for_health(self):
        since_ms = now_ms()
        return self.wait_for(lambda: self.missing_replica() or self.load.idle_group(since_ms))

    def chosen_faults(self):
        """Yields those that were asked for and can be done. Each comes once before one comes again."""
        names = []
        for name in self.wishes.fault or FAULTS:
            if not (lacks := self.lacks & set(FAULTS[name].needs)):
                names.append(name)
            elif self.wishes.fault:
                print(f'skipped: the fault "{name}" needs {" and ".join(sorted(lacks))}')
        while names:
            yield from self.dice.sample(names, len(names))
        raise RuntimeError("none of the faults that --fault asks for can be done")

    def cycle(self, name):
        fault, victim, length_ms = FAULTS[name], self[self.dice.choice(MACHINES)], 500 + self.dice.randrange(self.wishes.longest_ms)
        at = time.strftime("%T", time.gmtime())
        print(f"{at} {self.cycles + 1}: machine {victim.number} {fault.what} ({name}, {length_ms} ms): ", end="", flush=True)
        self.load.ask("mark")
        self.done[name] += 1
        if SYNC in fault.needs:
            self.load.ask("power-lost")
        began, steps = now_ms(), fault.run(self, victim, random.Random(self.dice.random()))
        next(steps)
        try:
            self.pause(length_ms)
        finally:
            next(steps, None)
        healed, last = now_ms(), self.wait_for_health()
        firsts, _, pauses = self.load.pulse()
        print(
            f"next acknowledged send after {min(firsts) - began} ms, longest pause {max(pauses)} ms ({GROUP_NAMES[pauses.index(max(pauses))]}),",
            f"all back {now_ms() - healed} ms after its end{last and f', at last: {last}'}: good",
            flush=True,
        )
        self.cycles += 1
        self.pause(self.dice.randrange(2000))

    def compare(self):
        verdict, _, rest = self.load.ask("check").partition(" ")
        if verdict != "good":
            raise RuntimeError(rest)
        self.look_after()
        print(GOOD.format(*rest.split()))
        self.acknowledged = rest.split()[1]

    def run(self):
        self.start()
        self.load = Load(self)
        try:
            self.wait_for_health()
            faults = self.chosen_faults()
            while self.cycles < self.wishes.cycles and not self.interruptions():
                self.cycle(next(faults))
            self.compare()
        finally:
            self.load.end()


def run_inside(options):
    """Returns what is wrong, and the figures for the file of results."""
    campaign, wrong = Campaign(options), ""
    try:
        campaign.run()
    except BROKEN as failure:
        print("FAILED")
        wrong = str(failure)
    return wrong, (campaign.cycles, campaign.acknowledged, campaign.done)


def add_result(path, good, figures):
    with open(path, "a+", encoding="ascii") as file:
        file.write(results.line(good, *figures))
        file.seek(0)
        print(results.total(file))


def run(options):
    print(f"seed {options.seed}, {'a' * options.is_async}synchronous flush", flush=True)
    signal.alarm((options.cycles + 3) * CYCLE_MAX_S)  # it does end, and the servers end with it
    try:
        with tempfile.NamedTemporaryFile(buffering=0) as signals, thawed_in_the_end(options.data):
            for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
                signal.signal(number, lambda *_: signals.write(b"!"))
            options.signals = signals.name
            wrong, figures = isolated(run_inside, options, own_session=True)
            is_given_up = wrong and signals.tell()
    except SanitizerReport as report:
        wrong, figures, is_given_up = str(report), (0, 0, {}), False
    except Aborted as failure:
        print(f"cluster: {failure}", file=sys.stderr)
        return NOT_RUN
    if wrong:
        print(f"cluster: FAILED with seed {options.seed}: {wrong}", file=sys.stderr)
    if options.keep or (wrong and not is_given_up):
        print(f'logs and history are left in {options.data}, the machines\' data too ("mount -o loop .../image" shows it)', file=sys.stderr)
    else:
        shutil.rmtree(options.data, ignore_errors=True)
    try:
        if options.results and not is_given_up:
            add_result(options.results, not wrong, figures)
    except (OSError, ValueError) as failure:
        print(f"cluster: {failure}", file=sys.stderr)
        return NOT_RUN
    return WRONG if wrong else 0
