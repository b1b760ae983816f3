# Two containers, each with the master of one group and the slave of the other, as Java's mqadmin adds and removes a broker and one of them dies.
# Sourced by run.sh.

costs container 20 6

# container_broker FOLDER NAME PORT [key=value ...]: writes the broker's file, NAME.conf.
container_broker() {
    local folder=$1 name=$2 port=$3 setting
    shift 3
    {
        printf '%s\n' brokerClusterName="$E2E_CLUSTER" brokerName="$name" brokerIP1=127.0.0.1 listenPort="$port" storePathRootDir="$folder/$name" \
            storePathCommitLog="$folder/$name/commitlog" mappedFileSizeCommitLog=67108864 waitTimeMillsInSendQueue=5000 timerFlushIntervalMs=5000
        for setting; do printf '%s\n' "$setting"; done
    } >"$folder/$name.conf"
}

# container_start KIND FOLDER BROKERS: with the file container.conf, until so many brokers are ready.
container_start() {
    local kind=$1 folder=$2 log=$2/log pid
    : >"$log"
    if [ "$kind" = oracle ]; then
        oracle_java "$log" 512m org.apache.rocketmq.container.BrokerContainerStartup -c "$folder/container.conf"
        pid=$ORACLE_PID
    else
        "$CROCKET" container -c "$folder/container.conf" >"$log" 2>&1 &
        pid=$!
        remember_pid "$pid"
    fi
    echo "$pid" >"$folder.pid"
    wait_until 120 container_is_up "$pid" "$log" "$3"
    pid_is_gone "$pid" && { show_tail "$log"; return 1; }
    return 0
}

container_is_up() { [ "$(grep -c '^Broker \[.* boot success' "$2")" = "$3" ] || pid_is_gone "$1"; }

# container_end FOLDER SIGNAL
container_end() {
    local pid
    pid=$(cat "$1.pid")
    kill -"$2" "$pid" && wait_until 60 pid_is_gone "$pid"
    forget_pid "$pid"
}

# container_do TEXT COMMAND...: Java's tool ends with 0 whatever happens, so its output has to have the text.
container_do() {
    local text=$1 out=$E2E_WORK/container.out
    shift
    run_tool "$out" "$@"
    grep -E "$text" "$out" || { show_tail "$out"; return 1; }
}

# container_has BROKERS: the name server knows these, NAME:ID NAME:ID, and no others.
container_has() {
    [ "$("$CROCKET" admin clusterList -n "$NAMESRV" | awk 'NR > 1 { print $2 ":" $3 }' | sort | paste -sd ' ' -)" = "$1" ]
}

# container_filled TOPIC: both masters have messages of it.
container_filled() {
    "$CROCKET" admin topicStatus -n "$NAMESRV" -t "$1" | awk '/^broker-/ { sum[$1] += $4 - $3 } END { for (b in sum) print b, sum[b]; exit !(sum["broker-a"] && sum["broker-b"]) }'
}

container_lists() { grep -qx "brokerConfigPaths=$1" "$CONTAINER_ONE/container.conf" || { cat "$CONTAINER_ONE/container.conf"; return 1; }; }

part_container() {
    local kind=$1 one=$E2E_WORK/one two=$E2E_WORK/two port=$BROKER_PORT first third
    local at=127.0.0.1:$((GRPC_PORT + 1)) all='broker-a:0 broker-a:1 broker-b:0 broker-b:1'
    CONTAINER_ONE=$one
    build_java
    mkdir -p "$one" "$two"
    container_broker "$one" broker-a "$port" brokerRole=ASYNC_MASTER
    container_broker "$one" broker-b $((port + 50)) brokerRole=SLAVE brokerId=1 slaveReadEnable=true
    container_broker "$one" broker-c $((port + 200)) brokerRole=ASYNC_MASTER
    container_broker "$two" broker-a $((port + 100)) brokerRole=SLAVE brokerId=1 slaveReadEnable=true
    container_broker "$two" broker-b $((port + 150)) brokerRole=ASYNC_MASTER
    first=$one/broker-a.conf:$one/broker-b.conf third=$one/broker-c.conf
    printf '%s\n' '# ours' listenPort=$((GRPC_PORT + 1)) bindAddress=127.0.0.1 namesrvAddr="$NAMESRV" brokerConfigPaths="$first" >"$one/container.conf"
    printf '%s\n' listenPort=$((GRPC_PORT + 71)) bindAddress=127.0.0.1 namesrvAddr="$NAMESRV" \
        brokerConfigPaths="$two/broker-a.conf:$two/broker-b.conf" >"$two/container.conf"
    step "container: name server" replica_namesrv || return
    step "container: one with a master and a slave" container_start "$kind" "$one" 2 || return
    step "container: another with their slave and master" container_start "$kind" "$two" 2 || return
    step "container: all four brokers are there" wait_until 30 container_has "$all" || return
    step "container: a topic on both masters" crocket_admin updateTopic -n "$NAMESRV" -c "$E2E_CLUSTER" -t spread -r 4 -w 4 || return
    step "container: 2000 messages" java_do Produce topic=spread count=2000 acked="$one/acked" batch=8 || return
    step "container: both masters have some" container_filled spread
    step "container: Java's tool adds a broker" container_do "add broker to $at success" addBroker -c "$at" -b "$third" || return
    step "container: the same broker is refused" refused 'has already been added' crocket_admin addBroker -c "$at" -b "$third"
    step "container: it is there" wait_until 30 container_has "$all broker-c:0" || return
    step "container: a topic on it" crocket_admin updateTopic -n "$NAMESRV" -b 127.0.0.1:$((port + 200)) -t third -r 2 -w 2 || return
    step "container: 200 messages for it" java_do Produce topic=third count=200 acked="$one/third" batch=8 || return
    if [ "$kind" != oracle ]; then # Java's container forgets it
        step "container: kill -9" container_end "$one" KILL || return
        step "container: it starts with three brokers" container_start "$kind" "$one" 3 || return
        step "container: the third has its messages" java_do ConsumeAll topic=third group=third expected=200 || return
    fi
    step "container: Java's tool removes it" container_do "remove broker from $at success" removeBroker -c "$at" -b "$E2E_CLUSTER:broker-c:0" || return
    step "container: a second time there is none" refused 'Broker not exist' crocket_admin removeBroker -c "$at" -b "$E2E_CLUSTER:broker-c:0"
    step "container: it is gone" wait_until 30 container_has "$all" || return
    step "container: the list is as before" container_lists "$first"
    step "container: a restart" container_end "$one" TERM && step "container: two brokers start" container_start "$kind" "$one" 2 || return
    step "container: the other one dies" container_end "$two" KILL || return
    step "container: slaves have what the dead masters had" java_do ConsumeAll topic=spread group=late expected=2000 seconds=150
    step "container: the end" container_end "$one" TERM
}
