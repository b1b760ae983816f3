# Starts and stops the oracle: name server and broker of Apache RocketMQ, release ROCKETMQ_VERSION, from their Maven artifacts. Sourced after lib.sh.
#
# DIR is the broker's store directory. ORACLE_HEAP=4g and the like gives the broker a bigger heap, for measurements; ORACLE_JVM has more options. With the setting
# grpcServerPort=N the broker runs inside RocketMQ's proxy in local mode, which serves gRPC on that port; with ORACLE_PROXY_MODE=CLUSTER the
# proxy is a process of its own.

# The settings of every test broker. A setting given to oracle_start comes later in the file and therefore wins. The files are small to
# keep the disk small (mappedFileSizeCommitLog=1073741824 gives the shipped size), and a request may wait longer in the send queue
# than the 200 ms of the default, because the tests share few cores with others. Java's broker compares 38 MB of timers at each flush, which
# takes a tenth of a core if it does so every second.
oracle_settings() {
    cat <<END
brokerClusterName=$E2E_CLUSTER
brokerName=$E2E_BROKER
brokerId=0
brokerIP1=127.0.0.1
namesrvAddr=$NAMESRV
listenPort=$BROKER_PORT
haListenPort=$((BROKER_PORT + 1))
storePathRootDir=$1
mappedFileSizeCommitLog=67108864
waitTimeMillsInSendQueue=5000
timerFlushIntervalMs=5000
END
    shift
    for setting; do printf '%s\n' "$setting"; done
}

# build_proxy: the class path of the release's proxy under build/e2e.
build_proxy() {
    ORACLE_PROXY=$E2E_BUILD/proxy-$ROCKETMQ_VERSION
    make_once "$ORACLE_PROXY" "$E2E_DIR/proxy" maven_build "$ORACLE_PROXY" proxy -Drocketmq.version="$ROCKETMQ_VERSION" || exit 1
}

# oracle_proxy_settings RUN PORT: the proxy's own configuration file; its second port, for Remoting, is the next one.
oracle_proxy_settings() {
    cat <<END
{
  "rocketMQClusterName": "$E2E_CLUSTER",
  "proxyMode": "${ORACLE_PROXY_MODE:-LOCAL}",
  "brokerConfigPath": "$1/broker.conf",
  "namesrvAddr": "$NAMESRV",
  "localServeAddr": "127.0.0.1",
  "grpcServerPort": $2,
  "remotingListenPort": $(($2 + 1))
}
END
}

# oracle_java LOG HEAP MAIN ARGS...: starts a JVM in the background and leaves its process id in ORACLE_PID.
oracle_java() {
    local log=$1 heap=$2
    shift 2
    ROCKETMQ_HOME="$E2E_BUILD/home" java $JAVA_ALLOWS -Xms"$heap" -Xmx"$heap" -XX:MaxDirectMemorySize=1g -XX:+UseSerialGC -XX:SharedArchiveFile="$E2E_JAVA/lib.jsa" \
        -XX:-OmitStackTraceInFastThrow ${ORACLE_JVM:-} -Duser.home="$E2E_BUILD/home" \
        -Drmq.logback.configurationFile="$E2E_DIR/logback-server.xml" -cp "${ORACLE_CLASS_PATH:-$E2E_JAVA/lib/*}" "$@" >>"$log" 2>&1 &
    ORACLE_PID=$!
    remember_pid $ORACLE_PID
}

ORACLE_PROXY_READY='rocketmq-proxy startup successfully'

# oracle_proxy LOG SETTINGS
oracle_proxy() {
    : >"$1"
    ORACLE_CLASS_PATH="$ORACLE_PROXY/lib/*" oracle_java "$1" "${ORACLE_HEAP:-512m}" org.apache.rocketmq.proxy.ProxyStartup -pc "$2"
}

# oracle_says PID LOG TEXT: the log holds the text, or the process is gone and waiting for it is pointless.
oracle_says() { grep -q "$3" "$2" || pid_is_gone "$1"; }

