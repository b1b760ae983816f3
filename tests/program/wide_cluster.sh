#!/bin/sh
# Rates, hand-overs and HTTP receives among several brokers: whom they involve, and what a broker that hangs or is older costs.
# usage: wide_cluster.sh CROCKET
set -u
tests=$(cd "$(dirname "$0")/.." && pwd) || exit 2
. "$(dirname "$0")/own_network"
PYTHONPATH=$tests python3 -B "$tests/program/wide_cluster.py" "$crocket" "${CROCKET_0_2_0:-}"
