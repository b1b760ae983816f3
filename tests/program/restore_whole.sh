#!/bin/sh
# What producers, timers and operators do while a topic is deleted does not spoil its restore.
# usage: restore_whole.sh CROCKET
set -u
tests=$(cd "$(dirname "$0")/.." && pwd) || exit 2
. "$(dirname "$0")/own_network"
PYTHONPATH=$tests python3 -B "$tests/program/restore_whole.py" "$crocket"
