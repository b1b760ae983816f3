#!/bin/sh
# Times with units in attributes and options, numbers that are dates, and the warning of unread queues.
# usage: topic_options.sh CROCKET
set -u
tests=$(cd "$(dirname "$0")/.." && pwd) || exit 2
. "$(dirname "$0")/own_network"
PYTHONPATH=$tests python3 -B "$tests/program/topic_options.py" "$crocket"
