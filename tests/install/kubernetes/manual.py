"""Runs the commands of docs/kubernetes.md as they are written, but with the image that the nodes have, and the range of the test's clients."""

import re
from pathlib import Path

from harness.cluster import ROOT

from .cluster import CLIENTS, IMAGE, shell

PAGE = re.sub(r"registry\.example\.com/crocket:[\d.]+", IMAGE, Path(ROOT, "docs/kubernetes.md").read_text()).replace("10.244.0.0/16", CLIENTS)
BLOCKS = re.findall(r"^```sh\n(.*?)^```", PAGE, re.M | re.S)


def follow(first: str, last: str = "") -> str:
    """From the line that has the words `first`, to the one that has `last` or to the end of its block. Returns the output."""
    pattern = rf"^.*{re.escape(first)}" + (rf"(?s:.*?){re.escape(last)}.*" if last else "(?s:.*)")
    for block in BLOCKS:
        if lines := re.search(pattern, block, re.M):
            return "".join(shell(line).stdout for line in lines[0].splitlines())
    raise LookupError(f"docs/kubernetes.md has no commands from '{first}' to '{last}'")
