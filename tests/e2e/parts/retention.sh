# Messages expire in front of slow consumers, and a purge outlives its master. With Java's client 4.9, Go's, the SDK for Python, and HTTP.
# Sourced by run.sh. The replica group is that of parts/handover.sh.

costs retention 90 35

RETENTION_CLIENTS='java go sdk http'
RETENTION_SECONDS=5

retention_slow() { exec "$E2E_BUILD/sdk-python/bin/python" "$E2E_DIR/retention/slow.py" "$@"; }

# Each of these takes the place of the shell, and gets a topic and a group.
retention_java() {
    local home=$E2E_BUILD/filter-client-4.9.8
    exec java $E2E_JVM -Duser.home="$E2E_BUILD/home" -Drocketmq.client.logUseSlf4j=true -cp "$home/classes:$home/lib/*" crocket.e2e.SlowConsume "$@"
}
retention_go() { CROCKET_E2E_SLOW_TOPIC=$1 CROCKET_E2E_SLOW_GROUP=$2 exec "$E2E_WORK/go-client.test" -test.timeout 700s -test.run TestSlowConsumer; }
retention_sdk() { retention_slow sdk "$@"; }
retention_http() { retention_slow http "$@"; }

# retention_create TOPIC [OPTION...]: with a group for each client.
retention_create() {
    local client
    handover_admin updateTopic -c DefaultCluster -r 1 -w 1 -t "$@" || return
    for client in $RETENTION_CLIENTS; do handover_admin updateSubGroup -c DefaultCluster -g "$1_$client" || return; done
}

# retention_consume TOPIC: starts the clients, and leaves their process ids in $consumers.
retention_consume() {
    local client
    consumers=
    for client in $RETENTION_CLIENTS; do
        : >"$E2E_WORK/$1-$client.log"
        "retention_$client" "$1" "$1_$client" >"$E2E_WORK/$1-$client.log" 2>&1 &
        remember_pid $!
        consumers="$consumers $!"
    done
    for client in $RETENTION_CLIENTS; do wait_until 90 grep -q started "$E2E_WORK/$1-$client.log" || return; done
}

retention_end() {
    local pid
    for pid in $consumers; do
        kill -9 "$pid"
        wait "$pid" 2>/dev/null
        forget_pid "$pid"
    done
}

retention_says() {
    local wanted=$1
    shift
    "$CROCKET" "$@" -n "$NAMESRV" | grep -E -- "$wanted"
}

retention_no_alarm() { ! retention_says 'messages-expire|discarded-' doctor --json && retention_says messages-hidden doctor --json >/dev/null; }

retention_expiry() {
    local client
    step 'retention: a topic whose messages expire' retention_create prices -a +expire.after=$RETENTION_SECONDS || return
    step 'retention: four slow consumers' retention_consume prices || return
    (retention_slow bodies 35) | "$CROCKET" send -n "$NAMESRV" -q prices >"$E2E_WORK/send.log" 2>&1
    retention_end
    for client in $RETENTION_CLIENTS; do
        step "retention: $client gets messages all the time, and no expired ones" python3 "$E2E_DIR/retention/slow.py" check "$E2E_WORK/prices-$client.log" \
            $RETENTION_SECONDS
        step "retention: the journal has what $client has missed" retention_says "older than the topic" admin listDiscards -g "prices_$client"
    done
    # The doctor is right to warn in the second before the last messages expire.
    step 'retention: the doctor explains it, and raises no alarm' wait_until 60 retention_no_alarm
}

retention_rewind() {
    local client
    for client in $RETENTION_CLIENTS; do handover_admin resetOffsetByTime -t orders -g "orders_$client" -s 1000 || return; done
}

retention_got() { [ "$(awk '$1 == "got" { print $3 }' "$E2E_WORK/orders-$1.log" | sort -un)" = "$(seq 101 110)" ]; }
retention_is_empty() { "$CROCKET" tail -n "$NAMESRV" orders --from-beginning --end --raw >"$E2E_WORK/left" && [ ! -s "$E2E_WORK/left" ]; }
retention_has_master() { route_has_master $((BROKER_PORT + 10)) || route_has_master $((BROKER_PORT + 20)); }

# retention_purge PID: of the master.
retention_purge() {
    local client
    step 'retention: a topic to purge' retention_create orders || return
    seq 100 | "$CROCKET" send -n "$NAMESRV" -q orders
    step 'retention: it is purged' retention_says '"purged": *100' admin purgeTopic -t orders --json || return
    kill -9 "$1"
    step 'retention: the master is killed at once, and another one elected' wait_until 60 retention_has_master || return
    step 'retention: the topic is still empty' retention_is_empty
    seq 101 110 | "$CROCKET" send -n "$NAMESRV" -q orders
    step 'retention: the groups are set to its beginning' retention_rewind || return
    step 'retention: their consumers start' retention_consume orders || return
    for client in $RETENTION_CLIENTS; do step "retention: $client gets all later messages, and only those" wait_until 30 retention_got "$client"; done
    retention_end
}

part_retention() {
    local master consumers http=$((BROKER_PORT + 14))
    [ "$1" = crocket ] || return 0 # Java's broker has neither
    mkdir -p "$E2E_WORK/brokers"
    build_filter_client 4.9.8
    step 'retention: the SDK is installed' sdk_install_python || return
    step 'retention: the Go client is built' build_go "$E2E_WORK/go-build.log" || return
    own_namesrv "$E2E_WORK"
    handover_broker 0
    master=$!
    step 'retention: the first broker is master' wait_until 60 route_has_master "$BROKER_PORT" || return
    handover_broker 1 --http-port $http
    handover_broker 2
    step 'retention: three brokers are in sync' wait_until 60 handover_in_sync || return
    export HOME="$E2E_BUILD/home" CROCKET_E2E_NAMESRV="$NAMESRV" CROCKET_E2E_GRPC="127.0.0.1:$((BROKER_PORT + 13))" CROCKET_E2E_HTTP="http://127.0.0.1:$http"
    retention_expiry
    retention_purge $master
}
