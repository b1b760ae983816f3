#!/bin/sh
# A region returns after a forced switch with queues, brokers, groups and messages that the new home has never heard of.
# usage: regions_returned.sh CROCKET
set -u
tests=$(cd "$(dirname "$0")/.." && pwd) || exit 2
. "$(dirname "$0")/own_network"
PYTHONPATH=$tests python3 -B "$tests/program/regions_pending.py" "$crocket" unknown_to_new_home broker_added
