#!/bin/sh
# Two regions write to one topic: each has all messages once, and a group that moves over finds its positions.
# usage: regions_both_ways.sh CROCKET
set -u
here=$(cd "$(dirname "$0")" && pwd)
. "$here/own_network"
. "$here/two_regions"

region east $east
region west $west
send $east 1 30 news
"$crocket" admin updateTopic -n $west -c DefaultCluster -t news >/dev/null
send $west 31 50 news
mirror --topics news --both-ways 8
await '^50 different, 50 in all' stored $east news
await '^50 different, 50 in all' stored $west news
send $west 51 60 news
await '^60 different, 60 in all' stored $east news
says '^60 different, 60 in all' stored $west news
[ "$("$crocket" tail -n $east news --from-beginning --end --raw --sql 'MIRRORED_FROM IS NULL' | sort -n)" = "$(seq 30)" ] || failed 'local messages'
"$crocket" consume -n $east news -g moving >moving.log 2>&1 &
consumer=$!
servers="$servers $consumer"
await '^moving +0 +0 +news' "$crocket" groups -n $west
kill -INT "$consumer"
send $east 61 63 news
send $west 64 66 news
gets $west 61 66 news moving
says 'mirrored both ways' "$crocket" mirror switch --to $west
exit 0
