#!/bin/bash
# make.sh CROCKET [PORT]: makes store.tar.xz with that executable, as README.md tells. PORT, PORT+1 .. PORT+4 have to be free.
set -euo pipefail
crocket=$(realpath "$1") port=${2:-44200}
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
pid=
trap '[ -z "$pid" ] || kill -9 "$pid"; rm -rf "$work"' EXIT
cd "$work"
export NAMESRV_ADDR=127.0.0.1:$port
broker=127.0.0.1:$((port + 3))

# start [OPTIONS...]
start() {
    "$crocket" server -c "$here/broker.properties" --data stopped --listen 127.0.0.1 --advertise 127.0.0.1 \
        --namesrv-port "$port" --broker-port $((port + 3)) --set brokerName=broker-a "$@" >out 2>log &
    pid=$!
    for _ in $(seq 100); do
        ! grep -qx ready out || return 0
        sleep 0.1
    done
    cat out log
    return 1
}
end() {
    kill -"$1" "$pid"
    wait "$pid" || [ "$1" = KILL ]
    pid=
}
admin() { "$crocket" admin "$@" >>admin.out 2>&1 || { cat admin.out; return 1; }; }
send() { "$crocket" send -q "$@"; }
body() { printf '%s %0400d' "$1" 0; }

start
admin updateTopic -b "$broker" -t Orders -r 3 -w 3
admin updateTopic -b "$broker" -t Closed -r 1 -w 2 -p 4
admin updateTopic -b "$broker" -t Ordered -r 1 -w 1 -o true
admin updateTopic -b "$broker" -t Prices -r 1 -w 1 -a +cleanup.policy=COMPACTION
admin updateTopic -b "$broker" -t Later -r 1 -w 1
admin updateTopic -b "$broker" -t Paid -r 1 -w 1
admin updateTopic -b "$broker" -t Jobs -r 2 -w 2
admin updateTopic -b "$broker" -t Gone -r 1 -w 1
admin updateSubGroup -b "$broker" -g billing -r 3 -q 2 -o true
admin updateSubGroup -b "$broker" -g paused -s false -d false
admin updateSubGroup -b "$broker" -g reporting
admin updateSubGroup -b "$broker" -g gone
admin setConsumeMode -b "$broker" -t Jobs -g workers -m POP -q 4

# Messages of three queues, with all that a message can carry.
for i in $(seq 0 29); do
    send Orders --broker broker-a --queue $((i % 3)) --key "order-$i customer-$((i % 5))" --tag "tag$((i % 2))" \
        --property "weight=$i" --property 'where=Zürich' -m "$(body "order $i")"
done
send Orders --broker broker-a --queue 0 --property 'INNER_MULTI_DISPATCH=%LMQ%left,%LMQ%right' -m 'for light queues'
send Gone -m 'of a deleted topic'
admin deleteTopic -c DefaultCluster -t Gone
admin deleteSubGroup -b "$broker" -g gone

# The newest message of each key stays.
for i in $(seq 0 39); do
    send Prices --key "item-$((i % 4))" -m "$(body "price $i")"
done

# Delivered already, and due hours later.
send Later --delay-level 1 -m 'by level, delivered'
send Later --property TIMER_DELAY_MS=1000 -m 'by time, delivered'
sleep 3
send Later --delay-level 18 -m 'by level'
send Later --property TIMER_DELAY_SEC=7200 -m 'by time'

# Committed, and undecided.
"$crocket" bench produce -t Paid -g payers --transaction --count 4 --size 20 >>admin.out
send Paid --property TRAN_MSG=true --property PGROUP=payers --key undecided -m 'undecided'

# How far groups are: pulled, popped and acknowledged, set by an operator.
"$crocket" bench consume -t Orders -g billing --orderly --count 31 >>admin.out
for i in $(seq 0 9); do
    send Jobs --queue $((i % 2)) --broker broker-a -m "job $i"
done
"$crocket" bench consume -t Jobs -g workers --pop --count 10 >>admin.out
admin resetOffsetByTime -g reporting -t Orders -s now -b "$broker" -q 1 -o 4
sleep 2
end TERM

"$crocket" store export stopped >messages

# The same store later, with queues in shared files, when its broker dies.
cp -a --sparse=always stopped before
start --set sharedQueuesFrom=0
admin updateTopic -b "$broker" -t Shared -r 2 -w 2
for i in $(seq 0 9); do
    send Shared --broker broker-a --queue $((i % 2)) --key "shared-$i" -m "$(body "shared $i")"
done
sleep 2
send Orders --broker broker-a --queue 2 --key last -m 'the last before its broker died'
sleep 0.2
end KILL
mv stopped killed
mv before stopped
"$crocket" store export killed >messages.killed
tar -cS --owner=0 --group=0 --numeric-owner --sort=name stopped killed messages messages.killed | xz -9e >"$here/store.tar.xz"
ls -l "$here/store.tar.xz"
