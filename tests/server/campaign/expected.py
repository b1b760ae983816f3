"""Failures that are known. One that no longer happens fails the run."""

from fnmatch import fnmatch
from typing import NamedTuple


class Known(NamedTuple):
    operation: str  # or a topology; empty: everywhere
    pattern: str  # of the names of checks, CHECK:KIND:PROTOCOL
    text: str
    only: str = ""  # the one way in which the check may fail; empty: any


EXPECTED: tuple[Known, ...] = ()


def known(name, result):
    ways = set(result.failures.get(name, ()))
    fitting = [k for k in EXPECTED if fnmatch(name, k.pattern) and k.operation in ("", result.topology, *result.operations)]
    return next((k for k in fitting if not k.only or ways <= {k.only}), None)


def passed_unexpectedly(results):
    """Returns those that were checked and never failed. Where a documented limit applies, there may be nothing left to check."""
    checked = {k for r in results for name in r.checked if (k := known(name, r)) and (k.operation or r.excused <= {"offsets"})}
    return sorted(checked - {known(name, r) for r in results for name in r.failures})
