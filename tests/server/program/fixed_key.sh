#!/bin/sh
# A key that --set sets beside a configuration file: updateBrokerConfig does not promise that a change outlives the next start.
# usage: fixed_key.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
echo 'mappedFileSizeCommitLog=1048576' >conf
"$crocket" server -c conf --data data --console-port -1 --set shortPollingTimeMills=77 --set regionId=near >log 2>&1 &
servers=$!
for _ in $(seq 600); do grep -qx ready log && break; sleep 0.1; done

# change KEY VALUE SUCCESS TEXT
change() {
    "$crocket" admin updateBrokerConfig -c DefaultCluster -k "$1" -v "$2" >out 2>&1
    status=$?
    [ $status = "$3" ] && grep -q -- "$4" out && return
    echo "$1: exit code $status, not $3 with \"$4\":"
    cat out
    exit 1
}
change fileReservedTime 48 0 'in effect now, and saved in'
change shortPollingTimeMills 99 0 'until the next start, when --set shortPollingTimeMills'
change regionId far 1 'change it there'
exit 0
