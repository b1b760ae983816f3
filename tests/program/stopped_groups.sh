#!/bin/sh
# A group that does not run gets the first messages on a further broker: when a send creates the topic there, and when updateTopic or scale adds it while
# the topic's first broker is dead, hangs or is shut down. That holds if the group starts before that broker is back, and if the further one or the name server restarts.
# The topic comes with its attributes. A group that begins while a broker is away gets what that one stores later, by pop and by pull.
# scale keeps the messages for groups that only a missing broker may know.
# usage: stopped_groups.sh CROCKET
set -u
pulls=$(dirname "$(realpath "$0")")/support/stopped_groups.py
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
    await "DefaultCluster  *$1 " "$crocket" admin clusterList
}
# end SIGNAL PID
end() {
    kill "-$1" "$2"
    wait "$2" 2>/dev/null
}
# begin TOPIC: only broker a has the topic, and the offset of the group shop
begin() {
    "$crocket" admin updateTopic -b $a -t "$1" -r 1 -w 1 -a +reserve.time=720 >out 2>&1 && "$crocket" admin resetOffsetByTime -g shop -t "$1" -s now >out 2>&1 ||
        fail "$1: the group does not begin:"
}
add() { "$crocket" admin updateTopic -b $b -t "$1" -r 1 -w 1 >out 2>&1 || fail "$1 is not added:"; }
send() { seq 3 | "$crocket" send "$1" -q --address $b --queue 0 >out 2>&1 || fail "$1 takes no messages:"; }
# gets GROUP TOPIC COUNT
gets() {
    await '"brokerName":"b"' "$crocket" admin topicRoute -t "$2"
    curl -sS -X POST "127.0.0.1:10925/topics/$2/messages/receive?consumer=$1&max=16&wait=20" >out
    [ "$(grep -o '"body"' out | wc -l)" = "$3" ] || fail "$2: the group $1 does not get $3 messages:"
}
gets_all() {
    await "$1@shop" grep -rah "@shop" b/config
    gets shop "$1" 3
}

"$crocket" namesrv --data names --listen 127.0.0.1 >log-names 2>&1 &
names=$! servers=$!
start b 10921
further=$pid
start c 10931
other=$pid
start a 10911
first=$pid
for group in shop new; do "$crocket" admin updateSubGroup -c DefaultCluster -g $group >out 2>&1 || fail 'no group:'; done
for topic in sent dead early scaled hanging stopped; do begin $topic; done
# The group alone is known only to broker a.
"$crocket" admin updateTopic -b $a -t shared -r 1 -w 1 >out 2>&1 && "$crocket" admin updateSubGroup -b $a -g alone >out 2>&1 &&
    "$crocket" admin resetOffsetByTime -g alone -t shared -s now >out 2>&1 || fail 'the group alone does not begin:'
add shared
send shared

send sent
gets_all sent
begin added
add added
for topic in sent added; do await 'reserve.time.*720' python3 -B "$pulls" $b $topic; done

# After the purge, consumers choose where they begin.
begin away
add away
send away
"$crocket" admin purgeTopic -t away >out 2>&1 || fail 'no purge:'
send away
end TERM "$further"
for group in pops push first chooses; do curl -fsS -X POST "127.0.0.1:10915/topics/away/messages/receive?consumer=$group" >out || fail "$group does not begin:"; done
start b 10921
further=$pid pid=$first
send away
gets pops away 3
gets new away 1
python3 -B "$pulls" $b away push first chooses unknown >out 2>&1
[ "$(cat out)" = '6 3 6 9' ] || fail 'groups that pull do not begin at the offsets 6 3 6 9:'

end KILL "$pid"
await 'broker a .* has been gone' "$crocket" doctor
for topic in dead early unrelated; do
    add $topic
    send $topic
done
await 'could not ask for the groups of topic dead: broker a does not run' cat log-b
"$crocket" admin updateTopic -b 127.0.0.1:10931 -t scaled -r 1 -w 1 >out 2>&1 && "$crocket" admin scale scaled --brokers b,c -w 0 --skip-missing >out 2>&1 ||
    fail 'the topic is not scaled:'
send scaled
end KILL "$other"
end KILL "$further"
start b 10921
gets shop early 3
gets new unrelated 3 # nobody knows which topics the dead brokers have
start a 10911
gets_all dead
gets_all scaled
"$crocket" admin cleanGoneBrokers >out 2>&1
gets new dead 1

suspend_process "$pid"
add hanging
send hanging
kill -CONT "$pid"
gets_all hanging
await 'reserve.time.*720' python3 -B "$pulls" $b hanging

end TERM "$pid"
end TERM "$names"
"$crocket" namesrv --data names --listen 127.0.0.1 >>log-names 2>&1 &
servers="$servers $!"
await "DefaultCluster  *b " "$crocket" admin clusterList
add stopped
send stopped
gets shop stopped 3
"$crocket" admin resetOffsetByTime -g shop -t stopped -s now --skip-missing >out 2>&1 || fail 'the group is not reset:'
start c 10931
"$crocket" admin scale stopped --brokers c -w 0 --skip-missing >out 2>&1
grep -q 'b started, or got topics such as stopped, while another broker was missing' out || fail 'scale does not keep messages for unknown groups:'
advice=$(sed -n 's/.*needs them: crocket //p' out)
"$crocket" $advice >out 2>&1 || fail "$advice fails:"
"$crocket" admin scale stopped --brokers c -w 0 --skip-missing >out 2>&1
! grep -q 'was missing' out && grep -q 'still wait' out || fail 'the advice does not end the wait for unknown groups:'

"$crocket" admin scale shared --brokers c -w 0 --skip-missing >out 2>&1
grep -q 'group alone has 3 messages to consume' out || fail 'the group of a broker that is shut down counts as deleted:'
