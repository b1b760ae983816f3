#!/bin/sh
# A machine of a cluster comes back with another brokerClusterName. Its brokers run, but wait for the controllers and have no open port: crocket doctor
# says why, instead of "start them". So it is with an empty disk.
# usage: wrong_cluster.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
. "$(dirname "$0")/three_machines"

fail() {
    echo "$*"
    cat out
    tail -n 5 log?
    exit 1
}
# until_doctor TEXT
until_doctor() {
    for _ in $(seq 150); do
        "$crocket" doctor >out 2>&1
        grep -q -- "$1" out && return
        sleep 0.2
    done
    fail "crocket doctor does not say \"$1\":"
}

for i in 1 2 3; do start_machine $i; done
until_all_in_sync 'after the start' # by then each broker has its identity file
kill "$pid"
wait "$pid"
start_machine 3 --set brokerClusterName=Other
until_doctor 'broker-a at 127.0.0.3:.* runs, but cannot open its ports: .*correct brokerName and brokerClusterName'
if grep 'Start' out; then fail 'it runs already:'; fi
kill "$pid"
wait "$pid"
start_machine 3
until_doctor '^Nothing found'

kill "$pid"
wait "$pid"
rm -r data3
start_machine 3 --set brokerClusterName=Other
until_doctor 'at 127.0.0.3:.* cannot open its ports: .*belongs to cluster DefaultCluster, not Other: correct brokerClusterName.*brokerIdentity'
kill "$pid"
wait "$pid"
start_machine 3
until_all_in_sync 'with the right name'
