# Masters and slaves, each of them Crocket or Java's broker, and what is left when the master dies. Sourced by run.sh.

costs replicas 100 90 18 3

REPLICA_NAMESRV_PID=

# replica_namesrv [OPTION...]: a name server of its own for the group: that of the server under test would die with its broker.
replica_namesrv() {
    local run=$E2E_WORK/replicas-namesrv
    mkdir -p "$run"
    : >"$run/log"
    "$CROCKET" namesrv --data "$run/data" --listen 127.0.0.1 --namesrv-port "$NAMESRV_PORT" "$@" >"$run/log" 2>&1 &
    REPLICA_NAMESRV_PID=$!
    remember_pid $REPLICA_NAMESRV_PID
    wait_until 30 crocket_is_up $REPLICA_NAMESRV_PID "$run/log"
}

# replica_start KIND DIR PORT [key=value ...]: a broker alone. Its process id comes into DIR.run/pid.
replica_start() {
    local kind=$1 dir=$2 port=$3 run=$2.run pid setting
    shift 3
    mkdir -p "$dir" "$run"
    {
        printf '%s\n' brokerClusterName="$E2E_CLUSTER" brokerName="$E2E_BROKER" brokerIP1=127.0.0.1 namesrvAddr="$NAMESRV" \
            listenPort="$port" haListenPort=$((port + 1)) storePathRootDir="$dir" mappedFileSizeCommitLog=67108864 \
            waitTimeMillsInSendQueue=5000 timerFlushIntervalMs=5000
        for setting; do printf '%s\n' "$setting"; done
    } >"$run/broker.conf"
    if [ "$kind" = oracle ]; then
        oracle_java "$run/log" 384m org.apache.rocketmq.broker.BrokerStartup -c "$run/broker.conf"
        pid=$ORACLE_PID
        wait_until 120 oracle_says "$pid" "$run/log" 'boot success'
    else
        : >"$run/log"
        "$CROCKET" broker -c "$run/broker.conf" --listen 127.0.0.1 >"$run/log" 2>&1 &
        pid=$!
        remember_pid "$pid"
        wait_until 60 crocket_is_up "$pid" "$run/log"
    fi
    echo "$pid" >"$run/pid"
    pid_is_gone "$pid" && { show_tail "$run/log"; return 1; }
    return 0
}

# replica_end DIR SIGNAL
replica_end() {
    local pid
    pid=$(cat "$1.run/pid")
    kill -"$2" "$pid" && wait_until 30 pid_is_gone "$pid"
    forget_pid "$pid"
}

# in_sync PORT: a slave has all that its master has.
in_sync() { "$CROCKET" admin haStatus -n "$NAMESRV" -b 127.0.0.1:"$1" --json 2>/dev/null | grep -q '"inSyncSlaveNum": *[1-9]'; }

# replica_changes MASTER SLAVE: what is changed at the slave, by their ports, holds for both, or is refused. Java's tool creates a user at each.
replica_changes() {
    local out=$E2E_WORK/replicas-user
    run_tool "$out" createUser -c "$E2E_CLUSTER" -u pair -p secret
    [ "$(grep -c ' success' "$out")" = 2 ] && "$CROCKET" admin listUser -b "127.0.0.1:$1" | grep -q '^pair' || { show_tail "$out"; return 1; }
    refused 'this broker is a slave' "$CROCKET" admin updateTopic -n "$NAMESRV" -b "127.0.0.1:$2" -t elsewhere
}

# replica_pair MASTER SLAVE: what the master acknowledged is read from the slave when the master is dead.
replica_pair() {
    local name="replicas: master $1, slave $2:" dir=$E2E_WORK/pair-$1-$2 acked=$E2E_WORK/pair-$1-$2.acked
    local port=$BROKER_PORT other=$((BROKER_PORT + 100))
    step "$name name server" replica_namesrv || return
    step "$name the master starts" replica_start "$1" "$dir-m" "$port" brokerRole=SYNC_MASTER inSyncReplicas=2 brokerId=0 || return
    step "$name the slave starts" replica_start "$2" "$dir-s" "$other" brokerRole=SLAVE brokerId=1 slaveReadEnable=true || return
    step "$name they find each other" wait_until 60 in_sync "$port" || return
    [ "$1 $2" != 'crocket crocket' ] || step "$name changes at the slave" replica_changes "$port" "$other"
    step "$name topic and group" java_do Admin topic=copied:4 group=copied_group:1 || return
    step "$name 2000 messages are on both" java_do Produce topic=copied count=2000 acked="$acked" batch=8 || return
    step "$name the group consumes them" java_do ConsumeAll topic=copied group=copied_group expected=2000 || return
    step "$name the slave knows the topic" wait_until 60 grep -rqs '"copied"' "$dir-s/config" || return # Java's asks every 10 s
    step "$name the master dies" replica_end "$dir-m" KILL || return
    step "$name another group consumes them from the slave" java_do ConsumeAll topic=copied group=copied_late expected=2000 seconds=150 || return # from Java's slave only after some 50 s
    step "$name the slave stops" replica_end "$dir-s" TERM
}

part_replicas() {
    build_java
    if [ "$1" = oracle ]; then
        replica_pair oracle oracle
    else
        replica_pair crocket crocket
        kill_leftovers
        with_rocketmq "$ROCKETMQ_NEWEST" build_java
        with_rocketmq "$ROCKETMQ_NEWEST" replica_pair crocket oracle
        kill_leftovers
        with_rocketmq "$ROCKETMQ_NEWEST" replica_pair oracle crocket
    fi
    kill_leftovers
}

quick_replicas() {
    build_java
    replica_pair "$1" "$1"
}
