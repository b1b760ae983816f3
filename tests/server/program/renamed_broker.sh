#!/bin/sh
# A broker keeps its name when its host gets another one. When an operator renames it, its static topics follow.
# usage: renamed_broker.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
export TMPDIR="$dir"

# start HOST OPTION...
start() {
    [ -z "$servers" ] || { kill "$servers" && wait; }
    rm -f log
    host=$1
    shift
    unshare -u sh -c 'hostname "$0" && exec "$@"' "$host" "$crocket" server --data data --set mappedFileSizeCommitLog=1048576 "$@" >log 2>&1 &
    servers=$!
    for _ in $(seq 600); do
        grep -qsx ready log && return
        sleep 0.1
    done
    cat log
    exit 1
}

# works NAME COUNT: the broker has this name, and takes one more message of the static topic.
works() {
    "$crocket" admin clusterList | grep -q " $1 " || { echo "the broker is not called $1"; exit 1; }
    "$crocket" send orders -m "$2" >/dev/null || exit
    got=$("$crocket" consume orders -g "after_$2" --count "$2" --timeout 20s | wc -l)
    [ "$got" -eq "$2" ] || { echo "as $1: a consumer got $got of $2 messages"; exit 1; }
}

start first
"$crocket" admin updateStaticTopic -c DefaultCluster -t orders -qn 2 >/dev/null || exit
works first 1
start second
works first 2
start second --set brokerName=chosen
works chosen 3
start third
works chosen 4
