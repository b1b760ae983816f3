#!/bin/sh
# A group that does not run gets the first messages on a further broker: when a send creates the topic there, and when updateTopic adds it while the
# topic's first broker is dead or hangs, or scale does. Another broker that stays dead changes nothing.
# usage: stopped_groups.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
a=127.0.0.1:10911 b=127.0.0.1:10921

fail() {
    echo "$*"
    cat out
    tail -n 5 log-*
    exit 1
}
# await TEXT COMMAND...
await() {
    text=$1
    shift
    for _ in $(seq 600); do
        "$@" >out 2>&1
        grep -q -- "$text" out && return
        sleep 0.1
    done
    fail "$* does not say \"$text\":"
}
# start NAME PORT: a new group that pops begins at the last message, as it does in queues whose first one is no longer in memory
start() {
    "$crocket" broker --data "$1" --listen 127.0.0.1 --advertise 127.0.0.1 -n 127.0.0.1:9876 --broker-port "$2" --grpc-port -1 --console-port -1 --http-port $(($2 + 4)) \
        --set "haListenPort=$(($2 + 1))" --set "brokerName=$1" --set mappedFileSizeCommitLog=1048576 --set initPopOffsetByCheckMsgInMem=false >>"log-$1" 2>&1 &
    pid=$!
    servers="$servers $pid"
    await " $1 " "$crocket" admin clusterList
}
# begin TOPIC: only broker a has the topic, and the offset of the group shop
begin() {
    "$crocket" admin updateTopic -b $a -t "$1" -r 1 -w 1 >out 2>&1 && "$crocket" admin resetOffsetByTime -g shop -t "$1" -s now >out 2>&1 ||
        fail "$1: the group does not begin:"
}
add() { "$crocket" admin updateTopic -b $b -t "$1" -r 1 -w 1 >out 2>&1 || fail "$1 is not added:"; }
send() { seq 3 | "$crocket" send "$1" -q --address $b --queue 0 >out 2>&1 || fail "$1 takes no messages:"; }
gets_all() {
    await "$1@shop" grep -rah "@shop" b/config
    curl -sS -X POST "127.0.0.1:10925/topics/$1/messages/receive?consumer=shop&max=16&wait=20" >out
    [ "$(grep -o '"body"' out | wc -l)" = 3 ] || fail "$1: the group misses messages:"
}

"$crocket" namesrv --data names --listen 127.0.0.1 >log-names 2>&1 &
servers=$!
start b 10921
start c 10931
other=$pid
start a 10911
"$crocket" admin updateSubGroup -c DefaultCluster -g shop >out 2>&1 || fail 'no group:'
for topic in sent dead scaled hanging; do begin $topic; done

send sent
gets_all sent

kill -9 "$pid"
wait "$pid" 2>/dev/null
await 'broker a .* has been gone' "$crocket" doctor
add dead
send dead
await 'could not ask for the groups of topic dead: broker a, which may have it, does not run' cat log-b
"$crocket" admin updateTopic -b 127.0.0.1:10931 -t scaled -r 1 -w 1 >out 2>&1 && "$crocket" admin scale scaled --brokers b,c -w 0 >out 2>&1 ||
    fail 'the topic is not scaled:'
send scaled
kill -9 "$other"
start a 10911
gets_all dead
gets_all scaled

kill -STOP "$pid"
add hanging
send hanging
kill -CONT "$pid"
gets_all hanging
