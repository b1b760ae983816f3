# One of two brokers gets more messages than it can take: producers that it refuses send to the other one. Sourced by run.sh.

costs busy 17 7

# busy_other: a second broker, twenty ports above the first one.
busy_other() {
    local dir=$E2E_WORK/busy-other
    mkdir -p "$dir"
    : >"$dir/log"
    "$CROCKET" broker --data "$dir/data" -n "$NAMESRV" --set bindAddress=127.0.0.1 --set brokerIP1=127.0.0.1 --set "listenPort=$((BROKER_PORT + 20))" \
        --set grpcServerPort=-1 --set "brokerClusterName=$E2E_CLUSTER" --set brokerName=other --set mappedFileSizeCommitLog=67108864 >"$dir/log" 2>&1 &
    remember_pid $!
    wait_until 60 crocket_is_up $! "$dir/log"
}

busy_topic() {
    "$CROCKET" admin updateTopic -n "$NAMESRV" -b "127.0.0.1:$BROKER_PORT" -t Busy -r 4 -w 4 &&
        "$CROCKET" admin updateTopic -n "$NAMESRV" -b "127.0.0.1:$((BROKER_PORT + 20))" -t Busy -r 4 -w 4
}

part_busy() {
    local flood
    [ "$1" = crocket ] || { skip busy "when Java's broker refuses sends depends on the machine"; return; }
    build_java
    # With this patience 16,000 messages under way are an overload on any machine.
    step 'busy: a broker' crocket_start "$E2E_WORK/busy" waitTimeMillsInSendQueue=1 || return
    step 'busy: another one' busy_other || return
    step 'busy: a topic on both' busy_topic || return
    "$CROCKET" bench produce -n "$NAMESRV" --broker "127.0.0.1:$BROKER_PORT" -t Busy --connections 32 --inflight 512 --duration 60 --warmup 0 \
        >"$E2E_WORK/busy.flood" 2>&1 &
    flood=$!
    remember_pid $flood
    sleep 1
    step 'busy: what one broker refuses the other one stores' java_run OtherBroker topic=Busy busy="$E2E_BROKER"
    kill $flood
    wait $flood 2>/dev/null
    forget_pid $flood
    step 'busy: the broker stops' crocket_stop "$E2E_WORK/busy"
    kill_leftovers
}

quick_busy() { part_busy "$1"; }
