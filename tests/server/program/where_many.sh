#!/bin/sh
# crocket where shows all messages with a key, or says that there may be more.
# usage: where_many.sh CROCKET
set -u
. "$(dirname "$0")/own_network"

"$crocket" server --data data --set mappedFileSizeCommitLog=16777216 >log 2>&1 &
servers=$!
# shows COUNT MORE: until it shows so many messages, and that many notes about more
shows() {
    for _ in $(seq 150); do
        "$crocket" where order-17 -t orders >out 2>&1
        [ "$(grep -c ' in topic orders$' out) $(grep -c '^More messages may' out)" = "$1 $2" ] && return
        sleep 0.2
    done
    echo "not $1 messages and $2 notes:"
    cat out
    exit 1
}
for _ in $(seq 300); do grep -q '^ready' log || sleep 0.1; done
seq 40 | "$crocket" send orders -q --key order-17 || exit 1
shows 40 0
seq 40 | "$crocket" send orders -q --key order-17 || exit 1
shows 64 1
"$crocket" where order-17 -t orders --json | grep -q '"mayHaveMore":true'
