#!/bin/sh
# ./dev search flood: a broker with half a processor core gets more messages than it can take, in two steps.
#
#   - Twice what producers that wait for answers can send at most. All is stored, since the broker takes more of them at a time.
#   - More than it can store in any way, from 256 clients with 64 messages under way each, who send the next one as soon as one is stored or
#     refused. What the server stores is answered soon, the rest refused before clients time out, a producer of another topic is left alone,
#     and two seconds later all is as before.
#
# Exit code 0: so it was. 75: it was not. 1: the server died. 2: could not be run. 77: not on this machine, which has to allow control groups.
usage() {
    cat <<'END'
      --crocket FILE             the executable to test (required)
      --data DIR                 a folder for its data; it is made, and removed afterwards (required)
      --port N                   port of the broker; the ones below and above are used too (default 29931)
      --seconds N                how long each step lasts (default 60)
      --core PERCENT             the server's share of a core (default 50)
      --busy                     other work takes the processors: expect less of the server
END
}

port=29931 seconds=60 core=50 crocket='' data=''
slower=3 longest=0 neighbour_longest=500 soon=400 least=90 part=90 # how many times as long as at full load the slowest hundredth may take; or its ms; that of another topic; ms until half of the refusals; percentages that have to be stored, also with refusals
while [ $# -gt 0 ]; do
    case $1 in
    --crocket) crocket=$2 ;;
    --data) data=$2 ;;
    --port) port=$2 ;;
    --seconds) seconds=$2 ;;
    --core) core=$2 ;;
    --busy) longest=1000 neighbour_longest=1000 soon=2000 least=50 part=40 && set -- "$1" "$@" ;;
    --help) usage && exit 0 ;;
    *) echo "flood: unknown option $1; see --help" && exit 2 ;;
    esac
    shift 2
done
[ -x "$crocket" ] && [ -n "$data" ] || { echo 'flood: give --crocket FILE and --data DIR; see --help' && exit 2; }

PERIOD_US=10000 # the usual 100 ms would stop the server for 50 ms at a time

group=/sys/fs/cgroup/cpu/crocket-flood-$$
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then # version 2
    group=/sys/fs/cgroup/crocket-flood-$$
    echo +cpu >/sys/fs/cgroup/cgroup.subtree_control
fi 2>/dev/null
server=
finish() {
    [ -z "$server" ] || { kill "$server" && wait "$server"; }
    rmdir "$group"
    rm -rf "$data"
} 2>/dev/null
trap finish EXIT
trap 'exit 2' INT TERM

limit_group() {
    mkdir "$group" || return 1
    if [ -e "$group/cpu.max" ]; then
        echo "$((PERIOD_US * core / 100)) $PERIOD_US" >"$group/cpu.max" && echo 10000 >"$group/cpu.weight"
    else
        echo $PERIOD_US >"$group/cpu.cfs_period_us" && echo $((PERIOD_US * core / 100)) >"$group/cpu.cfs_quota_us" &&
            echo 100000 >"$group/cpu.shares"
    fi
}
limit_group 2>/dev/null || { echo 'skipped: this machine does not allow control groups that limit the processor' && exit 77; }

log=$data.log
rm -rf "$data" "$log" # an old one says "ready", too
sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' "$group" "$crocket" server --data "$data" --listen 127.0.0.1 --advertise 127.0.0.1 \
    --namesrv-port $((port - 1)) --broker-port "$port" --set grpcServerPort=-1 --set eventLoops=1 >"$log" 2>&1 &
server=$!
tries=0
until grep -q '^ready' "$log"; do
    tries=$((tries + 1))
    if [ $tries -gt 300 ] || ! kill -0 $server 2>/dev/null; then
        tail -n 20 "$log"
        echo 'flood: the server does not start' && exit 2
    fi
    sleep 0.1
done

