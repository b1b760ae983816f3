#!/bin/bash
# A cluster becomes one whose servers sign with a nonce, machine by machine, while a producer sends. Prints what went wrong; exit code 77: not
# possible here. Used by parts/machines.sh.
#
#   signing.sh CROCKET    users are turned on, also for a proxy; in the end the secret and the name of the servers' user change
HOSTS_NEED=python3
. "$(dirname "$0")/hosts.sh"
set -u +m
crocket=$(realpath "$1")
dir=$(mktemp -d)
finish() {
    exec 2>/dev/null
    touch "$dir/enough"
    for file in "$dir"/*/pid; do kill -9 "$(cat "$file")"; done
    wait
    rm -rf "$dir"
}
trap finish EXIT
export ROCKETMQ_ACCESS_KEY=admin ROCKETMQ_SECRET_KEY=password HOME=$dir
export NAMESRV_ADDR='198.51.100.1:9876;198.51.100.2:9876;198.51.100.3:9876'
users='authenticationEnabled=true
authorizationEnabled=true
initAuthenticationUser={"username":"admin","password":"password"}
innerClientAuthenticationCredentials={"accessKey":"inner","secretKey":"secret"}'

fail() {
    echo "$*"
    tail -n 12 "$dir"/[1-3]/log
    exit 1
}
# await SECONDS COMMAND...
await() {
    local until=$((SECONDS + $1))
    shift
    while ! "$@" >"$dir/seen" 2>&1; do
        [ $SECONDS -lt $until ] || fail "gave up: $* $(cat "$dir/seen")"
        sleep 0.5
    done
}
once() { "$@" >"$dir/seen" 2>&1 || fail "failed: $* $(cat "$dir/seen")"; }
on() { ip netns exec "m$1" "${@:2}"; }
as() { ROCKETMQ_ACCESS_KEY=$1 ROCKETMQ_SECRET_KEY=$1 "$crocket" "${@:2}"; }

# start MACHINE EXECUTABLE SETTINGS
start() {
    printf '%s\n' mappedFileSizeCommitLog=16777216 slowMasterStepsAside=false masterReturnsAfter=0 "$3" >"$dir/$1/broker.conf"
    env -u ROCKETMQ_ACCESS_KEY ip netns exec "m$1" "$2" server -c "$dir/$1/broker.conf" --peers "${NAMESRV_ADDR//;/,}" --data "$dir/$1/data" \
        --console-port -1 >"$dir/$1/log" 2>&1 &
    echo $! >"$dir/$1/pid"
}
# stop MACHINE SIGNAL
stop() {
    local pid
    pid=$(cat "$dir/$1/pid")
    kill "-$2" "$pid"
    wait "$pid" 2>/dev/null
}
is_whole() { [ "$("$crocket" admin getSyncStateSet -a 198.51.100.1:9878 -c DefaultCluster | grep -c ^InSync)" = 9 ]; }
copies() { [ "$(grep -c 'copying the log of' "$dir/$1/log")" -ge 3 ]; }
# masters MACHINE: the groups whose master is there.
masters() { "$crocket" admin clusterList | awk -v at="198.51.100.$1:" '$3 == 0 && index($4, at) == 1 { print $2 }'; }
has_masters() { [ "$(masters "$1" | wc -l)" = "$2" ]; }
# restart MACHINE EXECUTABLE: as rollingRestart does it.
restart() {
    ln -sfn "198.51.100.$(($1 % 3 + 1)):9876" "$dir/namesrv"
    for group in $(masters "$1"); do await 30 "$crocket" admin switchMaster -b "$group"; done
    sleep 2
    stop "$1" TERM
    start "$1" "$2" "$users"
    await 90 copies "$1"
    await 90 is_whole
}
# take_master MACHINE USER: it becomes the master of broker-a.
take_master() {
    local id
    id=$("$crocket" admin clusterList | awk -v at="198.51.100.$1:" '$2 == "broker-a" && index($4, at) == 1 { print $3 }')
    [ "$id" = 0 ] || as "$2" admin switchMaster -b broker-a -i "$id"
}
is_told() { "$crocket" doctor 2>&1 | tee /dev/stderr | grep "$1"; }
is_not_told() { ! is_told "$1"; }
# greeted FROM TO: a program without a secret is greeted at the replication port of broker-a.
greeted() {
    on "$1" python3 -c 'import socket, struct, sys
s = socket.create_connection((sys.argv[1], 10912), 30)
s.sendall(struct.pack(">ihhq", 1, 0, 1, 99))
raise SystemExit(not s.recv(1))' "198.51.100.$2"
}
# A broker name that does not exist: only the answer matters.
controller_refuses() {
    on "$1" env -u ROCKETMQ_ACCESS_KEY "$crocket" admin cleanBrokerMetadata -a 198.51.100.1:9878 -c DefaultCluster -bn none 2>&1 | grep 'requests signed by'
}

host_add 4 # no member
for i in 1 2 3; do
    host_add $i
    mkdir "$dir/$i"
    start $i "$crocket" ""
done
await 120 is_whole
once "$crocket" admin updateTopic -c DefaultCluster -t orders
for user in shop operator; do once on 1 "$crocket" admin createUser -c DefaultCluster -u $user -p $user; done
once on 1 "$crocket" admin createAcl -c DefaultCluster -s User:shop -r Topic:orders -a Pub,Get -d Allow
once on 1 "$crocket" admin createAcl -c DefaultCluster -s User:operator -r 'Cluster:*,Topic:*' -a Get,List,Update -d Allow

# Each message asks for the route, so the restarts need not wait for a client to learn it. It asks a name server that keeps running: one
# that has just started knows no topics yet.
keep_sending() {
    for ((n = 1; n <= 10000; n++)); do
        as shop send orders -n "$(readlink "$dir/namesrv")" -q -m "$1-$n" || return
        echo "$n" >"$dir/count"
        [ -e "$dir/enough" ] && break
        sleep 0.1
    done
}
# begin_sending, end_sending: no send fails between them, and every message arrives.
begin_sending() {
    rm -f "$dir/enough"
    ln -sfn 198.51.100.3:9876 "$dir/namesrv"
    keep_sending "$1" >"$dir/sent" 2>&1 &
    producer=$!
}
has_all() { [ "$("$crocket" tail orders --from-beginning --end --raw | grep "^$1-" | sort -u | wc -l)" = "$(cat "$dir/count")" ]; }
end_sending() {
    touch "$dir/enough"
    wait "$producer" || fail "a send failed: $(cat "$dir/sent")"
    await 30 has_all "$1"
    echo "$1: $(cat "$dir/count") messages, no send failed"
}

# proxy ACCESS_KEY: (re)starts it on the machine 5; "": without keys.
proxy() {
    [ ! -e "$dir/5/pid" ] || stop 5 TERM
    ROCKETMQ_ACCESS_KEY=$1 ROCKETMQ_SECRET_KEY=${1:+secret} ip netns exec m5 "$crocket" proxy -n "$NAMESRV_ADDR" >"$dir/5/log" 2>&1 &
    echo $! >"$dir/5/pid"
}
sdk() { PYTHONPATH=$hosts_tests on 5 python3 -B -m server.tenants.sdk_sender "$@"; }
host_add 5
mkdir "$dir/5"
once on 1 "$crocket" admin createUser -c DefaultCluster -u sdk -p sdk-has-a-long-one
once on 1 "$crocket" admin createAcl -c DefaultCluster -s User:sdk -r Topic:orders -a Pub -d Allow
proxy ''
await 30 sdk sdk
once on 1 "$crocket" admin createUser -c DefaultCluster -u inner -p secret -t Super
proxy inner
await 30 sdk sdk
sdk sdk "$dir/enough" >"$dir/sdk" 2>&1 &
sender=$!

begin_sending forward
restart 1 "$crocket"
await 30 take_master 1 operator
await 90 is_whole
await 30 is_told 'sign without a nonce.*198.51.100.2'
greeted 2 1 || fail 'a member from before is refused'
greeted 4 1 && fail 'a stranger may copy the log'
restart 2 "$crocket"
restart 3 "$crocket"
end_sending forward
wait "$sender" || fail "a send through the proxy failed: $(cat "$dir/sdk")"
cat "$dir/sdk"
sdk stranger >"$dir/seen" 2>&1 && fail 'the proxy serves a stranger'
stop 5 TERM
rm "$dir/5/pid"
await 120 is_not_told 'sign without a nonce'

await 30 take_master 1 operator
take_master 2 shop >"$dir/seen" 2>&1 && fail 'a user without the permission changes the master'
is_refused() { ! greeted "$@"; }
await 90 is_refused 2 1
for from in 1 2 4; do await 10 controller_refuses $from; done

# The masters fail over, and their machine is replaced by one with a new store.
stop 1 KILL
await 90 has_masters 1 0
await 60 as shop send orders -m after
rm -r "$dir/1/data"
start 1 "$crocket" "$users"
await 120 copies 1
await 120 is_whole
await 60 take_master 1 operator
await 60 on 1 "$crocket" admin cleanGoneBrokers

# One machine gets a new secret while all are down. It forms a majority with one that has never heard of it.
for i in 1 2 3; do stop $i KILL; done
start 2 "$crocket" "${users/\"secret\"/\"the next one\"}"
start 3 "$crocket" "$users"
await 120 as shop send orders -m 'two secrets'
start 1 "$crocket" "$users"
await 120 is_whole

# The servers' user gets another name.
once "$crocket" admin createUser -c DefaultCluster -u servers -p secret -t Super
users=${users/\"inner\"/\"servers\"}
begin_sending renamed
for i in 1 2 3; do restart $i "$crocket"; done
await 30 "$crocket" admin deleteUser -c DefaultCluster -u inner
await 30 take_master 1 operator
await 90 is_whole
end_sending renamed
