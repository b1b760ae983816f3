#!/bin/sh
# Commands that had to leave out a replica group, because controllers could give it no master, fail and name it.
# usage: masterless_group.sh CROCKET
# label: patient
set -u
. "$(dirname "$0")/own_network"
export NAMESRV_ADDR=127.0.0.1:9876

fail() {
    echo "$*"
    tail -n 5 ./*.log
    exit 1
}
# start NAME ROLE OPTION...: sets $pid
start() {
    name=$1
    shift
    "$crocket" "$@" --listen 127.0.0.1 --data "$name" >"$name.log" 2>&1 &
    pid=$!
    servers="$servers $pid"
}
# broker NUMBER GROUP
broker() {
    start "broker$1" broker --advertise 127.0.0.1 --broker-port $((11001 + $1 * 10)) --grpc-port -1 --remoting-port -1 --set "brokerName=$2" \
        --set enableControllerMode=true --set controllerAddr=127.0.0.1:9878 --set allAckInSyncStateSet=true --set mappedFileSizeCommitLog=1048576
}
# counts N PATTERN COMMAND...: waits until so many lines of the admin command match.
counts() {
    wanted=$1 pattern=$2
    shift 2
    for _ in $(seq 300); do
        [ "$("$crocket" admin "$@" 2>/dev/null | grep -cE "$pattern")" = "$wanted" ] && return
        sleep 0.2
    done
    fail "$* does not show $wanted times $pattern"
}
in_sync() { counts "$1" ^InSync getSyncStateSet -a 127.0.0.1:9878 -c DefaultCluster; }

start namesrv namesrv
start controller controller
broker 1 broker-a
master=$pid
broker 3 broker-b
in_sync 2
broker 2 broker-a
in_sync 3
counts 3 ' broker-[ab] ' clusterList
for topic in deleted moved; do "$crocket" admin updateTopic -c DefaultCluster -t $topic -r 1 -w 1 >out 2>&1 || fail "$(cat out)"; done
counts 2 '"brokerAddrs"' topicRoute -t moved

# Only a replica that is not in sync is left.
kill "$pid" && wait "$pid"
in_sync 2
kill -9 "$master"
counts 0 ' broker-a ' clusterList
broker 2 broker-a
counts 1 ' broker-a ' clusterList

"$crocket" admin deleteTopic -c DefaultCluster -t deleted >deleting 2>&1 &
deleting=$!
"$crocket" admin scale moved --brokers broker-b -w 0 --finish >moving 2>&1
[ $? = 1 ] && grep -q 'failed: .*broker-a has no master' moving && ! grep -q '^done' moving || fail "scale: $(cat moving)"
wait $deleting
[ $? = 1 ] && grep -q 'failed: .*broker-a has no master' deleting || fail "deleteTopic: $(cat deleting)"
