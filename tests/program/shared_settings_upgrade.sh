#!/bin/sh
# Settings from before an upgrade from the release in CROCKET_0_2_0, and from during a downgrade, reach a replaced machine.
# usage: shared_settings_upgrade.sh CROCKET
set -u
[ -n "${CROCKET_0_2_0:-}" ] || { echo 'skipped: no released executable in CROCKET_0_2_0'; exit 77; }
tests=$(cd "$(dirname "$0")/.." && pwd) || exit 2
. "$(dirname "$0")/own_network"
PYTHONPATH=$tests unshare --mount python3 -B "$tests/program/shared_settings.py" "$crocket" "$CROCKET_0_2_0"
