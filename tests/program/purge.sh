#!/bin/sh
# purgeTopic and expire.after as an operator sees them: dry run, where, the journal, doctor, dead letters, and a mirror's copy.
# usage: purge.sh CROCKET
set -u
here=$(cd "$(dirname "$0")" && pwd)
. "$here/own_network"
. "$here/two_regions"

region east $east
region west $west
topic $east orders
topic $east prices -a +expire.after=1
send $east 1 10
gets $east 1 10
echo 11 | "$crocket" send -n $east -q orders --key eleven >out 2>&1 || failed 'the message with a key was not sent'
echo 1 | "$crocket" send -n $east -q prices --key old >out 2>&1 || failed 'the price was not sent'
echo 99 | "$crocket" send -n $east -q orders --delay 30d >out 2>&1 || failed 'a delay of 30 days is refused'
mirror --topics 'ord*'
await '^11 different' stored $west
kill $mirror

await 'delayed messages that stay.* 1' "$crocket" admin purgeTopic -n $east -t orders --dry-run
says 'messages.* 11 -> 0' "$crocket" admin purgeTopic -n $east -t orders --dry-run
says 'after 1970' "$crocket" admin purgeTopic -n $east -t orders --before 0
says 'purged messages.* 0' "$crocket" admin purgeTopic -n $east -t orders --before 1h
says '^11 different' stored $east
says '"purged": *11' "$crocket" admin purgeTopic -n $east -t orders --json
says '^0 different' stored $east
says 'readers +not delivered: purged by an operator' "$crocket" where -n $east eleven
says 'purged by an operator' "$crocket" admin listDiscards -n $east

# The mirror was down, and more was sent meanwhile.
send $east 12 15
says 'purged in the primary region, but not in the copy' status
mirror --topics 'ord*'
await '^4 different, 4 in all' stored $west
gets $east 12 15
await 'older than the topic.s retention' "$crocket" where -n $east old
status >out 2>&1 || failed 'the audit finds something'
"$crocket" doctor -n $east >out 2>&1
if grep -i 'expire' out; then failed 'the doctor raises an alarm'; fi

topic $east '%DLQ%readers'
send $east 1 3 '%DLQ%readers'
says 'cannot be used with' "$crocket" admin resendDeadLetters -n $east -g readers --purge -s 1h
says 'no consumer' "$crocket" admin resendDeadLetters -n $east -g readers --purge
"$crocket" consume -n $east orders -g readers >consumer.log 2>&1 &
servers="$servers $!"
await '^3 sent back and purged' "$crocket" admin resendDeadLetters -n $east -g readers --purge
says '^0 sent back and purged' "$crocket" admin resendDeadLetters -n $east -g readers --purge
