"""Makes clusters, breaks them, and watches whether Crocket keeps its promises.

Each trial has machines of its own, in network namespaces. After a failure its disks and logs stay in the folder --data.
Exit code 1: a promise was broken; 75: only a time was missed; 77: this machine cannot do it, which takes root, network namespaces and nftables.
"""

import argparse
import os
import sys

from harness.isolation import CANNOT, can_isolate
from harness.protocols import libraries

from . import modules_of, scenarios

SCENARIOS = modules_of(scenarios)


def read_options():
    parser = argparse.ArgumentParser(prog="./dev search", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    names = parser.add_subparsers(dest="scenario", required=True, metavar="NAME")
    for name, module in SCENARIOS.items():
        one = names.add_parser(name, help=module.__doc__.splitlines()[0].replace("%", "%%"), description=module.__doc__, formatter_class=parser.formatter_class)
        one.add_argument("--crocket", type=os.path.abspath, default=os.environ.get("CROCKET", "build/crocket"), help="the executable")
        one.add_argument("--older", type=os.path.abspath, default=os.environ.get("CROCKET_OLDER"), help="that of the previous release")
        one.add_argument("--built", type=os.path.abspath, default="build/dev", help="the build with libcrocket and the tests' programs")
        one.add_argument("--data", type=os.path.abspath, default=f"build/campaign/{name}", help="the folder for the machines' disks")
        module.add_options(one)
    options = parser.parse_args()
    options.clock = f"{options.built}/tests/libstepped_clock.so"
    return options


def main():
    options = read_options()
    if not can_isolate():
        print("skipped: it needs root or user namespaces, and nftables")
        return CANNOT
    if getattr(options, "long", False):
        libraries.build()
    os.environ["LD_LIBRARY_PATH"] = options.built
    return SCENARIOS[options.scenario].run(options)


sys.exit(main())
