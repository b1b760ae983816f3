"""What tests in Python share: machines made of network namespaces, servers on them, and clients of the protocols."""

import os
from pathlib import Path

# Most servers of tests have no users, so they need the ranges of their machines. A test of that rule empties the variable.
os.environ.setdefault("CROCKET_OPEN_TO", (Path(__file__).parent / "data/open-to").read_text().strip())
