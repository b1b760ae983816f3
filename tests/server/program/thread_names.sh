#!/bin/sh
# Every thread of a running server has a name of its own, inside the sandbox too: "top -H" shows who uses the processors.
# usage: thread_names.sh CROCKET
set -u
crocket=$1
dir=$(mktemp -d)
"$crocket" server --data "$dir/data" --listen 127.0.0.1 --advertise 127.0.0.1 --namesrv-port 0 --broker-port 0 --grpc-port 0 \
    --console-port -1 --set haListenPort=0 --set mappedFileSizeCommitLog=1048576 >"$dir/log" 2>&1 &
server=$!
trap 'kill $server 2>/dev/null; wait $server; rm -rf "$dir"' EXIT

tries=0
until grep -qsx ready "$dir/log"; do
    tries=$((tries + 1))
    if [ $tries -gt 600 ] || ! kill -0 $server 2>/dev/null; then
        cat "$dir/log"
        exit 1
    fi
    sleep 0.1
done

main=$(cat /proc/$server/comm)
# ThreadSanitizer has a thread, too.
own=$((1 + $(grep -c -m 1 __tsan_init "$crocket")))
# A thread takes its name when it first gets a processor, which can be after "ready".
tries=0
until names=$(sort /proc/$server/task/*/comm) && [ "$(echo "$names" | grep -cx "$main")" = "$own" ]; do
    [ $((tries += 1)) -lt 300 ] || { echo "$names" && echo "threads without a name of their own are called $main" && exit 1; }
    sleep 0.1
done
echo "$names" | grep -qx loop-0 || { echo "no event loop is called loop-0"; exit 1; }
