#!/bin/sh
# "crocket plan" with what "crocket bench" measured on a real server, and with wrong words.
# usage: plan.sh CROCKET
set -u
crocket=$1
dir=$(mktemp -d)
"$crocket" server --data "$dir/data" --listen 127.0.0.1 --advertise 127.0.0.1 --namesrv-port 0 --broker-port 0 --grpc-port 0 \
    --console-port -1 --set haListenPort=0 --set mappedFileSizeCommitLog=67108864 >"$dir/log" 2>&1 &
server=$!
trap 'kill $server 2>/dev/null; wait $server; rm -rf "$dir"' EXIT

fail() {
    echo "$*"
    exit 1
}
# has TEXT: in what the last command printed
has() { grep -q -- "$1" "$dir/out" || { cat "$dir/out"; fail "\"$1\" is missing"; }; }
# refuses TEXT WORD...: the plan ends with 2 and says that
refuses() {
    text=$1
    shift
    "$crocket" plan "$@" >"$dir/out" 2>&1
    [ $? -eq 2 ] || { cat "$dir/out"; fail "crocket plan $* should end with 2"; }
    has "$text"
}

refuses 'needs --messages' --size 1K
refuses '5M or 1.4 trillion' --messages lots
refuses '90min, 72h or 3d' --messages 5M --retention 3
refuses 'whole number' --messages 5M --copies 2.5
refuses 'did you mean --zones' --messages 5M --zone3 3

tries=0
until grep -qsx ready "$dir/log"; do
    tries=$((tries + 1))
    if [ $tries -gt 600 ] || ! kill -0 $server 2>/dev/null; then
        cat "$dir/log"
        exit 1
    fi
    sleep 0.1
done
namesrv=$(grep -o 'send -n [^ ]*' "$dir/log" | head -n 1 | cut -d ' ' -f 3)
bench() { "$crocket" bench "$@" --json >>"$dir/measured.json" 2>"$dir/out" || { cat "$dir/out"; fail "bench $*"; }; }
bench produce -n "$namesrv" --connections 2 --inflight 8 --warmup 0 --duration 0.3 --server-pid $server
bench consume -n "$namesrv" --server-pid $server
bench disk --dir "$dir" --size 65536 --warmup 0 --duration 0.2

printf 'currency;EUR\r\nmachine;410,50\r\n' >"$dir/prices.csv"
"$crocket" plan --messages 5M --size 1K --retention 3d --copies 3 --zones 3 --measured "$dir/measured.json" --prices "$dir/prices.csv" \
    >"$dir/out" || fail "the plan ended with $?"
has 'machines, [0-9,]* in each of 3 zones, for 5,000,000 messages/s of 1 KiB'
has 'processor time to accept a message .* measured: produce 2 x 8, 1 KiB, on '
has 'time under the append lock .* measured: produce 2 x 8'
has 'processor time to deliver a message .* measured: consume'
has 'what a disk writes a second.* measured: disk'
has 'disk of a machine .* measured: disk'
has '410.50'
"$crocket" plan --machines 5 --json --measured "$dir/measured.json" >"$dir/out" || fail "the plan ended with $?"
has '"machines":5,'
has '"source":"computed","from":"computed: what these machines carry"'
"$crocket" plan --messages 5M --disk 100TB --what-if lost-zone >"$dir/out" || fail "the plan ended with $?"
has 'a zone does not answer any more *100.00 %'
refuses 'avalanche' --messages 5M --what-if rain
"$crocket" plan --messages 5M --machines 3 >"$dir/out" || fail "the plan ended with $?"
has 'NOT ENOUGH: it takes [0-9]* machines'
has 'CANNOT CARRY'
"$crocket" plan --messages 5M >"$dir/out" || fail "the plan ended with $?"
has '[0-9] machines are left, and carry all new messages'
! grep -q ENOUGH "$dir/out" || fail "machines that the plan has chosen are not enough"
