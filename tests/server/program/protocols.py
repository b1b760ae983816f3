"""In each condition of a cluster, a request has the same outcome, audit line and metric in Remoting, gRPC and HTTP, at a broker and through a proxy."""

import os
import sys
import time
import traceback
from concurrent.futures import ProcessPoolExecutor

from server.protocols import check
from server.protocols.table import TABLE

AT_ONCE = 7  # the first conditions of the table mostly wait


def run(number, name):
    """Prints the cells that fail. Returns how many have passed and failed."""
    began = time.monotonic()
    try:
        cells = check.run(number, *TABLE[name])
    except Exception:
        print(f"FAILED {name}: {traceback.format_exc()}", flush=True)
        return 0, 1
    failed = [f"FAILED {name}; {cell}: {'; '.join(cell.faults)}" for cell in cells if cell.faults]
    print("\n".join([f"{name}: {len(cells)} cells, {time.monotonic() - began:.1f} s", *failed]), flush=True)
    return len(cells) - len(failed), len(failed)


def main():
    names = [name for name in TABLE if os.environ.get("ONLY", "") in name]
    with ProcessPoolExecutor(AT_ONCE) as processes:
        results = list(processes.map(run, range(len(names)), names))
    passed, failed = (sum(result[i] for result in results) for i in (0, 1))
    print(f"{passed} cells as expected, {failed} failures")
    sys.exit(bool(failed or not passed))


if __name__ == "__main__":
    main()
