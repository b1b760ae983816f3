#!/bin/sh
# A name server and a broker that hang, the first ones in each list, cost a tool less than 2 s in all; twice that is allowed here, beside other tests.
# usage: silent_machine.sh CROCKET
# label: patient
set -u
. "$(dirname "$0")/processes"
crocket=$1
dir=$(mktemp -d)
pids=
trap 'for pid in $pids; do kill -9 $pid; done 2>/dev/null; wait; rm -rf "$dir"' EXIT

# start NAME OPTION...: a name server and a broker on free ports.
start() {
    name=$1
    shift
    : >"$dir/$name.log"
    "$crocket" server --data "$dir/$name" --listen 127.0.0.1 --advertise 127.0.0.1 --namesrv-port 0 --broker-port 0 --grpc-port 0 \
        --console-port -1 --set haListenPort=0 --set mappedFileSizeCommitLog=1048576 --set "brokerName=$name" "$@" >"$dir/$name.log" 2>&1 &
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
    namesrv=$(sed -n 's/^ *name server *\(127[0-9.:]*\).*/\1/p' "$dir/$name.log")
}
start well
well=$namesrv
"$crocket" send T -n "$well" -m hello >/dev/null || exit 1
start hangs --set "namesrvAddr=$well"
export NAMESRV_ADDR="$namesrv;$well"
until "$crocket" admin clusterList -n "$well" | grep -q hangs; do sleep 0.1; done
suspend_process $pid

failed=0
while read -r line; do
    # shellcheck disable=SC2086
    timeout 4 "$crocket" $line >"$dir/out" 2>&1 </dev/null
    [ $? != 124 ] || { echo "missed: \"$line\" takes more than 4 s"; failed=75; }
done <<'END'
top --once
topic T
doctor
history
health
send T --broker well -m hello
tail T --from-beginning --end
END
exit $failed
