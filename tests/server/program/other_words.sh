#!/bin/sh
# Who types a word of another program is told the one that Crocket has.
# usage: other_words.sh CROCKET
crocket=$1
failed=0
# means WORD EXPECTED: the error for "crocket WORD" names EXPECTED. + separates several words.
means() {
    # shellcheck disable=SC2046
    said=$("$crocket" $(echo "$1" | tr + ' ') 2>&1 </dev/null)
    status=$?
    case "$status $said" in
    "2 "*"; did you mean $2; "* | "2 "*". Did you mean \"$2\"?") return ;;
    esac
    echo "crocket $1, exit code $status: $said"
    failed=1
}

while read -r word expected; do
    means "$word" "$expected"
done <<'END'
start server
stop mqshutdown
list topics
get+topics topics
list+groups groups
show+users+--json users
describe+topic+orders topic
describe+group+billing group
create+topic+orders+--partitions+4 --queues
sub consume
subscribe consume
status health
produce send
pub send
publish send
tial tail
--port --namesrv-port, --broker-port, --grpc-port, --http-port, --remoting-port, --console-port
--brker-port --broker-port
END
exit $failed
