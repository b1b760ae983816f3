# A replica group changes its master as planned, while unmodified clients send and receive FIFO messages. Sourced by run.sh.
#
# The SDKs for Java, Python and Node connect to the brokers' gRPC ports. Each has a producer and two consumers that compete for one queue, and
# prints what happens, for sdk/held_once.py. The Go client consumes with queue locks, over Remoting.

costs handover 90 48 35 12

HANDOVER_NAME=handover

# handover_broker NUMBER [OPTION...]: 0 to 2.
handover_broker() {
    local dir=$E2E_WORK/brokers/$1 port=$((BROKER_PORT + $1 * 10))
    shift
    "$CROCKET" broker --data "$dir" --listen 127.0.0.1 --advertise 127.0.0.1 -n "$NAMESRV" --broker-port "$port" --grpc-port $((port + 3)) \
        --remoting-port -1 --set "haListenPort=$((port + 1))" --set brokerName=$HANDOVER_NAME --set enableControllerMode=true \
        --set "controllerAddr=127.0.0.1:$((NAMESRV_PORT + 2))" --set masterReturnsAfter=600000 --set slowMasterStepsAside=false \
        --set mappedFileSizeCommitLog=67108864 "$@" >"$dir.log" 2>&1 &
    remember_pid $!
}

handover_in_sync() {
    "$CROCKET" admin getSyncStateSet -a "127.0.0.1:$((NAMESRV_PORT + 2))" -b $HANDOVER_NAME 2>/dev/null | grep -q '^#SyncStateSetNums.3$'
}

handover_admin() { "$CROCKET" admin "$@" -n "$NAMESRV"; }

handover_create() {
    local name
    for name; do
        handover_admin updateTopic -c DefaultCluster -t "$name" -r 1 -w 1 -a +message.type=FIFO &&
            handover_admin updateSubGroup -c DefaultCluster -g "$name" -o true || return
    done
    handover_admin updateTopic -c DefaultCluster -t go_free -r 2 -w 2 && handover_admin updateTopic -c DefaultCluster -t go_ordered -r 2 -w 2
}

# Each of these takes the place of the shell, and gets the name of its topic and group, and the file that stops its producer.
handover_java() { sdk_program Competing "$@"; }
handover_python() { exec "$E2E_BUILD/sdk-python/bin/python" "$E2E_DIR/sdk/python/competing.py" "$@"; }
handover_node() { NODE_PATH=$E2E_BUILD/sdk-node/node_modules exec node "$E2E_DIR/sdk/node/competing.js" "$@"; }
handover_go() {
    CROCKET_E2E_NAMESRV=$NAMESRV CROCKET_E2E_STEADY_FREE=go_free CROCKET_E2E_STEADY_ORDERED=go_ordered CROCKET_E2E_STEADY_STOP=$2 \
        exec "$E2E_WORK/go-client.test" -test.v -test.timeout 600s -test.run TestSteadyClients
}

handover_install_java() { sdk_build_java; }
handover_install_python() { sdk_install_python; }
handover_install_node() { sdk_install_node; }

# handover_switch COUNT: all three brokers take turns. The pauses add up to more than the 30 s after which clients ask for routes.
handover_switch() {
    local i=0 id
    while [ $i -lt "$1" ]; do
        i=$((i + 1))
        wait_until 60 handover_in_sync || return
        id=$(handover_admin clusterList | awk -v name=$HANDOVER_NAME -v at="127.0.0.1:$((BROKER_PORT + i % 3 * 10))" '$2 == name && $4 == at { print $3 }')
        handover_admin switchMaster -b $HANDOVER_NAME -i "$id" || return
        sleep 4
    done
    # Each of them was a change, and had the former master's leases.
    [ "$(cat "$E2E_WORK"/brokers/?.log | grep -c 'is not master of')" -eq "$1" ] && ! grep 'second consumer' "$E2E_WORK"/brokers/?.log
}

# handover_run CHANGES LANGUAGE...
handover_run() {
    local changes=$1 language stop=$E2E_WORK/stop go
    shift
    mkdir -p "$E2E_WORK/brokers"
    for language; do step "handover: the SDK for $language is installed" "handover_install_$language" || return; done
    step 'handover: the Go client is built' build_go "$E2E_WORK/go-build.log" || return
    own_namesrv "$E2E_WORK"
    handover_broker 0
    step 'handover: the first broker is master' wait_until 60 route_has_master "$BROKER_PORT" || return
    handover_broker 1
    handover_broker 2
    step 'handover: three brokers are in sync' wait_until 60 handover_in_sync || return
    step 'handover: topics and groups are created' handover_create "$@" || return
    export HOME="$E2E_BUILD/home" CROCKET_E2E_GRPC="127.0.0.1:$GRPC_PORT"
    for language in "$@" go; do
        "handover_$language" "$language" "$stop" >>"$E2E_WORK/$language.log" 2>&1 &
        remember_pid $!
    done
    go=$!
    step 'handover: go sends' wait_until 90 grep -q sending "$E2E_WORK/go.log" || return
    for language; do step "handover: $language receives" wait_until 90 grep -q '^done . 40$' "$E2E_WORK/$language.log" || return; done
    for language; do echo changes >>"$E2E_WORK/$language.log"; done
    step "handover: $changes planned changes of master" handover_switch "$changes"
    touch "$stop"
    for language; do
        step "handover: $language: no error, and no message held twice" python3 "$E2E_DIR/sdk/held_once.py" "$E2E_WORK/$language.log"
    done
    if wait $go; then pass 'handover: go: no error, and each message once and in order'; else
        fail 'handover: go: no error, and each message once and in order'
        show_tail "$E2E_WORK/go.log"
    fi
    forget_pid $go
}

# Java's brokers forward nothing, and hand nothing over.
part_handover() { [ "$1" != crocket ] || handover_run 10 java python node; }
quick_handover() { [ "$1" != crocket ] || handover_run 3 java; }
