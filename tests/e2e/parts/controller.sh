# Two Java brokers in controller mode, and three controllers of the server under test that choose their master. Sourced by run.sh.
#
# The ten ports of a run: name server 0, brokers 3 and 7 with their neighbours, controllers 2, 6 and 9.

costs controller 140 32 31 14

CONTROLLER_PORTS='2 6 9'

controller_peers() {
    local i=0 port peers=
    for port in $CONTROLLER_PORTS; do
        peers="$peers${peers:+;}n$i-127.0.0.1:$((NAMESRV_PORT + port))"
        i=$((i + 1))
    done
    echo "$peers"
}

controller_addresses() { controller_peers | sed 's/n[0-9]-//g'; }

# controller_start KIND NUMBER DIR [key=value ...]: leaves its process id in DIR/nNUMBER.pid.
controller_start() {
    local kind=$1 id=n$2 dir=$3 setting
    shift 3
    cat >"$dir/$id.conf" <<END
controllerDLegerGroup=e2e
controllerDLegerPeers=$(controller_peers)
controllerDLegerSelfId=$id
controllerStorePath=$dir/store
END
    for setting; do echo "$setting"; done >>"$dir/$id.conf"
    : >>"$dir/$id.log"
    if [ "$kind" = oracle ]; then
        echo mappedFileSize=10485760 >>"$dir/$id.conf"
        oracle_java "$dir/$id.log" 96m org.apache.rocketmq.controller.ControllerStartup -c "$dir/$id.conf"
        echo $ORACLE_PID >"$dir/$id.pid"
    else
        "$CROCKET" controller -c "$dir/$id.conf" --listen 127.0.0.1 --data "$dir/$id" >>"$dir/$id.log" 2>&1 &
        remember_pid $!
        echo $! >"$dir/$id.pid"
    fi
}

# replicated_start NAME PORT DIR [key=value ...]: a Java broker that lets the controllers decide what it is.
replicated_start() {
    local name=$1 port=$2 dir=$3 setting
    shift 3
    mkdir -p "$dir/$name"
    cat >"$dir/$name.conf" <<END
brokerClusterName=$E2E_CLUSTER
brokerName=$E2E_BROKER
brokerId=-1
brokerRole=SLAVE
brokerIP1=127.0.0.1
brokerIP2=127.0.0.1
namesrvAddr=$NAMESRV
listenPort=$port
haListenPort=$((port + 1))
storePathRootDir=$dir/$name
mappedFileSizeCommitLog=67108864
waitTimeMillsInSendQueue=5000
timerFlushIntervalMs=5000
enableControllerMode=true
controllerAddr=$(controller_addresses)
END
    for setting; do echo "$setting"; done >>"$dir/$name.conf"
    oracle_java "$dir/$name.log" 256m org.apache.rocketmq.broker.BrokerStartup -c "$dir/$name.conf"
    echo $ORACLE_PID >"$dir/$name.pid"
}

end_of() {
    local pid
    pid=$(cat "$1.pid")
    kill -9 "$pid"
    wait "$pid" 2>/dev/null
    forget_pid "$pid"
}

sync_set() { "$CROCKET" admin getSyncStateSet -a "$(controller_addresses | cut -d';' -f"${1:-1}")" -b "$E2E_BROKER" 2>&1; }
# sync_set_is TEXT: one of the controllers says so; any may be gone.
sync_set_is() { sync_set 1 | grep -q "$1" || sync_set 2 | grep -q "$1" || sync_set 3 | grep -q "$1"; }
route_has_master() { "$CROCKET" admin clusterList -n "$NAMESRV" 2>/dev/null | grep -q " 0  *127.0.0.1:$1 "; }
can_send() { "$CROCKET" send -n "$NAMESRV" "$1" -m "$2" 2>/dev/null | grep -q SEND_OK; }

leading_controller() {
    "$CROCKET" admin getControllerMetaData -a "$(controller_addresses | cut -d';' -f"$1")" 2>/dev/null |
        sed -n 's/^#ControllerLeaderId[[:space:]]*\(n[0-9]\)$/\1/p'
}
a_controller_leads() { [ -n "$(leading_controller "$1")" ]; }

check_controller() {
    local name=$1 begin
    shift
    begin=$(date +%s%N)
    if wait_until 120 "$@"; then
        pass "controller: $name" "$((($(date +%s%N) - begin) / 1000000)) ms"
    else
        fail "controller: $name"
        return 1
    fi
}

