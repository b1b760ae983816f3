#!/bin/sh
# "crocket where" asks only for the dead letters of the topic's groups, and does not call a message consumed whose failure has expired or was deleted.
# usage: where_lost.sh CROCKET
set -u
tests=$(cd "$(dirname "$0")/.." && pwd) || exit 2
. "$(dirname "$0")/own_network"
PYTHONPATH=$tests python3 -B "$tests/program/where_lost.py" "$crocket"
