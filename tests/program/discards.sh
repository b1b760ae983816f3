#!/bin/sh
# The discard journal of a master and its slave: a damaged message is a finding on whichever of them remains, until it is acknowledged; records
# reach a new replica, come back from it, and are in a backup.
# usage: discards.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
export NAMESRV_ADDR=127.0.0.1:9876

fail() {
    echo "$*"
    cat out
    tail -n 20 log?
    exit 1
}
# until_says TEXT COMMAND...
until_says() {
    wanted=$1
    shift
    for _ in $(seq 150); do
        "$@" >out 2>&1
        grep -q -- "$wanted" out && return
        sleep 0.2
    done
    fail "\"$*\" does not say \"$wanted\":"
}
start_master() {
    "$crocket" broker --data "$1" --listen 127.0.0.1 --set mappedFileSizeCommitLog=1048576 --set brokerName=pair --set brokerRole=SYNC_MASTER >>log1 2>&1 &
    master=$!
    servers="$servers $master"
}
start_slave() {
    "$crocket" broker --data slave --listen 127.0.0.1 --set mappedFileSizeCommitLog=1048576 --broker-port 10921 --grpc-port 8082 --set haListenPort=10922 \
        --set brokerName=pair --set brokerRole=SLAVE --set brokerId=1 >>log2 2>&1 &
    slave=$!
    servers="$servers $slave"
    until_says '"inSyncSlaveNum":1' "$crocket" admin haStatus -b 127.0.0.1:10911 --json
}
stop() {
    kill "$1"
    wait "$1"
}

"$crocket" namesrv --data names --listen 127.0.0.1 >log0 2>&1 &
servers=$!
start_master master
until_says 'success' "$crocket" admin updateTopic -c DefaultCluster -t orders -r 1 -w 1
until_says 'success' "$crocket" admin updateSubGroup -c DefaultCluster -g shop
seq -f 'order-%g-body' 0 9 | "$crocket" send orders -q || fail 'cannot send:'
stop "$master"
log=master/commitlog/00000000000000000000
at=$(grep -abo 'order-5-body' $log | cut -d: -f1)
printf X | dd of=$log bs=1 seek="$at" conv=notrunc 2>/dev/null

start_master master
until_says '"maxOffset":10' "$crocket" admin topicStatus -t orders --json
until_says 'order-9-body' timeout 20 "$crocket" consume orders -g shop --count 9
lost='1 message of topic orders (queue 0, offset 5) for the group shop: damaged'
until_says "$lost" "$crocket" doctor
grep -q "not delivered: $lost" log1 || fail 'the log does not name it'
until_says '"discarded":1' "$crocket" topic orders --json
until_says '"from":5,"to":6' "$crocket" admin listDiscards --findings -g shop --json
until_says 'acknowledge findings' "$crocket" admin acknowledgeDiscards --dry-run
"$crocket" store backup master copy >out 2>&1 || fail 'no backup:'
grep -q '"damaged"' copy/config/discards.json* || fail 'the backup lacks the journal'

# The slave cannot copy a damaged log, so that is repaired first.
stop "$master"
printf o | dd of=$log bs=1 seek="$at" conv=notrunc 2>/dev/null
start_master master
start_slave
until_says "finding .*$lost" "$crocket" admin listDiscards -b 127.0.0.1:10921

# A master without the record, as after a failover to a replica that was behind, gets it from its slave.
stop "$master"
rm master/config/discards.json*
start_master master
until_says "$lost" "$crocket" admin listDiscards -b 127.0.0.1:10911
until_says '"inSyncSlaveNum":1' "$crocket" admin haStatus -b 127.0.0.1:10911 --json
until_says 'acknowledged 1 finding' "$crocket" admin acknowledgeDiscards
until_says '^Nothing found' "$crocket" doctor

# A slave recognizes its master by its newest message, also if that is purged.
"$crocket" admin sendMessage -t orders -p newest >out || fail 'cannot send:'
until_says '^purged topic' "$crocket" admin purgeTopic -t orders
stop "$slave"
start_slave

"$crocket" admin sendMessage -t orders -k late -p body >out || fail 'cannot send:'
"$crocket" admin skipAccumulatedMessage -g shop -t orders >out || fail 'cannot skip:'
until_says 'shop  *not delivered: skipped by an operator' "$crocket" where late
kill -9 "$master"
until_says "acknowledged .*$lost" "$crocket" admin listDiscards -b 127.0.0.1:10921
grep -q 'for the group shop: skipped by an operator' out || fail 'the slave lacks the order:'
stop "$slave"
