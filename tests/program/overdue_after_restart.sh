#!/bin/sh
# A cluster is stopped while delayed and timed messages come due. After its start the log is not visible until the replicas have confirmed it; the messages wait for that.
# usage: overdue_after_restart.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
. "$(dirname "$0")/three_machines"
delay=8

start() {
    servers=
    for i in 1 2 3; do start_machine $i --set "messageDelayLevel=${delay}s"; done
    until_all_in_sync 'after the start'
}

start
"$crocket" admin updateTopic -c DefaultCluster -t orders >/dev/null || exit
seq 1 30 | "$crocket" send orders -q --delay-level 1 || exit
seq 31 60 | "$crocket" send orders -q --delay "${delay}s" || exit
# shellcheck disable=SC2086
kill -9 $servers
wait
sleep $((delay + 1))
start
for _ in $(seq 100); do
    there=$("$crocket" tail orders --from-beginning --end --raw 2>/dev/null | sort -u | wc -l)
    [ "$there" -eq 60 ] && break
    sleep 0.2
done
discards=$("$crocket" admin listDiscards --findings | grep -c finding)
[ "$there" -eq 60 ] && [ "$discards" -eq 0 ] && exit
echo "$there of 60 messages were delivered, and the discard journal has $discards findings"
"$crocket" doctor
exit 1
