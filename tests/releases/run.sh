#!/bin/sh
# usage: run.sh [JOB...]    The newest release's own programs and tests with build/dev. "./dev test releases/programs" builds what it needs.
set -u
cd "$(dirname "$0")/../.." || exit 2
[ -n "${CROCKET_OLDER:-}" ] || { echo 'skipped: no released executable in CROCKET_OLDER' && exit 77; }
E2E_DIR=$PWD/tests/e2e
. "$E2E_DIR/lib.sh"
PYTHONPATH=tests exec python3 -B -m releases --release "${CROCKET_OLDER%/build/dev/crocket}" --built build/dev --java "$E2E_JAVA/lib" \
    --work build/releases/run "$@"
