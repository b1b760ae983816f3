# Three machines started with the same --peers, here as processes: a producer goes on when one of them dies. Sourced by run.sh.

costs cluster 237 50 40 7

# The machines' name servers: an address for each, so that they are machines to tools, and thirty ports in all.
cluster_peers() { echo "127.0.0.1:$NAMESRV_PORT,127.0.0.2:$((NAMESRV_PORT + 30)),127.0.0.3:$((NAMESRV_PORT + 60))"; }

MACHINE_SETTINGS='masterReturnsAfter=3000 recallMessageEnable=true enableLmq=true enableMultiDispatch=true'

# machine_start NUMBER [OPTION...]: 0 to 2.
machine_start() {
    local dir=$E2E_WORK/cluster/m$1 port=$((NAMESRV_PORT + $1 * 30)) setting
    mkdir -p "$dir"
    shift
    for setting in $MACHINE_SETTINGS; do set -- "$@" --set "$setting"; done
    "$CROCKET" server --peers "$(cluster_peers)" --namesrv-port "$port" --broker-port "$BROKER_PORT" --grpc-port "$GRPC_PORT" \
        --data "$dir/data" --set mappedFileSizeCommitLog=67108864 "$@" >>"$dir/log" 2>&1 &
    remember_pid $!
    echo $! >"$dir/pid"
}

machine_end() {
    local pid
    pid=$(cat "$E2E_WORK/cluster/m$1/pid")
    kill -"$2" "$pid" && wait_until 120 pid_is_gone "$pid"
    forget_pid "$pid"
}

# cluster_has MASTERS BROKERS: as many are in the routes of the second machine.
cluster_has() {
    "$CROCKET" admin clusterList -n "127.0.0.2:$((NAMESRV_PORT + 30))" 2>/dev/null |
        awk -v masters="$1" -v brokers="$2" '$2 ~ /^broker-/ { n++; m += $3 == 0 } END { exit m != masters || n != brokers }'
}

# cluster_master GROUP: the address of its master.
cluster_master() {
    "$CROCKET" admin clusterList -n "127.0.0.2:$((NAMESRV_PORT + 30))" 2>/dev/null | awk -v group="$1" '$2 == group && $3 == 0 { print $4 }'
}

# cluster_topic NAME [GROUP]: in one group only, so no send can go elsewhere.
cluster_topic() { "$CROCKET" admin updateTopic -n "$NAMESRV" -b "$(cluster_master "${2:-broker-b}")" -t "$1" -r 4 -w 4; }

go_keeps_sending() {
    (cd "$E2E_WORK" && HOME=$E2E_BUILD/home CROCKET_E2E_NAMESRV="127.0.0.2:$((NAMESRV_PORT + 30))" CROCKET_E2E_KEEP_TOPIC=$1 \
        CROCKET_E2E_KEEP_SECONDS=$2 exec "$E2E_WORK/go-client.test" -test.v -test.run TestKeepSending)
}

# The SDKs of RocketMQ 5 come to one machine and are to find the messages of all.
cluster_sdk() {
    sdk_build_java
    sdk_java 'Java, to one machine of a cluster' 'LiteTest,FifoTest,MessageTypesTest#recalledMessageNeverComes'
}

cluster_sdk_after() {
    SDK_ENDPOINTS="127.0.0.1:$GRPC_PORT;127.0.0.2:$GRPC_PORT;127.0.0.3:$GRPC_PORT" \
        sdk_java 'Java, to a cluster without one of its machines' 'MessageTypesTest#normalMessageArrivesAsItWasSent'
}

