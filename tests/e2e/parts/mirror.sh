# crocket mirror: the topics of one cluster in another one, over deaths of the mirror and of the target, from Crocket and from Java's broker.
# Sourced by run.sh after exchange.sh.

costs mirror 60 40 25 18

# to_target COMMAND...: with the ports of the target.
to_target() { NAMESRV=127.0.0.1:$((NAMESRV_PORT + 100)) NAMESRV_PORT=$((NAMESRV_PORT + 100)) BROKER_PORT=$((BROKER_PORT + 100)) "$@"; }

mirror_options() { echo --from "$NAMESRV" --to "127.0.0.1:$((NAMESRV_PORT + 100))" --topics 'mirror*'; }

mirror_start() {
    "$CROCKET" mirror $(mirror_options) >>"$E2E_WORK/mirror.log" 2>&1 &
    MIRROR_PID=$!
    remember_pid $MIRROR_PID
}

# mirror_end SIGNAL
mirror_end() { kill -"$1" "$MIRROR_PID" && wait_until 10 pid_is_gone "$MIRROR_PID" && forget_pid "$MIRROR_PID"; }

# mirror_has_all: the target lacks nothing.
mirror_has_all() { "$CROCKET" mirror $(mirror_options) --status | awk '$1 == "mirror" { n = $3 == 0 && NF == 5 } END { exit !n }'; }

# lag_is MESSAGES: of the group in the target.
lag_is() { "$CROCKET" groups -n "$NAMESRV" | awk -v lag="$1" '$1 == "mirror_readers" { n = $3 == lag } END { exit !n }'; }

# mirror_under_fire KIND DIR COUNT: messages are sent while the mirror dies, then the target.
mirror_under_fire() {
    local producer status
    java_run Produce topic=mirror first=2000 count="$3" inflight=16 acked="$2.acked" &
    producer=$!
    sleep 1.5
    mirror_end KILL
    mirror_start
    sleep 1
    to_target server_kill crocket "$2-target"
    to_target server_start crocket "$2-target" || return 1
    wait $producer
    status=$?
    wait_until 30 mirror_has_all || { "$CROCKET" mirror $(mirror_options) --status; show_tail "$E2E_WORK/mirror.log"; return 1; }
    return $status
}

# mirror_switch: Java's brokers need --force.
mirror_switch() { "$CROCKET" mirror switch --to "$NAMESRV" --force --yes | grep 'is the primary region of 2 topics'; }

# mirror_passes_on: a delayed message that comes due in the former home.
mirror_passes_on() { "$CROCKET" tail -n "$NAMESRV" mirror_later --from-beginning --end --raw | grep -acx 'comes due later' | grep -x 1; }

# mirror_from KIND COUNT
mirror_from() {
    local name="mirror from $1:" dir=$E2E_WORK/mirror-$1
    step "$name two clusters" server_start "$1" "$dir" || return
    to_target server_start crocket "$dir-target" || return
    java_run Admin topic=mirror:4 >/dev/null || return
    "$CROCKET" admin updateTopic -n "$NAMESRV" -c "$E2E_CLUSTER" -t mirror_later >/dev/null || return
    mirror_start
    step "$name messages" java_run Produce topic=mirror count=2000 acked="$dir.acked" || return
    step "$name a group reads them at the source" java_run ConsumeAll topic=mirror group=mirror_readers expected=2000 || return
    step "$name more, over deaths of mirror and target" mirror_under_fire "$1" "$dir" "$2" || return
    step "$name each is there once, in its order" to_target java_run ReadAll topic=mirror acked="$dir.acked" exact=true || return
    step "$name the group's position is there" to_target wait_until 15 lag_is "$2" || { to_target "$CROCKET" groups; return; }
    "$CROCKET" send -n "$NAMESRV" mirror_later -q -m 'comes due later' --delay 10s || return
    step "$name the target becomes the home" to_target mirror_switch || return
    step "$name the group goes on at the next message" to_target java_run ConsumeAll topic=mirror group=mirror_readers expected="$2" || return
    step "$name what comes due in the source is passed on" to_target wait_until 60 mirror_passes_on || return
    step "$name it ends well" mirror_end TERM
    to_target server_stop crocket "$dir-target"
    server_stop "$1" "$dir"
}

part_mirror() {
    build_java
    mirror_from crocket 30000
    kill_leftovers
    mirror_from oracle 20000
    kill_leftovers
}

quick_mirror() {
    build_java
    mirror_from crocket 20000
    kill_leftovers
}
