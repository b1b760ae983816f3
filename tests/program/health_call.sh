#!/bin/sh
# GET /api/health names a broker that hangs, first of all, within 3 s; and tells the next page the same at once. It names one that died,
# as crocket doctor does, until it is back; not one that was stopped. A user who may not look at the cluster is told so.
# usage: health_call.sh CROCKET
# label: patient
set -u
. "$(dirname "$0")/processes"
crocket=$1
dir=$(mktemp -d)
pids=
cookies=
trap 'for pid in $pids; do kill -9 $pid; done 2>/dev/null; wait; rm -rf "$dir"' EXIT

# start NAME OPTION...: a broker on free ports.
start() {
    name=$1
    shift
    rm -f "$dir/$name.log" # which may be an earlier server's
    "$crocket" server --data "$dir/$name" --listen 127.0.0.1 --advertise 127.0.0.1 --namesrv-port 0 --broker-port 0 --grpc-port 0 \
        --set haListenPort=0 --set mappedFileSizeCommitLog=1048576 --set "brokerName=$name" "$@" >"$dir/$name.log" 2>&1 &
    pid=$!
    pids="$pids $pid"
    tries=0
    until grep -qsx ready "$dir/$name.log"; do
        tries=$((tries + 1))
        if [ $tries -gt 600 ] || ! kill -0 $pid 2>/dev/null; then
            cat "$dir/$name.log"
            exit 1
        fi
        sleep 0.1
    done
}

# says WHAT TEXT: the answer has the text, an extended regular expression.
says() {
    answer=$(curl -sS --max-time 3 -b "$cookies" "http://127.0.0.1:$console/api/health")
    [ $? != 28 ] || { echo "missed: $1: no response within 3 s"; exit 75; }
    echo "$answer" | grep -qE "$2" && return
    echo "$1: $answer"
    exit 1
}

# doctor_says WHAT STATUS TEXT
doctor_says() {
    answer=$("$crocket" doctor -n "$namesrv")
    [ $? = "$2" ] && echo "$answer" | grep -qE "$3" && return
    echo "$1: $answer"
    exit 1
}

# registers NAME, leaves NAME: until the name server has it, or has it no more.
registers() { until "$crocket" admin clusterList -n "$namesrv" | grep -q " $1 "; do sleep 0.1; done; }
leaves() { while "$crocket" admin clusterList -n "$namesrv" | grep -q " $1 "; do sleep 0.1; done; }

start well --console-port 0
namesrv=$(sed -n 's/^ *name server *\(127[0-9.:]*\).*/\1/p' "$dir/well.log")
console=$(sed -n 's/.*http:\/\/localhost:\([0-9]*\).*/\1/p' "$dir/well.log" | head -n 1)
says 'all is well' '^\{"well":true,"findings":\['
start hangs --console-port -1 --set "namesrvAddr=$namesrv"
registers hangs
says 'the last look is younger than 5 s' '^\{"well":true,'
suspend_process $pid
sleep 5
says 'a broker hangs' '^\{"well":false,"findings":\[\{"kind":"problem","text":"the broker hangs accepts connections, but does not respond[^}]*,"mend":"It hangs'
kill -CONT $pid
says 'the next page' '^\{"well":false,'

kill -9 $pid
leaves hangs
died='the broker hangs at 127[0-9.:]* has been gone for [0-9]+ s, without a clean shutdown'
doctor_says 'a broker died' 1 "^PROBLEM +$died"
sleep 5
says 'a broker died' "^\\{\"well\":false,\"findings\":\\[\\{\"kind\":\"problem\",\"text\":\"$died\",\"mend\":\"Start it"
start hangs --console-port -1 --set "namesrvAddr=$namesrv"
registers hangs
doctor_says 'it is back' 0 .
kill -9 $pid
leaves hangs
doctor_says 'it died again' 1 "^PROBLEM +$died"
"$crocket" admin cleanGoneBrokers -n "$namesrv" | grep -q 'forgot broker hangs at 127' || exit 1
doctor_says 'it is gone for good' 0 .
start hangs --console-port -1 --set "namesrvAddr=$namesrv"
registers hangs
kill $pid
leaves hangs
doctor_says 'it was stopped' 0 .
"$crocket" admin cleanGoneBrokers -n "$namesrv" | grep -q 'forgot broker hangs at 127' || exit 1
"$crocket" admin cleanGoneBrokers -n "$namesrv" | grep -q 'no broker to forget' || exit 1

"$crocket" health -q -n "$namesrv" || exit 1

# With users the answer is what the user may see.
start users --console-port 0 --set authenticationEnabled=true --set authorizationEnabled=true \
    --set 'initAuthenticationUser={"username":"admin","password":"its secret"}'
console=$(sed -n 's/.*http:\/\/localhost:\([0-9]*\).*/\1/p' "$dir/users.log" | head -n 1)
users=$(sed -n 's/^ *name server *\(127[0-9.:]*\).*/\1/p' "$dir/users.log")
ROCKETMQ_ACCESS_KEY=admin ROCKETMQ_SECRET_KEY='its secret' "$crocket" admin createUser -c DefaultCluster -u shop -p 'its secret' \
    -n "$users" >/dev/null || exit 1
says 'nobody has logged in' '"error":"log in first'

# The check of a container has no keys; other tools say what to do instead of calling the broker dead.
"$crocket" health -q -n "$users" && "$crocket" health -q --namesrv -n "$users" || exit 1
for tool in doctor 'top --once'; do
    # shellcheck disable=SC2086
    answer=$("$crocket" $tool -n "$users" 2>&1) && exit 1
    echo "$answer" | grep -q 'Sign in with ROCKETMQ_ACCESS_KEY' || { echo "$tool: $answer"; exit 1; }
done
for user in admin shop; do
    curl -sS -c "$dir/$user" -H 'Content-Type: application/json' -d "{\"name\":\"$user\",\"secret\":\"its secret\"}" "http://127.0.0.1:$console/api/login" >/dev/null
done
cookies=$dir/admin
says 'an administrator' '^\{"well":true,'
cookies=$dir/shop
says 'a user without permissions' '"error":".*User:shop has no permission'