# Planned changes of the master, there and back, under clients with their defaults.
cluster_switch() {
    local acked=$E2E_WORK/cluster/switched java go=
    step 'cluster: topics of one group' cluster_topic switched || return
    cluster_topic switched_go >/dev/null
    JAVA_RUN=exec java_run KeepSending topic=switched seconds=1000 acked="$acked" >"$acked.out" 2>&1 &
    java=$!
    remember_pid $java
    if step 'cluster: the Go client is built' build_go "$acked.go"; then
        go_keeps_sending switched_go 10 >"$acked.go" 2>&1 &
        go=$!
        remember_pid $go
    fi
    sleep 4
    for i in 1 2 3; do
        step "cluster: change $i of the master under load" "$CROCKET" admin switchMaster -n "$NAMESRV" -b broker-b
        sleep 1.5
    done
    cluster_sent "$acked" $java
    step 'cluster: no send of the Java client failed' grep -q 'failed 0,' "$acked.out"
    step 'cluster: everything is there once, in order' java_run KeepSending topic=switched acked="$acked" check=true strict=true
    [ -n "$go" ] || return 0
    wait "$go"
    forget_pid "$go"
    step 'cluster: no send of the Go client failed' grep -q '^--- PASS: TestKeepSending' "$acked.go"
}

# cluster_sent ACKED PID: the producer may end, some seconds after the last event.
cluster_sent() {
    local status
    sleep 5
    touch "$1.stop"
    wait "$2"
    status=$?
    forget_pid "$2"
    tail -n 1 "$1.out"
    return $status
}

# restart_wanted N: the tool has asked for N restarts.
restart_wanted() { [ "$(grep -c 'restart its server now' "$E2E_WORK/cluster/roll")" -ge "$1" ]; }

# All machines restart one after the other; the client asks for routes often, so that it need not take long.
cluster_roll() {
    local acked=$E2E_WORK/cluster/rolled java tool number
    step 'cluster: topic of one group' cluster_topic rolled || return
    JAVA_RUN=exec java_run KeepSending topic=rolled seconds=1000 poll=500 acked="$acked" >"$acked.out" 2>&1 &
    java=$!
    remember_pid $java
    sleep 3
    "$CROCKET" admin rollingRestart -n "$NAMESRV" -w 2 >"$E2E_WORK/cluster/roll" 2>&1 &
    tool=$!
    remember_pid $tool
    for i in 1 2 3; do
        step "cluster: restart $i is asked for" wait_until 120 restart_wanted $i || break
        number=$(sed -n 's/^127\.0\.0\.\([123]\): restart its.*/\1/p' "$E2E_WORK/cluster/roll" | sed -n "${i}p")
        machine_end $((number - 1)) TERM
        machine_start $((number - 1))
    done
    wait $tool
    step 'cluster: all machines have restarted' test $? -eq 0
    forget_pid $tool
    cluster_sent "$acked" $java
    step 'cluster: no send failed meanwhile' grep -q 'failed 0,' "$acked.out"
    step 'cluster: everything is there once, in order' java_run KeepSending topic=rolled acked="$acked" check=true strict=true
}

cluster_is_home() { cluster_master broker-a | grep -q "^127.0.0.1:"; }

