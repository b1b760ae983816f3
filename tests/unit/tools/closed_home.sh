#!/bin/sh
# Root runs the tests in the checkout of another user, whose home is closed to others, as on GitHub's runners.
set -eu
[ "$(id -u)" = 0 ] || { echo 'skipped: it needs root'; exit 77; }
top=$(cd "$(dirname "$0")/../../.." && pwd)
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
cp "$top/tests/server/program/own_network" "$home"
# Its end stops the processes in its own network, and no other that has got the id of a server.
cat >"$home/test.sh" <<'END'
. "$(dirname "$0")/own_network"
sleep 600 &
servers="$! $OUTSIDE"
END
chown -R 65534:65534 "$home" && chmod 750 "$home"
OUTSIDE=$$ timeout 100 sh "$home/test.sh" crocket

if grep -rn 'unshare -r' "$top/tests/server/program"; then echo 'root must not enter a user namespace' && exit 1; fi
