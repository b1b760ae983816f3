#!/bin/sh
# After switchMaster a group gets its whole rate, although its consumers still read from the former masters.
# usage: rate_after_switch.sh CROCKET
set -u
tests=$(cd "$(dirname "$0")/.." && pwd) || exit 2
. "$(dirname "$0")/own_network"
. "$tests/program/three_machines"
for i in 1 2 3; do start_machine $i; done
until_all_in_sync "at the start"
PYTHONPATH=$tests python3 -B "$tests/program/rate_after_switch.py" "$crocket"
