#!/bin/sh
# A restore that waits for a replica ends by itself, also after the grace period, with the messages that came due meanwhile.
# usage: damaged_trash.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
. "$(dirname "$0")/damaged_records"

# On a slow machine it comes due before the deletion, and the result is the same.
"$crocket" send orders -m order-due-body --delay 2s -q || fail 'cannot send:'
await says deleted delete topic orders --yes
await grep -E 'not delivered: (1 timed|11 messages)' log0
await cmp data0/$log data1/$log
kill "$last"
wait "$last"
damage 0 3 -84 # its magic code
says 'keeps trying' restore topic orders >out || fail 'the restore does not wait:'
await says success admin updateBrokerConfig -b 127.0.0.1:10901 -k deleteGraceHours -v 0
"$crocket" admin deleteExpiredCommitLog -b 127.0.0.1:10901 >out
start 1 SLAVE
await grep 'is back' log0
await says maxOffset admin topicStatus -t orders --json
follow orders
gets 0 1 2 3 4 5 6 7 8 9 due
