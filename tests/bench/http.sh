#!/bin/sh
# The server's processor time for a send over HTTP, in both dialects, against one over Remoting. They take turns.
#
#   tests/bench/http.sh CROCKET [ROUNDS [COUNT]]      (default 3 rounds with 200,000 messages of 1,024 bytes)
#
# Each of 32 connections has one request in flight, as HTTP/1.1 allows no more. The generator for HTTP is h2load (package nghttp2-client).
set -eu
CROCKET=$1 ROUNDS=${2:-3} COUNT=${3:-200000} CONNECTIONS=32 SIZE=1024
OFFSET=${PORT_OFFSET:-7000}
export NAMESRV_ADDR="127.0.0.1:$((9876 + OFFSET))"
HTTP_PORT=$((8085 + OFFSET))
work=$(mktemp -d)
"$CROCKET" server --data "$work/data" --listen 127.0.0.1 --advertise 127.0.0.1 --port-offset "$OFFSET" --http-port "$HTTP_PORT" \
    --set waitTimeMillsInSendQueue=5000 >"$work/log" 2>&1 &
server=$!
trap 'kill $server; wait $server; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM HUP

body=$(head -c $SIZE /dev/zero | tr '\0' x)
printf '{"body":"%s"}' "$body" >"$work/json"
printf '<?xml version="1.0" encoding="utf-8"?><Message><MessageBody>%s</MessageBody></Message>' "$body" >"$work/xml"

# post FILE HEADER...
post() {
    file=$1
    shift
    h2load --h1 -n "$COUNT" -c $CONNECTIONS -d "$work/$file" "$@" "http://127.0.0.1:$HTTP_PORT/topics/bench/messages" >"$work/out"
    grep -q "status codes: $COUNT 2xx" "$work/out" || { cat "$work/out" >&2 && return 1; }
}
json() { post json -H 'content-type: application/json'; }
xml() { post xml -H 'content-type: text/xml' -H 'x-mq-version: 2015-06-06'; }
remoting() { "$CROCKET" bench produce -t bench --size $SIZE --connections $CONNECTIONS --count "$COUNT" >"$work/out"; }

ticks() { awk '{ print $14 + $15 }' "/proc/$server/stat"; }

# cost WAY: microseconds for a send
cost() {
    before=$(ticks)
    "$1" || return 1
    awk -v ticks=$(($(ticks) - before)) -v each="$(getconf CLK_TCK)" -v n="$COUNT" 'BEGIN { printf "%.1f", ticks * 1e6 / each / n }'
}

until grep -q '^ready' "$work/log"; do
    kill -0 $server || { cat "$work/log" && exit 1; }
    sleep 0.1
done
remoting # creates the topic
for _ in $(seq "$ROUNDS"); do
    by_remoting=$(cost remoting)
    by_json=$(cost json)
    by_xml=$(cost xml)
    awk -v r="$by_remoting" -v j="$by_json" -v x="$by_xml" \
        'BEGIN { printf "CPU us for a send: Remoting %s, JSON %s (%.2fx), XML %s (%.2fx)\n", r, j, j / r, x, x / r }'
done