# oracle_start DIR [key=value ...]: on a busy machine Java now and then does not start in time; it gets a second chance.
oracle_start() {
    oracle_try "$@" && return
    say "      | Java did not start; once more"
    oracle_end "$1" KILL
    oracle_try "$@"
}

oracle_try() {
    local dir=$1 run=$1.run ready='boot success' grpc=
    shift
    mkdir -p "$dir" "$run"
    for setting; do case $setting in grpcServerPort=*) grpc=${setting#*=} ;; esac; done
    oracle_settings "$dir" "$@" >"$run/broker.conf"
    printf 'listenPort=%s\nkvConfigPath=%s/kvConfig.json\n' "$NAMESRV_PORT" "$run" >"$run/namesrv.conf"
    : >"$run/namesrv.log"
    : >"$run/broker.log"
    oracle_java "$run/namesrv.log" 96m org.apache.rocketmq.namesrv.NamesrvStartup -c "$run/namesrv.conf"
    echo $ORACLE_PID >"$run/namesrv.pid"
    wait_until 60 oracle_says $ORACLE_PID "$run/namesrv.log" 'Name Server boot success'
    if ! grep -q 'Name Server boot success' "$run/namesrv.log"; then
        show_tail "$run/namesrv.log"
        return 1
    fi
    if [ -n "$grpc" ]; then
        build_proxy
        oracle_proxy_settings "$run" "$grpc" >"$run/proxy.json"
    fi
    if [ -n "$grpc" ] && [ "${ORACLE_PROXY_MODE:-LOCAL}" = LOCAL ]; then
        oracle_proxy "$run/broker.log" "$run/proxy.json"
        ready=$ORACLE_PROXY_READY
    else
        oracle_java "$run/broker.log" "${ORACLE_HEAP:-384m}" org.apache.rocketmq.broker.BrokerStartup -c "$run/broker.conf"
    fi
    echo $ORACLE_PID >"$run/broker.pid"
    wait_until 120 oracle_says $ORACLE_PID "$run/broker.log" "$ready"
    # It says so before the name server knows its topics; on a busy machine that takes seconds more.
    wait_until 60 oracle_says $ORACLE_PID "$run/namesrv.log" 'new topic registered, SCHEDULE_TOPIC_XXXX'
    if ! grep -q "$ready" "$run/broker.log" || ! grep -q 'new topic registered' "$run/namesrv.log"; then
        show_tail "$run/broker.log"
        return 1
    fi
    if [ -n "$grpc" ] && [ "$ready" != "$ORACLE_PROXY_READY" ]; then
        oracle_proxy "$run/proxy.log" "$run/proxy.json"
        echo $ORACLE_PID >"$run/proxy.pid"
        wait_until 120 oracle_says $ORACLE_PID "$run/proxy.log" "$ORACLE_PROXY_READY"
        grep -q "$ORACLE_PROXY_READY" "$run/proxy.log" || { show_tail "$run/proxy.log"; return 1; }
    fi
}

# oracle_end DIR SIGNAL: all processes, the name server last so that the others can unregister.
oracle_end() {
    local run=$1.run name pid status=0
    for name in proxy broker namesrv; do
        [ -f "$run/$name.pid" ] || continue
        pid=$(cat "$run/$name.pid")
        kill -"$2" "$pid" 2>/dev/null || status=1
        if ! wait_until 60 pid_is_gone "$pid"; then
            kill -9 "$pid" 2>/dev/null
            status=1
        fi
        wait "$pid" 2>/dev/null
        forget_pid "$pid"
        rm -f "$run/$name.pid"
    done
    return $status
}

oracle_stop() {
    oracle_end "$1" TERM || return 1
    # A clean stop of the Java broker removes its abort marker.
    [ ! -e "$1/abort" ]
}

oracle_kill() { oracle_end "$1" KILL; }
