#!/bin/sh
# Who types a word of another program is told the one that Crocket has.
# usage: other_words.sh CROCKET
crocket=$1
failed=0
# means WORD EXPECTED: the error for "crocket WORD" names EXPECTED
means() {
    said=$("$crocket" "$1" 2>&1 </dev/null)
    status=$?
    case "$status $said" in
    "2 "*"; did you mean $2; "*) return ;;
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
