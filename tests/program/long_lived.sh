#!/bin/sh
# A topic whose reserve.time is longer than that of the log, without a bucket: the tools, a mirror that starts after the log has expired, a purge, a backup,
# and a bucket that is added later.
# usage: long_lived.sh CROCKET
set -u
here=$(cd "$(dirname "$0")" && pwd)
. "$here/own_network"
. "$here/two_regions"

forgetful='--set fileReservedTime=0 --set deleteCommitLogFilesInterval=0 --set mappedFileSizeCommitLog=1048576 --set cleanFileForciblyEnable=false'
# start NAME ADDRESS [OPTION...]
start() {
    named=$1 address=$2
    shift 2
    # shellcheck disable=SC2086 # options
    region "$named" "$address" $forgetful "$@"
}
stop() { kill "$pid" && wait "$pid"; }
cleaned() {
    "$crocket" admin deleteExpiredCommitLog -n "$2" -c DefaultCluster
    [ -e "$1/commitlog/$first" ] || echo gone
}
# expire NAME ADDRESS: all that was sent so far leaves the log
expire() {
    first=$(find "$1/commitlog" -type f -printf '%f\n' | sort | tail -n 1)
    seq -f '%050000.0f' 50 | "$crocket" send -n "$2" -q filler >out 2>&1 || failed 'the filler was not sent'
    await '^gone' cleaned "$1" "$2"
}
exported() { "$crocket" store export -t orders "$1" | wc -l; }

start west $west
start east $east
for name in orders ord_purged; do topic $east $name -a +reserve.time=8760; done
topic $east short
for name in orders ord_purged short; do send $east 1 20 $name; done
echo 21 | "$crocket" send -n $east -q orders --key old >out 2>&1 || failed 'the message with a key was not sent'
expire east $east
says '^0 different' stored $east short
says '^21 different, 21 in all' stored $east
gets $east 1 21
await 'readers +consumed' "$crocket" where -n $east old
says 'retainedBytes' "$crocket" admin brokerStatus -n $east -b 127.0.0.2:10911
says '^21$' exported east

mirror --topics 'ord*'
await '^21 different, 21 in all' stored $west
await '^20 different' stored $west ord_purged
expire west $west
says '^21 different, 21 in all' stored $west

says '"purged": *20' "$crocket" admin purgeTopic -n $east -t ord_purged --json
says '^0 different' stored $east ord_purged
await '^0 different' stored $west ord_purged
kill "$mirror"
send $east 21 25 ord_purged
expire east $east

"$crocket" store backup east backup >out 2>&1 || failed 'the backup fails'
"$crocket" store check backup >out 2>&1 || failed 'the backup is not good'
says '^retained +46 messages' "$crocket" store check backup
cp -a backup damaged
part=$(find damaged/retained/log -type f | sort | head -n 1)
printf 'damage' | dd of="$part" conv=notrunc 2>/dev/null
says '^PROBLEM +retained messages: .* damaged' "$crocket" store check damaged
rm "$part"
says '^PROBLEM +retained messages: .* missing' "$crocket" store check damaged

stop
rm -r east && mv backup east
start east $east
says '^21 different, 21 in all' stored $east
says '^5 different, 5 in all' stored $east ord_purged

stop
mkdir bucket
start east $east --set tieredStoreEnable=true --set "tieredStoreFilePath=$PWD/bucket" --set tieredStoreGroupCommitTimeout=100
await 'tiered storage has the retained messages now' cat east.log
says '^21 different, 21 in all' stored $east
says '^5 different, 5 in all' stored $east ord_purged
exit 0
