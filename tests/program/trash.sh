#!/bin/sh
# A master and its slave: a deleted topic comes back on both, also if the slave was away; the slave keeps an expired log file in which a
# message waits at the master; the messages of a cut end go from the slave's trash to the master; tools leave the trash alone.
# usage: trash.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
export NAMESRV_ADDR=127.0.0.1:9876
SLAVE=127.0.0.1:10921
FIRST=commitlog/00000000000000000000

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
# says TEXT COMMAND...
says() {
    wanted=$1
    shift
    "$@" >out 2>&1
    grep -q -- "$wanted" out || fail "\"$*\" does not say \"$wanted\":"
}
start_slave() {
    "$crocket" broker --data slave --listen 127.0.0.1 --set mappedFileSizeCommitLog=65536 --broker-port 10921 --grpc-port 8082 --set haListenPort=10922 \
        --set brokerName=pair --set brokerRole=SLAVE --set brokerId=1 --set fileReservedTime=0 --set deleteWhen= --set messageDelayLevel=1h \
        --set deleteCommitLogFilesInterval=0 >>log2 2>&1 &
    slave=$!
    servers="$servers $slave"
    until_says '"inSyncSlaveNum":1' "$crocket" admin haStatus -b 127.0.0.1:10911 --json
    until_says $SLAVE "$crocket" admin clusterList
}
count() {
    echo "count=$("$crocket" tail "$1" --from-beginning --end --raw | wc -l)."
}
fill() {
    seq -f '%01000g' 150 | "$crocket" send fill -q || fail 'cannot send:'
}

"$crocket" namesrv --data names --listen 127.0.0.1 >log0 2>&1 &
servers=$!
"$crocket" broker --data master --listen 127.0.0.1 --set mappedFileSizeCommitLog=65536 --set brokerName=pair --set brokerRole=SYNC_MASTER \
    --set messageDelayLevel=1h >log1 2>&1 &
master=$!
servers="$servers $master"
until_says 'success' "$crocket" admin updateTopic -c DefaultCluster -t fill -r 1 -w 1
start_slave
says 'success' "$crocket" admin updateTopic -c DefaultCluster -t orders -r 1 -w 1
says 'success' "$crocket" admin updateTopic -c DefaultCluster -t junk -r 1 -w 1

# The slave's files expire at once, but a message waits in one of them.
fill
"$crocket" send fill --delay 1h -m later -q || fail 'cannot send:'
waits=slave/commitlog/$(basename "$(grep -l later master/commitlog/*)")
fill
says 'success' "$crocket" admin deleteExpiredCommitLog -b $SLAVE
until_says 'No such file' env LC_ALL=C ls slave/$FIRST # it is kept, too, until the master has answered
until_says 'keeping the expired commit log' cat log2
{ [ ! -e slave/$FIRST ] && [ -e "$waits" ]; } || fail 'the slave has deleted the wrong files:'

seq 30 | "$crocket" send orders -q || fail 'cannot send:'
says 'success' "$crocket" admin deleteTopic -c DefaultCluster -t orders
says 'success' "$crocket" admin deleteTopic -c DefaultCluster -t junk
until_says "$SLAVE .* junk" "$crocket" admin listTrash
says "$SLAVE: removed 1 item," "$crocket" admin emptyTrash -t junk
says 'not in the trash' "$crocket" admin restoreTrash -t junk
# A master that lacks the item is not passed over, also if the name is in use again there.
says 'success' "$crocket" admin updateTopic -c DefaultCluster -t junk -r 1 -w 1
says 'success' "$crocket" admin deleteTopic -c DefaultCluster -t junk
until_says "$SLAVE .* junk" "$crocket" admin listTrash
says 'removed 1 item,' "$crocket" admin emptyTrash -t junk -b 127.0.0.1:10911
says 'success' "$crocket" admin updateTopic -c DefaultCluster -t junk -r 1 -w 1
says "lacks topic junk in its trash, but $SLAVE has it" "$crocket" admin restoreTrash -t junk
says "$SLAVE: removed 1 item," "$crocket" admin emptyTrash -t junk
says 'needs a value' "$crocket" admin emptyTrash -t ''
# A master that was copied after the deletion has an item without a configuration.
item=$(dirname "$(grep -l '"orders"' master/trash/topic-*/topic.json)")
mv "$item/topic.json" kept.json
echo '{}' >"$item/topic.json"
says "but $SLAVE has them" "$crocket" admin restoreTrash -t orders
mv kept.json "$item/topic.json"
says 'restore deleted topic' "$crocket" admin restoreTrash -t orders --dry-run
says "$SLAVE: had no pause" "$crocket" admin resumeRetention
says '"queues":\[\]' "$crocket" admin rebuildQueues --dry-run --json
kill "$slave"
wait "$slave"
"$crocket" store check slave >out 2>&1 || fail 'the check finds problems:'
"$crocket" store backup slave copy >out 2>&1 || fail 'no backup:'
{ [ -d slave/trash ] && [ ! -e copy/trash ]; } || fail 'the backup has the trash:'

# What a former master keeps of its log: here a copy of the last three messages.
at=$("$crocket" admin brokerStatus -b 127.0.0.1:10911 | sed -n 's/^commitLogMaxOffset *: *//p')
seq -f 'cut-%g' 3 | "$crocket" send fill -q || fail 'cannot send:'
mkdir -p "slave/trash/cut-$at-1/commitlog"
printf '{"kind":"cut","logOffset":%s,"time":%s000}' "$at" "$(date +%s)" >"slave/trash/cut-$at-1/label"
cp master/commitlog/* "slave/trash/cut-$at-1/commitlog"

says 'topic orders has 30 messages' "$crocket" admin restoreTrash -t orders -b 127.0.0.1:10911
seq 5 | "$crocket" send orders -q
start_slave
says 'stored 3 messages anew' "$crocket" admin restoreTrash --id "cut-$at-1"
until_says '"trash":\[\]' "$crocket" admin listTrash --json

# A topic that one broker cannot bring back comes back at none.
"$crocket" broker --data other --listen 127.0.0.1 --set mappedFileSizeCommitLog=65536 --broker-port 10931 --grpc-port 8083 --set haListenPort=10932 \
    --set brokerName=second >log3 2>&1 &
servers="$servers $!"
until_says 127.0.0.1:10931 "$crocket" admin clusterList
says 'success' "$crocket" admin updateTopic -c DefaultCluster -t wide -r 1 -w 1
seq 4 | "$crocket" send wide -q || fail 'cannot send:'
says 'success' "$crocket" admin deleteTopic -c DefaultCluster -t wide
says 'success' "$crocket" admin updateTopic -b 127.0.0.1:10931 -t wide -r 1 -w 1
says 'success' "$crocket" admin updateTopic -b 127.0.0.1:10931 -t taken -r 1 -w 1
says 'nothing was restored.*10931' "$crocket" admin restoreTrash -t wide
says 'nothing was copied.*10931' "$crocket" admin restoreTrash -t wide --as taken
says 'topic whole has' "$crocket" admin restoreTrash -t wide --as whole
says 'count=4\.' count whole
says 'count=0\.' count taken

kill -9 "$master"
until_says 'count=35\.' count orders
