#!/bin/sh
# Dead letters return to groups of every protocol, also when no consumer runs and the topic has moved.
# usage: dead_letters_return.sh CROCKET
set -u
tests=$(cd "$(dirname "$0")/.." && pwd) || exit 2
. "$(dirname "$0")/own_network"
PYTHONPATH=$tests python3 -B "$tests/program/dead_letters_return.py" "$crocket"
