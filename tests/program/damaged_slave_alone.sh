#!/bin/sh
# A slave waits at a damaged message for its master, also if the name server has never heard of one.
# usage: damaged_slave_alone.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
. "$(dirname "$0")/damaged_records"

# shellcheck disable=SC2086
kill $servers
wait
damage 1 3 0
"$crocket" namesrv --data new_names --listen 127.0.0.1 >logn 2>&1 &
servers=$!
start 1 SLAVE
await says 127.0.0.1:10911 admin clusterList
await says 'cannot read message 3' admin queryMsgByOffset -t orders -b trio -i 0 -o 3
await grep 'no master runs' log1
