#!/bin/sh
# A damaged message is not skipped while a replica that may have it is away, but when all have the same damage.
# usage: damaged_replica_away.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
. "$(dirname "$0")/damaged_records"

# After a crash the replica would cut off its damaged message, and not have it at all.
kill "$last" "$master"
wait "$last" "$master"
damage 0 3 0
damage 0 6 0
damage 1 6 0
python3 "$(dirname "$0")/support/late_response.py" 9877 9876 clusterAddrTable >logp 2>&1 &
servers="$servers $!"
await grep listening logp
NAMESRV_ADDR=127.0.0.1:9877
start 0 ASYNC_MASTER
NAMESRV_ADDR=127.0.0.1:9876
await says maxOffset admin topicStatus -t orders --json
follow orders
await grep 'one that may have it does not run' log0
for command in 'printMsg -t orders' 'queryMsgByOffset -t orders -b trio -i 0 -o 3'; do
    # shellcheck disable=SC2086
    if "$crocket" admin $command >out 2>&1 || ! grep -q 'cannot read message 3' out; then fail "$command hides the wait:"; fi
done
# The replica returns while the master is finding out which replicas there are.
touch hold
await grep holding logp
start 1 SLAVE
await says 127.0.0.1:10911 admin topicRoute -t orders
rm hold
gets 0 1 2 3 4 5 7 8 9
