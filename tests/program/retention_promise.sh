#!/bin/sh
# Moving, draining and going back keep what retention promises, unless --discard-retained gives it up.
# usage: retention_promise.sh CROCKET
set -u
tests=$(cd "$(dirname "$0")/.." && pwd) || exit 2
. "$(dirname "$0")/own_network"
PYTHONPATH=$tests python3 -B "$tests/program/retention_promise.py" "$crocket"
