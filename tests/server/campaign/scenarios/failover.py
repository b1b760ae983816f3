"""how long unmodified producers wait when the master of their group dies, hangs or is cut off

The producers are those of Java, or with CLIENT=c those of libcrocket.
Exit code 1: the cluster or a producer did not come back; 2: it could not be run.
"""

import itertools
import os
import time

from harness.cluster import Machine

from ..peers import BROKEN, GROUP_NAMES, Peers, attempt
from ..producers import LANES, Producers, wall_ms
from . import number_in

CALM_S = 3
ENDS = {
    "death": ("kill -9", Machine.kill, Machine.start),
    "hang": ("SIGSTOP", Machine.hang, Machine.wake),
    "cut-off": ("link down", Machine.unplug, Machine.plug_in),
}
ROW = "{:20} {:42} {:>6} {:>6} {:>6}"


def add_options(parser):
    parser.add_argument("--cycles", type=number_in(1, 1000), default=10, help="of each end (default 10)")
    parser.add_argument("--end", choices=ENDS, help="only this one")
    parser.add_argument("--patient", action="store_true", help="wait for the producer that asks for routes every 30 s, too")


def acknowledged(sends, since):
    """Returns when those were acknowledged that were sent since then."""
    return [send.ended for send in reversed(list(itertools.takewhile(lambda send: send.began >= since, reversed(sends)))) if not send.failed]


def master_away(cluster):
    """Makes each machine the master of its own group, as after the first start: a master stays where the last end has put it."""
    away = [(group, machine) for group, machine in zip(GROUP_NAMES, cluster.machines.values(), strict=True) if cluster.master_of(group) is not machine]
    for group, machine in away:
        cluster.tool("admin", "switchMaster", "-n", f"{machine.address}:9876", "-b", group, check=False)  # not in sync yet: again
    time.sleep(1 if away else 0)
    return f"the master of {away[0][0]} is not back at its machine" if away else ""


def cycle(cluster, producers, options, begin, end):
    """Returns the ms to the next acknowledged send of each producer, or None; and the longest pause of the first."""

    def wait_for_sends(since):
        awaited = producers.lanes if options.patient else producers.lanes[:-1]
        cluster.wait_for(lambda: "" if all(acknowledged(sends, since) for sends in awaited) else "a producer has no message acknowledged")

    since = wall_ms()
    cluster.wait_for(cluster.missing_replica)
    cluster.wait_for(lambda: master_away(cluster))
    wait_for_sends(since)
    time.sleep(CALM_S)
    victim = cluster.master(GROUP_NAMES[0])
    began = wall_ms()
    begin(victim)
    marked = wall_ms()  # what was sent before the end has no say
    wait_for_sends(marked)
    time.sleep(CALM_S)  # one that got through at once may meet the dead master with its next send
    firsts = [next((ended - began for ended in acknowledged(sends, marked)), None) for sends in producers.lanes]
    pause = max(after - before for before, after in itertools.pairwise(acknowledged(producers.lanes[0], since)) if after >= marked)
    end(victim)
    return *firsts, pause


def measure(options):
    cluster = Peers(options)
    try:
        cluster.start()
        producers = Producers(cluster, os.environ.get("CLIENT", "java"))
        print(ROW.format("end of a master", "ms to the next acknowledged send", "p50", "p99", "max"), flush=True)
        for name in [options.end] if options.end else ENDS:
            how, begin, end = ENDS[name]
            cycles = [cycle(cluster, producers, options, begin, end) for _ in range(options.cycles)]
            for what, figures in zip((*LANES, f"{LANES[0]}, longest pause"), zip(*cycles, strict=True), strict=True):
                if None not in figures:
                    ms = sorted(figures)
                    print(ROW.format(f"{name} ({how})", what, ms[len(ms) // 2], ms[len(ms) * 99 // 100], ms[-1]), flush=True)
    except BROKEN as failure:
        return str(failure)


def run(options):
    return attempt(measure, options)
