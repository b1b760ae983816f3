#!/bin/sh
# A broker and a copy of its data directory, as on a cloned machine. The copy does not start while the original answers, and a controller refuses
# it. If both run all the same, crocket doctor and the metrics of both say so.
# usage: copied_broker.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
export NAMESRV_ADDR=127.0.0.1:9876

# start FOLDER ADDRESS OPTION...
start() {
    folder=$1 address=$2
    shift 2
    "$crocket" broker --data "$folder" --listen "$address" --set "brokerIP1=$address" --set brokerName=shop --grpc-port -1 \
        --set mappedFileSizeCommitLog=1048576 --set metricsExporterType=PROM "$@" >>"$folder.log" 2>&1 &
    pid=$!
    servers="$servers $pid"
}
# await WHAT COMMAND...: until the output has it
await() {
    wanted=$1
    shift
    for _ in $(seq 300); do
        "$@" >out 2>&1
        grep -q -- "$wanted" out && return
        sleep 0.2
    done
    echo "\"$*\" does not say \"$wanted\":"
    cat out
    tail -n 5 ./*.log
    exit 1
}
metrics() { curl -s --noproxy '*' "http://$1:5557/metrics"; }

"$crocket" namesrv --data namesrv --listen 127.0.0.1 >namesrv.log 2>&1 &
servers=$!
start original 127.0.0.2
original=$pid
await '127.0.0.2:10911' "$crocket" admin clusterList # a broker is ready before a name server that starts with it knows it
cp -r original copy

start copy 127.0.0.3
await 'shop with brokerId 0 runs at 127.0.0.2:10911 already' cat copy.log
wait "$pid" && { echo 'the copy was refused, but reports success'; exit 1; }

suspend_process "$original" # so that it does not answer
start copy 127.0.0.3
copy=$pid
await '^ready' cat copy.log
kill -CONT "$original"
await 'shop runs twice with the same brokerId, at 127.0.0.[23]:10911 and at 127.0.0.[23]:10911' "$crocket" doctor
await '^crocket_trouble{.*trouble="same-broker-id".* 1$' metrics 127.0.0.2
kill "$original" "$copy"
wait "$original" "$copy"

"$crocket" controller --data controller --listen 127.0.0.1 >controller.log 2>&1 &
servers="$servers $!"
group='--set enableControllerMode=true --set controllerAddr=127.0.0.1:9878'
# shellcheck disable=SC2086
{
    start member 127.0.0.4 $group
    await 'knows this broker as number 1' cat member.log
    cp -r member copied
    start copied 127.0.0.5 $group
}
await 'at 127.0.0.5:10911 runs, but cannot open its ports: .*broker 1 of shop runs at 127.0.0.4:10911 already' "$crocket" doctor
exit 0
