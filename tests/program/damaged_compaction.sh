#!/bin/sh
# A damaged message of a compaction log is not skipped while the replica that has it is away.
# usage: damaged_compaction.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
. "$(dirname "$0")/damaged_records"

await says success admin updateTopic -c DefaultCluster -t table -r 1 -w 1 -a +cleanup.policy=COMPACTION
await says maxOffset admin topicStatus -t table --json
for key in 0 1 2 3 4 5; do "$crocket" send table --key "key$key" -m "value-$key-body" -q || fail 'cannot send:'; done
compacted=compaction/compactionLog/table/0/00000000000000000000
await grep -a -m1 -o value-5-body data1/$compacted
head -c 1000000 /dev/urandom | base64 -w 100000 | "$crocket" send orders -q || fail 'cannot send:'
await cmp data0/commitlog/00000000000001048576 data1/commitlog/00000000000001048576
kill "$last"
wait "$last"

await says success admin updateBrokerConfig -b 127.0.0.1:10901 -k fileReservedTime -v 0
has_expired() { "$crocket" admin deleteExpiredCommitLog -b 127.0.0.1:10901 && [ ! -e data0/$log ]; }
await has_expired
at=$(grep -abo value-3-body data0/$compacted | cut -d: -f1)
printf '\001' | dd of=data0/$compacted bs=1 seek="$at" conv=notrunc 2>/dev/null

"$crocket" tail table --from-beginning --raw >got 2>logt &
servers="$servers $!"
await grep -E 'gives message 3 of topic table|damaged message' log0
start 1 SLAVE
await grep value-5-body got
[ "$(cut -d- -f2 got | xargs)" = '0 1 2 3 4 5' ] || fail "the consumer gets $(cat got)"
