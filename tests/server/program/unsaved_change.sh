#!/bin/sh
# A new position of a group that the broker cannot save is not confirmed; one that it confirms survives kill -9.
# usage: unsaved_change.sh CROCKET
set -u
crocket=$1
dir=$(mktemp -d)
server=
trap 'kill -9 $server 2>/dev/null; wait; rm -rf "$dir"' EXIT

start() {
    rm -f "$dir/log" # which may be an earlier server's
    "$crocket" server --data "$dir/data" --listen 127.0.0.1 --advertise 127.0.0.1 --namesrv-port 0 --broker-port 0 --grpc-port 0 \
        --console-port -1 --set haListenPort=0 --set mappedFileSizeCommitLog=1048576 >"$dir/log" 2>&1 &
    server=$!
    tries=0
    until grep -qsx ready "$dir/log"; do
        tries=$((tries + 1))
        if [ $tries -gt 600 ] || ! kill -0 $server 2>/dev/null; then
            cat "$dir/log"
            exit 1
        fi
        sleep 0.1
    done
    NAMESRV_ADDR=$(sed -n 's/^ *name server *\(127[0-9.:]*\).*/\1/p' "$dir/log")
    export NAMESRV_ADDR
}

fail() {
    echo "$*"
    cat "$dir/out"
    exit 1
}

reset() { "$crocket" admin resetOffsetByTime -g G -t T -s "$1" >"$dir/out" 2>&1; }

start
"$crocket" send T -m hello >/dev/null && "$crocket" admin updateSubGroup -c DefaultCluster -g G >"$dir/out" 2>&1 || fail "no topic and group"
reset now || fail "the position was not set"
positions=$(find "$dir/data" -name consumerOffset.json)
saved=$(cat "$positions")
mkdir "$positions.tmp"
reset 0 && fail "a position that could not be saved was confirmed"
grep -q 'cannot save.*consumerOffset.json' "$dir/out" || fail "the answer does not say what cannot be saved"
rmdir "$positions.tmp"
reset 0 || fail "the position was not set again"
kill -9 $server
wait $server 2>/dev/null
[ "$(cat "$positions")" != "$saved" ] || fail "the position is lost"
start
"$crocket" admin consumerProgress -g G -t T >"$dir/out" 2>&1
grep -Eq '^T .* 1 +0 +1 ' "$dir/out" || fail "the group is not where it was set to"
