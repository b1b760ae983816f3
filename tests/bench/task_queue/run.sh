#!/bin/sh
# usage: tests/bench/task_queue/run.sh [--smoke]
# Compares Celery on Crocket and on RabbitMQ, in under three minutes. Needs "./dev build" and Debian's package rabbitmq-server.
# CROCKET and CROCKET_LIBRARY name another executable and libcrocket.so.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
top=$(cd "$here/../../.." && pwd)
home=$top/build/bench-celery

CROCKET_LIBRARY=$(realpath "${CROCKET_LIBRARY:-$top/build/release/libcrocket.so}")
export CROCKET_LIBRARY
[ -x "$home/bin/pip" ] || python3 -m venv "$home"
"$home/bin/pip" install -q -r "$top/tests/e2e/celery/requirements.txt"
"$home/bin/pip" install -q --no-deps --no-build-isolation --force-reinstall "$top/python"
exec "$home/bin/python" "$top/tests/harness/run" "${CROCKET:-$top/build/crocket}" "$here/measure.py" "$@"
