#!/bin/sh
# A damaged message that has outlived its log file comes from the other replica, and is not skipped while that is away.
# usage: damaged_retained.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
. "$(dirname "$0")/damaged_records"

await says created create topic kept --queues 1 --retention 30d
seq -f 'order-%g-body' 0 5 | "$crocket" send kept -q || fail 'cannot send:'
fill_log_file
await grep -q reserve.time data1/config/topics.json
await has_expired 0
await has_expired 1
kill "$last" "$master"
wait "$last" "$master"
damage 0 3 0 "$(grep -rla order-3-body data0/retained)"
start 0 ASYNC_MASTER
await says maxOffset admin topicStatus -t kept --json

follow kept
await grep -E 'gives the retained messages|are damaged' log0
start 1 SLAVE
gets 0 1 2 3 4 5
