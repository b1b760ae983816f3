#!/bin/sh
# Where no server answers, tools say how to start one, or how to name another. Who has named one knows that.
# usage: no_server.sh CROCKET
set -u
. "$(dirname "$0")/own_network"
unset NAMESRV_ADDR
failed=0
advice='"crocket" starts a server; -n or NAMESRV_ADDR names one'

while read -r command; do
    # shellcheck disable=SC2086
    said=$("$crocket" $command 2>&1) && { echo "crocket $command succeeds"; failed=1; }
    case $said in *"$advice"*) ;; *) echo "crocket $command: $said" && failed=1 ;; esac
done <<'END'
send orders -m hello
tail orders
consume orders -g shop
topics
groups
history
top --once
admin topicList
END

said=$("$crocket" topics -n 127.0.0.1:9876 2>&1)
case $said in *"$advice"* | '') echo "with -n: $said" && failed=1 ;; esac
exit $failed
