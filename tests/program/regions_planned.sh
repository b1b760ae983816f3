#!/bin/sh
# After a planned switch the old home can be turned off at once: all that has waited there is in the new one.
# usage: regions_planned.sh CROCKET
set -u
tests=$(cd "$(dirname "$0")/.." && pwd) || exit 2
. "$(dirname "$0")/own_network"
PYTHONPATH=$tests python3 -B "$tests/program/regions_pending.py" "$crocket" planned dead_letters_read retry_finished_elsewhere forwarded_half_returns twin_transactions
