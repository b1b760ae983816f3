"""Measures whether what concerns one costs more when there are ten and a hundred times as many others.

    ./dev bench --growth [--short] [--only WORLD,...] [--columns 1,10,100] [--port PORT]
    ./dev bench --growth --sessions 1000000

Costs are processor time of the server, and the least of several measurements: what else the machine does is not in them. "longest round" is the
longest processor time of one round of an event loop, from the metric crocket_loop_round_seconds. Ends with 75 if a processor time grows by more
than the limit from the first to the last column, and with 1 if a size or a count does, or after any other failure.
"""

import argparse
import math
import os
import sys

from brokers import Brokers
from server import longest_round
from sessions import show_sessions
from worlds import Groups, LiteTopics, Members, Pops, Replica, Row, Topics, Transactions, World

WORLDS: dict[str, type[World]] = {
    "topics": Topics, "replica": Replica, "groups": Groups, "lite": LiteTopics, "pops": Pops, "transactions": Transactions, "members": Members,
    "brokers": Brokers,
}
REPEATS, SLOW_REPEATS, SERIES = 20, 3, 3
LIMIT = 1.5
# The short form notices what visits everything, not what becomes a little slower.
SHORT_LIMIT = 3.0
MISSED = 75


class Table:
    def __init__(self, limit: float) -> None:
        self.limit = limit
        self.grown: list[Row] = []

    def heading(self, world: type[World], sizes: list[int]) -> None:
        print(f"\n{world.title}")
        print(f"{'':36}" + "".join(f"{size:>12,}" for size in sizes), flush=True)

    def line(self, name: str, unit: str, values: list[float], end: str = "") -> None:
        print(f"{name + ', ' + unit:36}" + "".join(f"{value:12,.1f}" for value in values) + end, flush=True)

    def judge(self, row: Row, values: list[float]) -> None:
        grown = max(values[-1], row.least) / max(values[0], row.least)
        good = grown <= self.limit
        if not good:
            self.grown.append(row)
        self.line(row.name, row.unit, values, f"   x {grown:.1f}" + ("" if good else f": more than {self.limit}"))


def least_of(row: Row, short: bool) -> float:
    """The short form stops at a value below which all count the same."""
    least = math.inf
    for _ in range(SLOW_REPEATS if row.slow else REPEATS):
        least = min(least, row.measure())
        if short and row.slow and least <= row.least:
            break
    return least


def cost_of(row: Row, world: World, allowed: float) -> float:
    """One save of the server's tables can outlast a whole series of quick measurements. So a series above `allowed` is repeated at rest."""
    least = least_of(row, world.short)
    for _ in range(0 if row.slow else SERIES - 1):
        if least <= allowed:
            break
        world.settle()
        least = min(least, least_of(row, world.short))
    return least


def measure(name: str, table: Table, arguments: argparse.Namespace) -> None:
    """Fills a server step by step, and measures all rows after each."""
    kind = WORLDS[name]
    first = kind.first_short if arguments.short else kind.first
    columns = kind.columns[arguments.short] if kind.columns else "1,50" if arguments.short else "1,10,100"
    sizes = [first * int(column) for column in (arguments.columns or columns).split(",")]
    table.heading(kind, sizes)
    world = kind(arguments.executable, arguments.port, arguments.short)
    rows = world.rows()
    values: list[list[float]] = [[] for _ in rows]
    rounds: list[float] = []
    memory: list[float] = []
    try:
        have = 0
        for size in sizes:
            world.fill(range(have, size))
            have = size
            world.settle()
            before = world.watched().rounds()
            for row, found in zip(rows, values, strict=True):
                allowed = table.limit * max(found[0], row.least) if found else math.inf
                found.append(cost_of(row, world, allowed))
            rounds.append(longest_round(before, world.watched().rounds()) * 1000)
            memory.append(world.watched().memory() / 1e6)
    finally:
        world.end()
    for row, found in zip(rows, values, strict=True):
        table.judge(row, found)
    table.line("longest round, at most", "ms", rounds)
    table.line("private memory", "MB", memory)


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev bench --growth", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--short", action="store_true", help="few of everything: some 15 s of processor time")
    parser.add_argument("--only", default=",".join(WORLDS), help="some of: %(default)s")
    parser.add_argument("--columns", help="how many times the usual number (default 1,10,100; for brokers 1,10)")
    parser.add_argument("--sessions", type=int, help="instead: so many lite topics whose consumers die, beside a quiet client")
    parser.add_argument("--port", type=int, default=28700, help="first of 60 ports (default %(default)s)")
    parser.add_argument("--executable", default=os.environ.get("CROCKET", "build/crocket"))
    arguments = parser.parse_args()
    if arguments.sessions:
        return 0 if show_sessions(arguments.executable, arguments.port, arguments.sessions) else 1
    table = Table(SHORT_LIMIT if arguments.short else LIMIT)
    for name in arguments.only.split(","):
        measure(name, table, arguments)
    if not table.grown:
        return 0
    is_missed = all(row.is_time() for row in table.grown)
    print(f"\n{'missed: ' if is_missed else ''}grows with what does not concern it: {', '.join(row.name for row in table.grown)}")
    return MISSED if is_missed else 1


if __name__ == "__main__":
    sys.exit(main())
