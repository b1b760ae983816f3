#!/bin/sh
# What was removed from a broker does not come back with a copy from another one, which the removal reaches later.
# usage: removed_settings.sh CROCKET
set -u
tests=$(cd "$(dirname "$0")/.." && pwd) || exit 2
. "$(dirname "$0")/own_network"
PYTHONPATH=$tests python3 -B "$tests/program/removed_settings.py" "$crocket"
