#!/bin/sh
# /metrics of a machine in a cluster has all of its brokers, also when it is master of two groups: each metric once, no series twice, and what
# a group's consumers have left from its master only.
# usage: metrics_of_machine.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
. "$(dirname "$0")/three_machines"

fail() {
    echo "$*"
    tail -n 5 log?
    exit 1
}

for i in 1 2 3; do start_machine $i --set metricsExporterNames=BOTH; done
until_all_in_sync 'after the start'

"$crocket" admin updateTopic -c DefaultCluster -t orders >out 2>&1 && seq 30 | "$crocket" send orders -q && "$crocket" admin updateSubGroup -c DefaultCluster -g shop >out 2>&1 &&
    "$crocket" admin resetOffsetByTime -g shop -t orders -s 0 >out 2>&1 || fail "no lag: $(cat out)"
number=$("$crocket" admin clusterList | awk '$4 == "127.0.0.1:10921" { print $3 }')
"$crocket" admin switchMaster -b broker-b -i "$number" >out 2>&1 || fail "broker-b does not move: $(cat out)"

# series FILE: names and labels
series() { sed '/^#/d; s/ [^ ]*$//' "$1"; }
for i in 1 2 3; do
    curl -sSf "127.0.0.$i:8080/metrics" >"page$i" || fail "machine $i has no metrics"
    [ "$(grep '^crocket_disk_used_ratio' "page$i" | grep -c 'node_id="broker-[abc]"')" = 3 ] || fail "machine $i does not show three brokers"
    twice=$(series "page$i" | sort | uniq -d)
    [ -z "$twice" ] || fail "machine $i has twice: $twice"
    apart=$(awk '/^# TYPE/ { print $3 }' "page$i" | sort | uniq -d)
    [ -z "$apart" ] || fail "the lines of a metric are not together: $apart"
done
masters=$(grep -ho '^crocket_refusing_messages{.*node_id="[^"]*"' page1 | sed 's/.*node_id=//' | sort | tr '\n' ' ')
[ "$masters" = '"broker-a" "broker-b" ' ] || fail "machine 1 is master of $masters"
for metric in rocketmq_consumer_lag_messages rocketmq_group_diff; do
    lag=$(cat page? | grep "^$metric{.*\"shop\"" | grep '"orders"' | awk '{ sum += $NF } END { print sum + 0 }')
    [ "$lag" = 30 ] || fail "$metric adds up to $lag instead of 30"
done
