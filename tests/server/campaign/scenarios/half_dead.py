"""how long sends are slow when a master lives, but its disk, network card or processor hardly works

1. Three machines under the load of Java producers. The master of broker-a becomes slow, just after all producers have asked for routes: those
   with default settings send to its machine for another 30 s.
2. After a while the machine is healthy again, and has to get its master back.
3. For each producer: from when on 99 % of its sends, until the end of that time, took about as long as before.

Exit code 1: the cluster did not come back; 2: it could not be run; 75: producers were slow for longer than promised.
"""

import argparse
import bisect
import math
import time
from collections.abc import Callable
from typing import NamedTuple

from ..peers import BROKEN, GROUP_NAMES, Missed, Peers, attempt
from ..producers import LANES, Producers, wall_ms

GOING = 50  # sends
WARM_MS, STEP_MS = 5000, 250
LAST_MS = 5000  # the end of the time watched, by which producers must be back
ROUTES_MS = 30000  # pollNameServerInterval
HOME_S = 180  # it has to be well for 30 s, and then in sync for a minute
CHOOSES, POLLS = 0, 1  # the lanes of the producers that choose their queue, and ask for routes every second
NEVER = -1
ROW = "{:30} {:>8} {:>8} {:>12} {:>8} {:>14} {:>14}"


def slow_disk(machine, seconds):
    machine.shift(flush_ms=200, write_ms=200)
    time.sleep(seconds)
    yield
    machine.shift()


def slow_card(machine, seconds):
    machine.limit_speed("5mbit")
    time.sleep(seconds)
    yield
    machine.limit_speed(None)


def slow_processor(machine, seconds):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        machine.hang()
        time.sleep(0.09)
        machine.wake()
        time.sleep(0.01)
    yield


class Part(NamedTuple):
    how: str
    slow: Callable  # yields after the seconds, before it makes the machine healthy
    # The promise: when producers are back, with routes of the last second and with defaults. Only a slow processor also holds up what the
    # machine passes on for clients with old routes.
    polling_ms: int
    defaults_ms: int


PARTS = {
    "disk": Part("200 ms longer for each write and flush", slow_disk, 5000, 10000),
    "card": Part("5 Mbit/s, of a card with 500", slow_card, 5000, 10000),
    "processor": Part("runs 10 ms of 100", slow_processor, 5000, 35000),
}


def part_name(text):
    if text not in PARTS:
        raise argparse.ArgumentTypeError("it is disk, card or processor")
    return text


def add_options(parser):
    parser.add_argument("parts", nargs="*", type=part_name, metavar="PART", help="disk, card or processor (default: one after the other)")
    parser.add_argument("--off", action="store_true", help="with slowMasterStepsAside=false; then sends have to stay slow")
    parser.add_argument("--async", dest="is_async", action="store_true", help="with ASYNC_FLUSH (default: the default settings)")
    parser.add_argument("--short", action="store_true", help="watches 15 s only, and does not wait for the master's return")
    parser.add_argument("--sends", metavar="FILE", help="also writes each send there, and keeps the machines' logs")


def p99(sends, since, until):
    """Returns what 99 % of the sends that began in that time took at most. The sends are sorted."""
    took = sorted(send.ended - send.began for send in sends[bisect.bisect_left(sends, (since,)) : bisect.bisect_left(sends, (until,))])
    return took[len(took) * 99 // 100] if took else math.inf


def is_kept(options, part, lane, back, failed):
    """Whether a producer got what was promised. The short form looks only whether the one that polls was back in the end: it is too short for
    routes that are asked for every 30 s. With slowMasterStepsAside=false, the one that polls must not be."""
    in_time = back != NEVER and (options.short or back <= (part.polling_ms if lane == POLLS else part.defaults_ms))
    if options.off:
        return lane != POLLS or not in_time
    return (in_time or (options.short and lane != POLLS)) and not (lane == CHOOSES and failed)


def judge(options, part, lanes, slow_at):
    """Returns how many promises are broken."""
    broken, end = 0, slow_at + options.watch_ms
    print(ROW.format("producer", "sends", "failed", "p99 before", "then", "slow for ms", "back after ms"))
    for lane, sends in enumerate(map(sorted, lanes)):
        usual = p99(sends, slow_at - options.before_ms, slow_at)
        limit = 3 * usual + 20 if usual < math.inf else 0
        back = next((at - slow_at for at in range(slow_at, end - LAST_MS, STEP_MS) if p99(sends, at, end) <= limit), NEVER)
        slow_for = sum(STEP_MS for at in range(slow_at, end, STEP_MS) if p99(sends, at, at + STEP_MS) > limit)
        failed = sum(send.failed and send.ended >= slow_at for send in sends)
        kept = is_kept(options, part, lane, back, failed)
        broken += not kept
        print(ROW.format(LANES[lane], len(sends), failed, usual, p99(sends, slow_at, end), slow_for, back) + ("" if kept else "  WRONG"))
    return broken


def write_sends(path, lanes, slow_at):
    """A line for each send: the producer, when it began, in ms since the machine is slow, and how long it took."""
    with open(path, "w", encoding="ascii") as file:
        for lane, sends in enumerate(lanes):
            file.writelines(f"{lane} {send.began - slow_at} {send.ended - send.began}{' failed' * send.failed}\n" for send in sends)


def wait_for_routes(options, producers):
    """Waits for the usual times to be measured, and until no producer with defaults will ask for routes while it is watched, or for ROUTES_MS."""
    ms = WARM_MS + options.before_ms
    age = (wall_ms() + ms - producers.lanes[-1][0].began) % ROUTES_MS
    if age > ROUTES_MS / 20 and age + options.watch_ms > ROUTES_MS:
        ms += ROUTES_MS - age + ROUTES_MS / 20
    time.sleep(ms / 1000)


def watch(cluster, options, name):
    def is_home():
        return cluster.master_of(GROUP_NAMES[0]) is cluster[1]

    cluster.start()
    part, producers = PARTS[name], Producers(cluster, "java", "others=16")
    if not is_home():
        return "the first machine is not the master of broker-a"
    cluster.wait_for(lambda: "" if min(map(len, producers.lanes)) > GOING else "the producers do not get going")
    wait_for_routes(options, producers)
    slow_at = wall_ms()
    for _ in part.slow(cluster[1], options.watch_ms / 1000):
        print(f"slow {name} ({part.how}): the master of broker-a {'stays' if is_home() else 'steps aside'}", flush=True)
    cluster.look_after()
    if not options.short:
        began = time.monotonic()
        cluster.wait_for(lambda: "" if is_home() else "the machine is healthy again, but does not get its master back", HOME_S)
        print(f"its master is back {time.monotonic() - began:.0f} s after the machine is healthy")
    producers.end()
    if options.sends:
        write_sends(options.sends, producers.lanes, slow_at)
    broken = judge(options, part, producers.lanes, slow_at)
    return broken and Missed(f"{broken} of {len(LANES)} producers were not back in time")


def run_inside(options, name):
    cluster = Peers(options, *["flushDiskType=ASYNC_FLUSH"] * options.is_async, *["slowMasterStepsAside=false"] * options.off)
    try:
        return watch(cluster, options, name)
    except BROKEN as failure:
        return str(failure)


def run(options):
    options.before_ms, options.watch_ms = (5000, 15000) if options.short else (10000, 45000)
    data, codes = options.data, []
    for name in options.parts or PARTS:
        options.data = f"{data}/{name}"
        codes.append(attempt(run_inside, options, name, keep=options.sends))
    return min(filter(None, codes), default=0)
