#!/bin/sh
# Without a configuration file a broker keeps the keys that updateBrokerConfig changes, also those that take effect at a start only.
# usage: kept_change.sh CROCKET
set -u
crocket=$1
dir=$(mktemp -d)
server=
trap 'kill -9 $server 2>/dev/null; wait; rm -rf "$dir"' EXIT

start() {
    rm -f "$dir/log" # which may be an earlier server's
    "$crocket" server --data "$dir/data" --listen 127.0.0.1 --advertise 127.0.0.1 --namesrv-port 0 --broker-port 0 --grpc-port 0 \
        --console-port -1 --set haListenPort=0 --set mappedFileSizeCommitLog=1048576 --set regionId=near >"$dir/log" 2>&1 &
    server=$!
    tries=0
    until grep -qsx ready "$dir/log"; do
        tries=$((tries + 1))
        if [ $tries -gt 600 ] || ! kill -0 $server 2>/dev/null; then
            cat "$dir/log"
            exit 1
        fi
        sleep 0.1
    done
    NAMESRV_ADDR=$(sed -n 's/^ *name server *\(127[0-9.:]*\).*/\1/p' "$dir/log")
    export NAMESRV_ADDR
}

change() {
    "$crocket" admin updateBrokerConfig -c DefaultCluster -k "$1" -v "$2" >"$dir/out" 2>&1 || {
        echo "$1 was not changed:"
        cat "$dir/out"
        exit 1
    }
}

start
change regionId far
change shortPollingTimeMills 77
kill $server
wait $server
start
"$crocket" admin getBrokerConfig -c DefaultCluster >"$dir/out"
grep -q '^regionId *= *far' "$dir/out" && grep -q '^shortPollingTimeMills *= *77' "$dir/out" && exit 0
echo "after a restart:"
grep 'regionId\|shortPolling' "$dir/out"
exit 1
