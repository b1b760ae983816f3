#!/bin/sh
# docs/http.yml is true: the server does all that it describes, and nothing else.
# usage: openapi.sh CROCKET
set -u
command -v python3 >/dev/null || { echo 'left out: no python3'; exit 0; }
tests=$(cd "$(dirname "$0")/.." && pwd) || exit 2
. "$(dirname "$0")/own_network"
PYTHONPATH=$tests python3 -B "$tests/program/openapi.py" "$crocket"