# produce TOPIC OPTION...: a line of JSON. That sends are refused is no failure.
produce() {
    topic=$1
    shift
    "$crocket" bench produce -n "127.0.0.1:$((port - 1))" -t "$topic" --json "$@" 2>>"$log"
}
# value NAME LINE: a whole number
value() { printf '%s\n' "$2" | sed -n "s/.*\"$1\":\([0-9]*\).*/\1/p"; }
# tell WHAT LINE
tell() {
    printf '%-34s %7d stored/s, %7d refused, p50 %5d us, p99 %6d us\n' "$1" "$(value messages_per_second "$2")" "$(value errors "$2")" \
        "$(value p50 "$2")" "$(value p99 "$2")"
}
# tell_refusals LINE
tell_refusals() {
    printf '%-34s p50 %5d us, p99 %6d us, %d sends without an answer for 3 s\n' '  until refusals' "$(value refusal_p50_us "$1")" \
        "$(value refusal_p99_us "$1")" "$(value late "$1")"
}
failed=0
expect() { # WHAT TEST...
    what=$1
    shift
    [ "$@" ] || { failed=75 && echo "missed: $what"; }
}

# expect_soon LINE RATE MS: its messages were answered soon. Producers that got too little processor time to send so many say nothing about
# the server: their messages wait in them.
expect_soon() {
    if [ $(($(value requests "$1") / seconds)) -lt $(($2 * 9 / 10)) ]; then
        echo 'flood: the machine is too busy to send so many messages: how long they take is not judged'
        return
    fi
    expect "one stored message in a hundred took more than $3 ms" "$(value p99 "$1")" -le $(($3 * 1000))
}

flood() { produce Flood --connections 64 --threads 2 "$@"; }
many() { produce Flood --connections 256 --threads 2 "$@"; }
neighbour() { produce Neighbour --connections 2 --rate 200 "$@"; }

most=$(many --inflight 8 --duration 3 --warmup 1)
tell 'as much as it can store' "$most"
all=$(value messages_per_second "$most")
[ "${all:-0}" -gt 0 ] || { tail -n 20 "$log" && echo 'flood: the server stores nothing' && exit 2; }
[ $longest -gt 0 ] || longest=$(($(value p99 "$most") * slower / 1000 + 1))
usual=$(flood --inflight 1 --duration 3 --warmup 1)
tell '64 producers that wait' "$usual"
capacity=$(value messages_per_second "$usual")
twice=$(flood --rate $((capacity * 2)) --duration "$seconds" --warmup 2)
tell 'twice as much' "$twice"
expect "less than $least % of what those producers can send" "$(value messages_per_second "$twice")" -ge $((capacity * least / 100))
expect_soon "$twice" $((capacity * 2)) "$longest"

capacity=$all
neighbour --duration $((seconds - 2)) --warmup 4 >"$data.neighbour" &
neighbour=$!
during=$(many --inflight 64 --duration "$seconds" --warmup 3)
wait $neighbour
beside=$(cat "$data.neighbour")
rm -f "$data.neighbour"
tell 'more than that' "$during"
tell_refusals "$during"
tell 'another topic meanwhile' "$beside"
sleep 2
after=$(flood --rate $((capacity / 2)) --duration 3 --warmup 0)
tell 'half of it, two seconds later' "$after"
expect "less than $part % of what it can store" "$(value messages_per_second "$during")" -ge $((capacity * part / 100))
expect 'nothing was refused' "$(value errors "$during")" -gt 0
expect 'one send in a thousand had no answer for 3 s, when clients time out' "$(value late "$during")" -le $(($(value requests "$during") / 1000))
expect "one stored message in a hundred took more than $longest ms" "$(value p99 "$during")" -le $((longest * 1000))
expect "half of the refusals took more than $soon ms" "$(value refusal_p50_us "$during")" -le $((soon * 1000))
expect 'messages of the other topic were refused' "$(value errors "$beside")" -eq 0
expect "one of those in a hundred took more than $neighbour_longest ms" "$(value p99 "$beside")" -le $((neighbour_longest * 1000))
expect 'messages were still refused later' "$(value errors "$after")" -eq 0
kill -0 $server 2>/dev/null || { tail -n 20 "$log" && echo 'flood: the server has ended' && exit 1; }
[ $failed -eq 0 ] && rm -f "$log"
exit $failed
