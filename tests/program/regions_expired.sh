#!/bin/sh
# Messages expire in the home before they are mirrored, and in the copy before they are consumed. A server deletes nothing in its first minute.
# usage: regions_expired.sh CROCKET
set -u
here=$(cd "$(dirname "$0")" && pwd)
. "$here/own_network"
. "$here/two_regions"

forgetful="--set fileReservedTime=0 --set cleanResourceInterval=1000 --set mappedFileSizeCommitLog=1048576 --set deleteWhen=$(seq -s ';' -w 0 23)"
large() { seq -f '%04000.0f' 800 | "$crocket" send -n "$1" -q "$2" >out 2>&1 || failed 'large messages were not sent'; }

region east $east
# shellcheck disable=SC2086 # options
region west $west $forgetful
send $west 1 20 ord_hole
send $west 1 20 ord_gone
send $east 1 20
gets $east 1 20
mirror --topics 'ord*' --standby
await '^ord_hole +back +0 +0.0 +0 *$' status
await '^ord_gone +back +0 +0.0 +0 *$' status
large $east orders
await '^orders +forward +0 +0.0 +0 *$' status
kill "$mirror"
wait "$mirror"

# A reset moves the mirror's group forward as expiry does, but the messages are still there.
send $east 1 8 resets
admin $east resetOffsetByTime -g CID_RMQ_SYS_MIRROR_TO_DefaultCluster -t resets -s now
mirror --topics resets # without --standby, which would send the reader to east
await '^8 different, 8 in all' stored $west resets
kill "$mirror"
wait "$mirror"

send $west 101 120 ord_gone # all of these expire, so no later message leads the mirror past them
large $west ord_hole
sleep 30
await '^hole:ord_hole: the copy lacks [0-9]+ messages' status
await '^hole:ord_gone: the copy lacks 20 messages' status
await '^unread:orders: broker west has deleted the copies of [0-9]+ messages that group readers' status
says 'nothing was changed.*--accept unread:orders' "$crocket" mirror switch --to $west --topics orders

mirror --topics 'ord*' --standby
await '^ord_hole +back +0 +0.0 +0 +the copy lacks' status
says 'nothing was changed.*--accept hole:ord_hole' "$crocket" mirror switch --to $east --topics ord_hole --accept hole:orders,unread:ord_hole
says 'is the primary region of 2 topics' "$crocket" mirror switch --to $east --accept hole:ord_hole,hole:ord_gone
send $east 21 24 ord_gone
says '^24 different, 24 in all' stored $east ord_gone
await '^ord_gone +forward +0 +0.0 +0 *$' status
exit 0
