#!/bin/sh
# create, set, delete, pause, resume, reset, purge and restore: on one server, on brokers that differ or are away, and on three --peers.
# usage: plain_commands.sh CROCKET
set -u
tests=$(cd "$(dirname "$0")/.." && pwd) || exit 2
. "$(dirname "$0")/own_network"
PYTHONPATH=$tests python3 -B "$tests/program/plain_commands.py" "$crocket"
