#!/bin/sh
# A cluster under load has no troubles: not while it does its work, not after a planned change of a master, and not after each of its machines was restarted.
# usage: well_cluster.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
. "$(dirname "$0")/three_machines"

# start NUMBER
start() {
    start_machine "$1" --set mappedFileSizeCommitLog=4194304
    echo $pid >"pid$1"
}
fail() {
    echo "$*"
    tail -n 5 log?
    exit 1
}
# is_well WHEN
is_well() {
    "$crocket" doctor >out 2>&1
    grep -q '^Nothing found' out || fail "$1: $(cat out)"
}

for i in 1 2 3; do start $i; done
until_all_in_sync 'after the start'
"$crocket" admin updateTopic -c DefaultCluster -t orders >out || fail "$(cat out)"
while [ ! -e end ]; do
    seq 100 | "$crocket" send orders -q # it ends when its broker does
    sleep 0.05
done >sent 2>&1 &
sender=$!
"$crocket" consume orders -g shop >/dev/null 2>&1 &
servers="$servers $!"
sleep 1
is_well 'at work'
"$crocket" topics >out
[ "$(grep -vc '^#' out)" = 1 ] || fail "system topics are listed: $(cat out)"
"$crocket" admin switchMaster -b broker-b >out 2>&1 || fail "$(cat out)"
is_well 'after a planned change of the master'
for i in 1 2 3; do
    pid=$(cat pid$i)
    kill "$pid"
    wait "$pid"
    start $i
    until_all_in_sync "machine $i is back"
    is_well "machine $i was restarted"
done
touch end
wait "$sender"
exit 0
