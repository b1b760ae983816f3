#!/bin/sh
# A damaged message of a compaction log is not skipped while the replica that has it is away.
# usage: damaged_compaction.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
. "$(dirname "$0")/damaged_records"

await says success admin updateTopic -c DefaultCluster -t table -r 1 -w 1 -a +cleanup.policy=COMPACTION
await says maxOffset admin topicStatus -t table --json
for key in 0 1 2 3 4 5; do "$crocket" send table --key "key$key" -m "order-$key-body" -q || fail 'cannot send:'; done
compacted=compaction/compactionLog/table/0/00000000000000000000
await grep -a -m1 -o order-5-body data1/$compacted
fill_log_file
kill "$last"
wait "$last"
await has_expired 0
damage 0 3 0 data0/$compacted

follow table
await grep -E 'gives message 3 of topic table|damaged message' log0
start 1 SLAVE
gets 0 1 2 3 4 5
