"""A file of what the scenario "cluster" has found, with one line for each run, so that runs add up."""

import re
from collections import Counter


def counts(faults):
    return "".join(f" {name}={times}" for name, times in faults.items())


def line(good, cycles, acknowledged, faults):
    return f"{'good' if good else 'FAILED'} {cycles} CYCLES {acknowledged} ACKNOWLEDGED{counts(faults)}\n"


def total(lines):
    """
    >>> total([line(True, 3, 100, dict(kill=2, part=1)), "FAILED 1 CYCLES 0 ACKNOWLEDGED kill=2"])
    'in sum: 4 cycles in 2 runs, 1 of them failed; 100 messages acknowledged; kill=4 part=1'
    >>> total(["good 3 CYCL"])
    Traceback (most recent call last):
    ValueError: the results have a line that is none of theirs: good 3 CYCL
    """
    runs = failed = cycles = acknowledged = 0
    faults = Counter()
    for text in lines:
        run = re.match(r"(\w+) (\d+) CYCLES (\d+) ACKNOWLEDGED", text)
        if run is None:
            raise ValueError(f"the results have a line that is none of theirs: {text}")
        runs, failed, cycles, acknowledged = runs + 1, failed + (run[1] != "good"), cycles + int(run[2]), acknowledged + int(run[3])
        faults.update({name: int(times) for name, times in re.findall(r"(\S+)=(\d+)", text)})
    return f"in sum: {cycles} cycles in {runs} runs, {failed} of them failed; {acknowledged} messages acknowledged;{counts(faults)}"
