# A static topic's queues move between two brokers of the kind under test and one of Java's, while unmodified clients send to and consume
# from them. Sourced by run.sh after replicas.sh.

costs statictopic 104 43 22 5

STATIC_OUT=
STATIC_TOPIC=fixed

# static_says TEXT: the clients' program said it, or it is gone.
static_says() { grep -q "$1" "$STATIC_OUT" || pid_is_gone "$STATIC_PID"; }

# static_admin TOOL COMMAND ARGS...: Java's tool gives up after 3 s, which a busy machine needs before it has asked for anything, and ends
# with 0 whatever happens. Ours gives up after 1.3 s if others have answered, and Java's broker needs more there.
static_admin() {
    local tool=$1 out=$STATIC_OUT.admin end=$(($(seconds) + 120))
    shift
    while "$tool" "$@" -n "$NAMESRV" -t $STATIC_TOPIC >"$out" 2>&1; ! grep -q '\.after' "$out" && [ "$(seconds)" -lt $end ]; do sleep 0.2; done
    cat "$out"
    sed -n 's/.* is written to file //p' "$out" | xargs -r rm -f
    grep -q '\.after' "$out" && ! grep -q Exception "$out"
}

# static_move TOOL BROKERS: time for the clients to go on there.
static_move() { static_admin "$1" remappingStaticTopic -b "$2" && sleep 2; }

moving_queues() {
    local kind=$1 dir=$E2E_WORK/static ours=mqadmin
    STATIC_OUT=$dir.clients
    [ "$kind" = oracle ] || ours=crocket_admin
    build_java
    step "static topic: name server" replica_namesrv || return
    E2E_BROKER=broker-a step "static topic: one broker" replica_start "$kind" "$dir-a" "$BROKER_PORT" flushDiskType=SYNC_FLUSH || return
    E2E_BROKER=broker-b step "static topic: another" replica_start "$kind" "$dir-b" $((BROKER_PORT + 100)) || return
    E2E_BROKER=broker-c step "static topic: one of Java's" replica_start oracle "$dir-c" $((BROKER_PORT + 200)) || return
    step "static topic: four queues on one of them" static_admin mqadmin updateStaticTopic -qn 4 -b broker-a || return
    : >"$STATIC_OUT"
    JAVA_RUN=exec java_run MovingQueues topic=fixed queues=4 stop="$dir.stop" >"$STATIC_OUT" 2>&1 &
    STATIC_PID=$!
    remember_pid $STATIC_PID
    wait_until 120 static_says sending
    step "static topic: all move to the other" static_move "$ours" broker-b || return
    step "static topic: half of them to Java's, the others back" static_move mqadmin broker-a,broker-c || return
    step "static topic: all are where they began" static_move "$ours" broker-a || return
    touch "$dir.stop"
    step "static topic: nothing is lost, nothing comes twice, all in order" static_clients_end
    if [ "$kind" != oracle ]; then
        steady_queues "$dir"
        step "static topic: the brokers stop" static_brokers_end "$dir"
    fi
}

# steady_queues DIR [TOOL]: the tool makes the topic. Between two brokers of ours a move needs nothing of the clients, which ask for routes every 30 s only.
steady_queues() {
    local dir=$1 n
    STATIC_TOPIC=steady
    STATIC_OUT=$dir.steady
    step "steady topic: four queues on one broker" static_admin "${2:-crocket_admin}" updateStaticTopic -qn 4 -b broker-a || return
    : >"$STATIC_OUT"
    JAVA_RUN=exec java_run MovingQueues topic=steady queues=4 stop="$dir.steady.stop" route=30000 steady=yes >"$STATIC_OUT" 2>&1 &
    STATIC_PID=$!
    remember_pid $STATIC_PID
    wait_until 120 static_says sending
    for n in broker-b broker-a broker-a,broker-b; do
        step "steady topic: its queues move to $n" static_move crocket_admin $n || return
    done
    touch "$dir.steady.stop"
    step "steady topic: no send failed, all is there, once and in order" static_clients_end
}

static_brokers_end() { replica_end "$1-a" TERM && replica_end "$1-b" TERM; }

static_clients_end() {
    wait $STATIC_PID
    local status=$?
    forget_pid $STATIC_PID
    cat "$STATIC_OUT"
    return $status
}

crocket_admin() { "$CROCKET" admin "$@"; }

# Java's tool makes the topic, and Java's clients use it while its queues move between two brokers of ours.
quick_statictopic() {
    local dir=$E2E_WORK/static
    build_java
    step "static topic: name server" replica_namesrv || return
    E2E_BROKER=broker-a step "static topic: one broker" replica_start crocket "$dir-a" "$BROKER_PORT" || return
    E2E_BROKER=broker-b step "static topic: another" replica_start crocket "$dir-b" $((BROKER_PORT + 100)) || return
    steady_queues "$dir" mqadmin
}

part_statictopic() { with_rocketmq "$ROCKETMQ_NEWEST" moving_queues "$1"; }
