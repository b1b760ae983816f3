"""The scenarios of the driver, one in each file, with add_options(parser) and run(options), which returns the exit code.

The first line of a file describes it in the driver's help. A scenario makes its machines inside harness.isolation.isolated().
"""

import argparse
import re
from collections.abc import Iterable


def number_in(least, most):
    """The type of an option."""

    def number(text):
        if not least <= int(text) <= most:
            raise argparse.ArgumentTypeError(f"it is a number from {least} to {most}")
        return int(text)

    return number


def chosen_of(words: list[str], names: Iterable[str]) -> list[str]:
    """Returns the names that a command line chooses: all without words, and for "2/4" every fourth one, from the second on."""
    if share := re.fullmatch(r"([1-9]\d*)/([1-9]\d*)", " ".join(words)):
        return list(names)[int(share[1]) - 1 :: int(share[2])]
    return words or list(names)


def report(label, wrong):
    print(f"{'FAIL' if wrong else 'pass'}  {label}", *wrong, sep="\n      ", flush=True)


def conclude(failures: list[list[str]]) -> int:
    """failures: what is wrong, for each trial. Prints the closing line and returns the exit code."""
    bad = sum(map(bool, failures))
    print(f"{len(failures) - bad} passed, {bad} failed")
    return int(bad > 0)
