#!/bin/sh
# The commands warn of a lane without a base group, and deleting a lane keeps its dead letters.
# usage: lane_commands.sh CROCKET
set -u
tests=$(cd "$(dirname "$0")/.." && pwd) || exit 2
. "$(dirname "$0")/own_network"
PYTHONPATH=$tests python3 -B "$tests/program/lane_commands.py" "$crocket"