# The first machine comes back, and gets its group again, under a client with its defaults.
cluster_return() {
    local acked=$E2E_WORK/cluster/returned java
    local NAMESRV=${NAMESRV#*;} # a Java client that starts may ask the dead one first, and give up its first send
    step 'cluster: topic of the group that moved' cluster_topic returned broker-a || return
    JAVA_RUN=exec java_run KeepSending topic=returned seconds=1000 acked="$acked" >"$acked.out" 2>&1 &
    java=$!
    remember_pid $java
    sleep 3
    machine_start 0
    step 'cluster: the machine comes back' wait_until 120 cluster_has 3 9
    step 'cluster: it is master of its group again' wait_until 120 cluster_is_home
    cluster_sent "$acked" $java
    step 'cluster: no send failed meanwhile' grep -q 'failed 0,' "$acked.out"
    step 'cluster: everything is there once, in order' java_run KeepSending topic=returned acked="$acked" check=true strict=true
}

# cluster_tool MASTERS LIST COMMAND...: Java's tool, which sends such changes to masters and slaves in any order, and ends at the first error.
# Afterwards so many masters have something of the user "shopper" in that list.
cluster_tool() {
    local wanted=$1 list=$2 out=$E2E_WORK/cluster/$3 group n=0
    shift 2
    run_tool "$out" "$@" -c DefaultCluster
    for group in broker-a broker-b broker-c; do
        "$CROCKET" admin "$list" -n "$NAMESRV" -b "$(cluster_master $group)" | grep -q shopper && n=$((n + 1))
    done
    [ "$(grep -c ' success' "$out")" = 9 ] && [ $n = "$wanted" ] || { echo "$n masters have it"; show_tail "$out"; return 1; }
}

cluster_users() {
    step 'cluster: mqadmin creates a user in all groups' cluster_tool 3 listUser createUser -u shopper -p secret
    step 'cluster: and its permissions' cluster_tool 3 listAcl createAcl -s User:shopper -r Topic:kept -a Pub -d Allow
    step 'cluster: mqadmin deletes them' cluster_tool 0 listAcl deleteAcl -s User:shopper
    step 'cluster: and the user' cluster_tool 0 listUser deleteUser -u shopper
}

cluster_run() {
    local topic=kept acked=$E2E_WORK/cluster/acked producer
    NAMESRV=$(cluster_peers | tr ',' ';')
    for i in 0 1 2; do machine_start $i; done
    step 'cluster: three machines are three groups of three' wait_until 120 cluster_has 3 9 || return
    step 'cluster: topic' "$CROCKET" admin updateTopic -n "$NAMESRV" -c DefaultCluster -t $topic -r 4 -w 4 || return
    cluster_users
    cluster_sdk
    cluster_switch
    cluster_roll
    JAVA_RUN=exec java_run KeepSending topic=$topic seconds=1000 acked="$acked" >"$acked.out" 2>&1 &
    producer=$!
    remember_pid $producer
    sleep 8
    step 'cluster: a machine dies under load' machine_end 0 KILL
    step 'cluster: its group has another master' wait_until 120 cluster_has 3 6
    step 'cluster: the producer went on' cluster_sent "$acked" $producer
    cluster_sdk_after
    cluster_return
    step 'cluster: everything acknowledged is there' java_run KeepSending topic=$topic acked="$acked" check=true
    for i in 0 1 2; do step "cluster: machine $i stops" machine_end $i TERM; done
}

cluster_in_sync() { [ "$("$CROCKET" admin getSyncStateSet -n "$NAMESRV" -a "127.0.0.2:$((NAMESRV_PORT + 32))" -c DefaultCluster 2>/dev/null | grep -c ^InSync)" = 9 ]; }

# One producer with its defaults, over a planned change of the master, a death and the return of the dead one. In the end it reads everything back.
quick_cluster() {
    local acked=$E2E_WORK/cluster/kept producer
    build_java
    NAMESRV=$(cluster_peers | tr ',' ';')
    for i in 0 1 2; do machine_start $i; done
    step 'cluster: three machines are three groups of three' wait_until 120 cluster_has 3 9 || return
    step 'cluster: topic' "$CROCKET" admin updateTopic -n "$NAMESRV" -c DefaultCluster -t kept -r 4 -w 4 || return
    step 'cluster: mqadmin creates a user in all groups' cluster_tool 3 listUser createUser -u shopper -p secret
    : >"$acked.out"
    JAVA_RUN=exec java_run KeepSending topic=kept seconds=1000 pause=2 acked="$acked" check=after >"$acked.out" 2>&1 &
    producer=$!
    remember_pid $producer
    step 'cluster: a producer is at work' wait_until 120 grep -q sending "$acked.out" || return
    step 'cluster: the master changes under load' "$CROCKET" admin switchMaster -n "$NAMESRV" -b broker-b
    step 'cluster: all brokers are in sync' wait_until 120 cluster_in_sync || return
    step 'cluster: a machine dies under load' machine_end 0 KILL
    step 'cluster: its group has another master' wait_until 120 cluster_has 3 6
    machine_start 0
    step 'cluster: the machine comes back' wait_until 120 cluster_has 3 9
    step 'cluster: it is master of its group again' wait_until 120 cluster_is_home
    step 'cluster: the producer went on, and everything acknowledged is there' cluster_sent "$acked" $producer
}

part_cluster() {
    build_java
    if [ "$1" = oracle ]; then
        skip cluster 'Java has no such cluster in one program'
    else
        cluster_run
    fi
}
