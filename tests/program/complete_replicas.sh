#!/bin/sh
# What outlives the commit log reaches a replaced machine: the keys of a compaction topic, a long-lived topic, dead letters, and where queues without messages continue.
# A replica gets back a queue that it has lost. Then it deletes log files that the master still promises. That is a finding; as master it reads them from the former master,
# and its consumers wait while that one is away.
# usage: complete_replicas.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
export NAMESRV_ADDR=127.0.0.1:9876
controller=127.0.0.1:9878

fail() {
    echo "$1"
    "$crocket" doctor
    tail -n 15 log?
    exit 1
}

await() {
    for _ in $(seq 400); do
        "$@" >/dev/null 2>&1 && return
        sleep 0.1
    done
    fail "in vain: $*"
}

# start NUMBER [KEY=VALUE]
start() {
    "$crocket" broker --data "data$1" -n $NAMESRV_ADDR --set brokerName=b --set brokerIP1=127.0.0.1 --set brokerIP2=127.0.0.1 \
        --set "listenPort=1${1}911" --set "haListenPort=1${1}912" --set grpcServerPort=-1 --set enableControllerMode=true \
        --set controllerAddr=$controller --set mappedFileSizeCommitLog=1048576 --set deleteCommitLogFilesInterval=0 \
        --set "${2:-fileReservedTime=72}" >>"log$1" 2>&1 &
    last=$!
    servers="$servers $!"
}

in_sync() { [ "$("$crocket" admin getSyncStateSet -a $controller -b b | grep -c ^InSync)" = "$1" ]; }
is_master() { "$crocket" admin clusterList | grep -E "^DefaultCluster +b +0 +127.0.0.1:1${1}911"; }
has_copied() { cmp data3/commitlog/00000000000000000000 data4/commitlog/00000000000000000000; }
finds() { "$crocket" doctor --json | grep "\"$1\""; }
log_begins_later() { [ ! -e "data$1/commitlog/$2" ]; }
first_file() { find "data$1/commitlog" -type f -printf '%f\n' | sort | head -n 1; }
fill() { for _ in $(seq 50); do printf '%050000d\n' 0; done | "$crocket" send "$1" -q || exit; }

has_all() { [ "$("$crocket" tail "$1" --from-beginning --end --format '%s\n' | xargs)" = "$(seq 25 | xargs)" ]; }

long_lived() {
    "$crocket" admin updateTopic -c DefaultCluster -t "$1" -r 1 -w 1 -a +reserve.time=8760 >/dev/null || exit
    seq 25 | "$crocket" send "$1" -q || exit
}

# expire NUMBER
expire() {
    first=$(first_file "$1")
    "$crocket" admin deleteExpiredCommitLog -b "127.0.0.1:1${1}911" >/dev/null || exit
    await log_begins_later "$1" "$first"
}

"$crocket" namesrv --set enableControllerInNamesrv=true --set "controllerStorePath=$dir/controller" >log0 2>&1 &
servers=$!
start 1 fileReservedTime=0
first_broker=$last
await is_master 1
for topic in quiet filler; do "$crocket" admin updateTopic -c DefaultCluster -t $topic -r 1 -w 1 >/dev/null || exit; done
"$crocket" admin updateTopic -c DefaultCluster -t table -r 1 -w 1 -a +cleanup.policy=COMPACTION >/dev/null || exit
for key in $(seq 12); do "$crocket" send table -q --key "$key" -m "$key" || exit; done
seq 30 | "$crocket" send quiet -q || exit
long_lived audit
"$crocket" admin updateTopic -c DefaultCluster -t %DLQ%shop -r 1 -w 1 >/dev/null || exit
seq 25 | "$crocket" send %DLQ%shop -q || exit
fill filler
expire 1

start 2 fileReservedTime=0
second_broker=$last
await in_sync 2
await grep 'fetched the compaction log' log2
kill $first_broker
wait $first_broker
await is_master 2
keys=$("$crocket" consume table -g reads --count 12 --timeout 20s | wc -l)
[ "$keys" -eq 12 ] || fail "the new replica has $keys of 12 keys"
"$crocket" admin topicStatus -t quiet | grep -qE '^b +0 +30 +30' || fail 'the queue does not continue at 30'
for topic in audit %DLQ%shop; do has_all $topic || fail "the new replica lacks messages of $topic"; done

# A group of two new brokers, of which the second loses a queue, and then keeps nothing.
kill $second_broker
wait $second_broker
"$crocket" admin cleanBrokerMetadata -a $controller -bn b -c DefaultCluster -l >/dev/null || exit
start 3
third_broker=$last
await is_master 3
start 4
fourth_broker=$last
await in_sync 2
for topic in lost other; do
    "$crocket" admin updateTopic -c DefaultCluster -t $topic -r 1 -w 1 >/dev/null || exit
    seq 20 | "$crocket" send $topic -q || exit
done
await has_copied
kill $fourth_broker
wait $fourth_broker
rm -r data4/consumequeue/lost || exit
start 4 fileReservedTime=0
await test -d data4/consumequeue/lost
await in_sync 2
"$crocket" admin updateTopic -c DefaultCluster -t orders -r 1 -w 1 >/dev/null || exit
long_lived bills
fill orders
expire 4
await finds replica-log-shorter
kill $third_broker
wait $third_broker
await is_master 4
"$crocket" consume orders -g slow --count 1 --timeout 2s >early 2>&1
[ $? -eq 1 ] || fail "the consumer did not wait for the replica that has its messages: $(cut -c -200 early)"
has_all bills || fail 'a long-lived topic waits for the other replica'
start 3
got=$("$crocket" consume orders -g slow --count 50 --timeout 40s | wc -l)
[ "$got" -eq 50 ] || fail "the group got $got of 50 messages"
