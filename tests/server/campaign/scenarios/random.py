"""sequences of operations of the manual on a cluster, by seed, with every kind of message pending

A failure is shrunk to the shortest sequence that shows it.
"""

import itertools
import random
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from .. import trial
from ..operations import PEERS
from . import report

SEQUENCE = 4  # operations in a trial
PAUSE_S = 6  # at most, before an operation: so it meets what waits at any stage


def add_options(parser):
    trial.add_options(parser)
    parser.add_argument("--minutes", type=float, default=0, help="begins trials for so long (default: one trial)")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="the first seed")
    parser.add_argument("--no-shrinking", action="store_true")
    parser.add_argument("steps", nargs="*", metavar="OPERATION[@SECONDS]", help="this sequence, as a failure prints it")


def text_of(steps):
    return " ".join(f"{name}@{seconds}" for name, seconds in steps)


def shrink(options, seed, steps):
    """Leaves operations out as long as the trial still fails."""
    for i in range(len(steps) if len(steps) > 1 else 0):
        fewer = steps[:i] + steps[i + 1 :]
        if trial.run_isolated(options, "cluster", fewer, f"seed-{seed}-{len(fewer)}").wrong():
            return shrink(options, seed, fewer)
    return steps


def steps_of(seed, defaults):
    rows = {name: module.Row for name, module in trial.OPERATIONS.items()}
    usable = [name for name, row in rows.items() if row.is_random and PEERS in row.topologies and not (defaults and row.settings)]
    dice = random.Random(seed)
    return [(dice.choice(usable), round(dice.uniform(0, PAUSE_S), 1)) for _ in range(SEQUENCE)]


def run(options):
    given = [(name, float(seconds or 0)) for name, _, seconds in (step.partition("@") for step in options.steps)]
    if unknown := {name for name, _ in given} - set(trial.OPERATIONS):
        sys.exit(f"random: there is no operation {', '.join(unknown)}; there are {', '.join(trial.OPERATIONS)}")
    end, results, seeds = time.monotonic() + options.minutes * 60, [], itertools.count(options.seed)

    def work(number):
        while (not results and number == 0) or time.monotonic() < end:
            seed = next(seeds)
            steps = given or steps_of(seed, options.defaults)
            results.append(result := trial.run_isolated(options, "cluster", steps, f"seed-{seed}"))
            report(f"seed {seed}: {text_of(steps)}", result.wrong())
            if result.wrong() and not options.no_shrinking:
                print(f"      seed {seed} shrinks to: {text_of(shrink(options, seed, steps))}", flush=True)

    with ThreadPoolExecutor(options.at_once) as pool:
        list(pool.map(work, range(options.at_once)))
    return trial.conclude(results)
