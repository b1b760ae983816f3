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
wait $mirror
send $east 50 53 # these are purged before they are mirrored

await 'delayed messages that stay.* 1' "$crocket" admin purgeTopic -n $east -t orders --dry-run
says 'messages.* 15 -> 0' "$crocket" admin purgeTopic -n $east -t orders --dry-run
says 'after 1970' "$crocket" admin purgeTopic -n $east -t orders --before 0
says 'past time' "$crocket" admin purgeTopic -n $east -t orders --before $(($(date +%s) + 60))000
says 'purged messages.* 0' "$crocket" admin purgeTopic -n $east -t orders --before 1h
says '^15 different' stored $east
says '"purged": *15' "$crocket" admin purgeTopic -n $east -t orders --json
says '^0 different' stored $east
says 'readers +not delivered: purged by an operator' "$crocket" where -n $east eleven
says 'purged by an operator' "$crocket" admin listDiscards -n $east
admin $east updateSubGroup -c DefaultCluster -g later
admin $east cloneGroupOffset -s readers -d later -t orders
says 'later .*before it was purged' "$crocket" where -n $east eleven

# The mirror was down, and more was sent meanwhile.
send $east 12 15
says 'purged in the primary region, but not in the copy' status
mirror --topics 'ord*'
await '^4 different, 4 in all' stored $west
gets $east 12 15
await 'older than the topic.s retention' "$crocket" where -n $east old
status >out 2>&1 || failed 'the audit finds something'
await 'topic orders.*group readers.*purged by an operator' "$crocket" doctor -n $east
"$crocket" doctor -n $east --json >out 2>&1
if grep -E 'messages-expire|discarded-' out; then failed 'the doctor raises an alarm'; fi

topic $east '%DLQ%readers'
send $east 1 3 '%DLQ%readers'
says 'cannot be used with' "$crocket" admin resendDeadLetters -n $east -g readers --purge -s 1h
says 'no consumer' "$crocket" admin resendDeadLetters -n $east -g readers --purge
"$crocket" consume -n $east orders -g readers >consumer.log 2>&1 &
servers="$servers $!"
await '^readers +1 ' "$crocket" groups -n $east
admin $east updateSubGroup -c DefaultCluster -g readers -q 0
says 'retryQueueNums=0' "$crocket" admin resendDeadLetters -n $east -g readers --purge
says 'retryQueueNums=0' "$crocket" admin resendDeadLetters -n $east -g readers
admin $east updateSubGroup -c DefaultCluster -g readers -q 1
says '^3 sent back and purged' "$crocket" admin resendDeadLetters -n $east -g readers --purge
says '^0 sent back and purged' "$crocket" admin resendDeadLetters -n $east -g readers --purge

# Dead letters in a queue that cannot be read are not sent back, so they have to stay.
for queue in 3 2 1 0; do
    seq $((4 + queue * 2)) $((5 + queue * 2)) | "$crocket" send -n $east -q '%DLQ%readers' --queue $queue >out 2>&1 || failed 'no dead letters were sent'
done
admin $east updateTopic -c DefaultCluster -t '%DLQ%readers' -r 2 -w 4
await 'readQueueNums": *2' "$crocket" admin topicRoute -n $east -t '%DLQ%readers'
says 'other messages of that time' "$crocket" admin resendDeadLetters -n $east -g readers --purge
topic $east '%DLQ%readers'
await '^8 different' stored $east '%DLQ%readers'

# A deletion does not undo a purge.
topic $east notes
send $east 1 8 notes
admin $east purgeTopic -t notes
send $east 9 11 notes
admin $east deleteTopic -c DefaultCluster -t notes
says 'has 3 messages' "$crocket" admin restoreTrash -n $east -t notes --as notes-old
says 'has 3 messages' "$crocket" admin restoreTrash -n $east -t notes
