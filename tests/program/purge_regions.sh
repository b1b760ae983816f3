#!/bin/sh
# A purge takes only what the operator's region has: nothing through a standby, and nothing that a lost primary still holds.
# usage: purge_regions.sh CROCKET
set -u
here=$(cd "$(dirname "$0")" && pwd)
. "$here/own_network"
. "$here/two_regions"

region east $east
lost=$pid
region west $west
topic $east orders
send $east 1 8
mirror --topics 'ord*' --standby
await '^orders +forward +0 ' status --standby
await '"east"' "$crocket" admin topicRoute -n $west -t orders
says 'in its primary region' "$crocket" admin purgeTopic -n $west -t orders
says '^8 different' stored $east

kill $mirror
wait $mirror
send $east 9 14
kill $lost
wait $lost
says 'is the primary region' "$crocket" mirror switch --to $west --force --yes
await 'purged messages +8' "$crocket" admin purgeTopic -n $west -t orders
region east $east
mirror --topics 'ord*' --standby
await '^6 different, 6 in all' stored $west
gets $west 9 14
await 'purged 14 messages' cat east.log