controller_run() {
    local kind=$1 dir=$2 a=$((NAMESRV_PORT + 3)) b=$((NAMESRV_PORT + 7)) leader
    "$CROCKET" namesrv --listen 127.0.0.1 --namesrv-port "$NAMESRV_PORT" --data "$dir/namesrv" >"$dir/namesrv.log" 2>&1 &
    remember_pid $!
    for i in 0 1 2; do controller_start "$kind" $i "$dir"; done
    check_controller 'three elect a leader' a_controller_leads 1 || return
    replicated_start a $a "$dir"
    check_controller 'the first broker becomes master' sync_set_is "^#MasterAddr.*:$a\$" || return
    replicated_start b $b "$dir"
    check_controller 'the second one gets in sync' sync_set_is '^#SyncStateSetNums.2$' || return
    check_controller 'messages are taken' can_send controllertopic before || return

    leader=$(leading_controller 1)
    CONTROLLER_DEAD=${leader#n}
    end_of "$dir/$leader"
    check_controller 'another controller leads after the death of one' sync_set_is '^#SyncStateSetNums.2$' || return
    end_of "$dir/a"
    check_controller 'the second broker becomes master after the death of the first' sync_set_is "^#MasterAddr.*:$b\$" || return
    check_controller 'clients find it' route_has_master $b || return
    check_controller 'it takes messages' can_send controllertopic after || return
    if "$CROCKET" tail -n "$NAMESRV" controllertopic --from-beginning --count 2 2>/dev/null | grep -q before; then
        pass 'controller: no message is lost'
    else
        fail 'controller: no message is lost'
        return 1
    fi
}

# controller_return KIND DIR: the dead ones of controller_run, which leaves in CONTROLLER_DEAD the controller's number.
controller_return() {
    controller_start "$1" "$CONTROLLER_DEAD" "$2"
    replicated_start a $((NAMESRV_PORT + 3)) "$2"
    check_controller 'the first broker comes back as a replica' sync_set_is '^#SyncStateSetNums.2$'
}

# own_start NAME PORT DIR [key=value ...]: the same with a broker of ours, on the address OWN_HOST if that is set.
own_start() {
    local name=$1 port=$2 dir=$3 host=${OWN_HOST:-127.0.0.1} setting
    shift 3
    for setting; do
        shift
        set -- "$@" --set "$setting"
    done
    "$CROCKET" broker -n "$NAMESRV" --listen "$host" --advertise "$host" --broker-port "$port" --data "$dir/$name" \
        --set "brokerName=$E2E_BROKER" --set "brokerClusterName=$E2E_CLUSTER" --set mappedFileSizeCommitLog=67108864 \
        --set enableControllerMode=true --set "controllerAddr=127.0.0.1:$((NAMESRV_PORT + 2))" "$@" >>"$dir/$name.log" 2>&1 &
    remember_pid $!
    echo $! >"$dir/$name.pid"
}

own_sync_set_is() {
    "$CROCKET" admin getSyncStateSet -a 127.0.0.1:$((NAMESRV_PORT + 2)) -b "$E2E_BROKER" 2>/dev/null | grep -q "$1"
}

# own_namesrv DIR: one inside the name server.
own_namesrv() {
    local dir=$1
    printf 'enableControllerInNamesrv=true\ncontrollerDLegerPeers=n0-127.0.0.1:%s\n' $((NAMESRV_PORT + 2)) >"$dir/namesrv.conf"
    "$CROCKET" namesrv -c "$dir/namesrv.conf" --listen 127.0.0.1 --namesrv-port "$NAMESRV_PORT" --data "$dir/namesrv" \
        >"$dir/namesrv.log" 2>&1 &
    remember_pid $!
}

# With our own brokers.
controller_own() {
    local dir=$1 a=$((NAMESRV_PORT + 3)) b=$((NAMESRV_PORT + 7))
    own_namesrv "$dir"
    own_start a $a "$dir"
    check_controller 'our first broker becomes master' own_sync_set_is "^#MasterAddr.*:$a\$" || return
    ln -s a "$dir/twin"
    own_start twin $b "$dir"
    check_controller 'another one does not start on its data' grep -q 'another broker is running' "$dir/twin.log" || return
    own_start guest $a "$dir"
    check_controller 'nor on its port' grep -q 'in use on' "$dir/guest.log" || return
    own_start b $b "$dir"
    check_controller 'our second one gets in sync' own_sync_set_is '^#SyncStateSetNums.2$' || return
    check_controller 'they take messages' can_send controllertopic before || return
    end_of "$dir/a"
    check_controller 'the second becomes master after the death of the first' own_sync_set_is "^#MasterAddr.*:$b\$" || return
    check_controller 'it takes messages, too' can_send controllertopic after || return
    own_start a $a "$dir"
    check_controller 'the first comes back as a replica' own_sync_set_is '^#SyncStateSetNums.2$'
}

# One controller becomes one of three. Brokers that know only that one meet the others, which lead when it is gone.
controller_met() {
    local dir=$1 a=$((NAMESRV_PORT + 3)) b=$((NAMESRV_PORT + 7)) i
    "$CROCKET" namesrv --listen 127.0.0.1 --namesrv-port "$NAMESRV_PORT" --data "$dir/namesrv" >"$dir/namesrv.log" 2>&1 &
    remember_pid $!
    CONTROLLER_PORTS=2 controller_start crocket 0 "$dir"
    own_start a $a "$dir" syncBrokerMetadataPeriod=500
    check_controller 'a broker becomes master by a single controller' own_sync_set_is "^#MasterAddr.*:$a\$" || return
    controller_start crocket 1 "$dir"
    check_controller 'a new one does not begin without what that one knows' grep -q 'restart it first' "$dir/n1.log" || return
    end_of "$dir/n0"
    for i in 0 1 2; do controller_start crocket $i "$dir"; done
    check_controller 'three know what the first one knew' sync_set_is "^#MasterAddr.*:$a\$" || return
    own_start b $b "$dir" syncBrokerMetadataPeriod=500
    check_controller 'another one gets in sync' sync_set_is '^#SyncStateSetNums.2$' || return
    sleep 1
    end_of "$dir/n0"
    check_controller 'the others lead without that controller' a_controller_leads 2 || return
    end_of "$dir/a"
    check_controller 'they have met the brokers, and elect the second' sync_set_is "^#MasterAddr.*:$b\$"
}

part_controller() {
    local dir=$E2E_WORK/controller part
    for part in own met; do
        mkdir -p "$dir/$part"
        [ "$1" != crocket ] || "controller_$part" "$dir/$part"
        kill_leftovers
    done
    with_rocketmq "$ROCKETMQ_NEWEST" build_java
    with_rocketmq "$ROCKETMQ_NEWEST" controller_run "$1" "$dir" && with_rocketmq "$ROCKETMQ_NEWEST" controller_return "$1" "$dir"
}

quick_controller() {
    mkdir -p "$E2E_WORK/controller"
    build_java
    controller_run "$1" "$E2E_WORK/controller"
}
