#!/bin/sh
# What desktops and NFS leave in folders does not stop a broker. A file that may be a part of the log does, and "store check" names it.
# usage: stray_files.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
fail() {
    echo "$1"
    cat log out
    exit 1
}
serve() { exec "$crocket" server --data data --console-port -1 --set mappedFileSizeCommitLog=1048576 >log 2>&1; }
start() {
    : >log
    serve &
    servers=$!
    for _ in $(seq 600); do
        grep -qx ready log && return
        kill -0 $servers 2>/dev/null || break
        sleep 0.1
    done
    fail 'the server does not start'
}
stop() { kill $servers && wait $servers; }

: >out
start
seq 10 | "$crocket" send orders --key k -q || fail 'nothing is sent'
stop
find data -type d | while read -r folder; do
    for name in .DS_Store ._00000000000000000000 .nfs000000000001 Thumbs.db; do echo litter >"$folder/$name"; done
done
"$crocket" store check data >out 2>&1 || fail 'store check minds litter'
start
[ "$("$crocket" tail orders --from-beginning --end --raw | wc -l)" = 10 ] || fail 'messages are missing'
"$crocket" doctor >out 2>&1 || fail 'doctor minds litter'
stop
[ -f data/commitlog/.DS_Store ] || fail 'a file of somebody else was deleted'

for name in 00000000000002097152.gz .00000000000002097152.Xb3k9a; do
    echo part >"data/commitlog/$name"
    ! "$crocket" store check data >out 2>&1 && grep -q "$name" out || fail "store check does not name $name"
    ! timeout 60 "$crocket" server --data data --console-port -1 --set mappedFileSizeCommitLog=1048576 >log 2>&1 &&
        grep -q "$name is not a commit log file" log || fail "the start does not refuse $name"
    rm "data/commitlog/$name"
done
exit 0
