# A slave acts for its dead master (enableSlaveActingMaster), and the master comes back. Sourced by run.sh, after replicas.sh (with its functions).

costs acting 50 20

ACTING_SETTINGS='enableSlaveActingMaster=true enableRemoteEscape=true totalReplicas=2 transactionCheckInterval=2000 transactionTimeOut=8000 transactionOpBatchInterval=500
timerPrecisionMs=1000 brokerIP2=127.0.0.1'
ACTING_TOPICS='DELAYED TIMED UNDECIDED RETRIED POPPED LEFT ORDERED LATER'

# acting_says FILE PID LINE: the program has come to this point, or is gone.
acting_says() { grep -qx "$3" "$1" || pid_is_gone "$2"; }

# acting_topic TOPIC: it is on both masters.
acting_topic() {
    "$CROCKET" admin updateTopic -n "$NAMESRV" -c "$E2E_CLUSTER" -t "$1" -r 2 -w 2 >/dev/null 2>&1 &&
        [ "$("$CROCKET" admin topicRoute -n "$NAMESRV" -t "$1" | grep -c '"perm":6')" = 2 ]
}

# acting_group MASTER SLAVE OTHER: which kind of server each broker is. The first two are one group, the third is another master.
acting_group() {
    local name="acting: master $1, slave $2, other $3:" dir=$E2E_WORK/acting-$1-$2-$3 own=$E2E_BROKER pops=yes dead=${CROCKET_E2E_ACTING_DEAD:-20} topic pid
    local master=$BROKER_PORT slave=$((BROKER_PORT + 100)) other=$((BROKER_PORT + 200))
    step "$name name server" replica_namesrv --set supportActingMaster=true --set notifyMinBrokerIdChanged=true || return
    E2E_BROKER=$own-other
    step "$name the other master starts" replica_start "$3" "$dir-o" "$other" brokerId=0 $ACTING_SETTINGS
    E2E_BROKER=$own
    step "$name the master starts" replica_start "$1" "$dir-m" "$master" brokerId=0 $ACTING_SETTINGS || return
    step "$name the slave starts" replica_start "$2" "$dir-s" "$slave" brokerRole=SLAVE brokerId=1 $ACTING_SETTINGS || return
    step "$name they find each other" wait_until 60 in_sync "$master" || return
    for topic in $ACTING_TOPICS; do wait_until 30 acting_topic "$topic"; done
    [ "$2" = crocket ] || pops=no
    : >"$dir.log"
    JAVA_RUN=exec java_run Acting group="$E2E_BROKER" masters="127.0.0.1:$master,127.0.0.1:$other" pops="$pops" dead="$dead" >"$dir.log" 2>&1 &
    pid=$!
    remember_pid $pid
    wait_until 60 acting_says "$dir.log" $pid sent
    sleep 2 # slaves ask for positions every second
    step "$name the master dies" replica_end "$dir-m" KILL || return
    wait_until $((dead + 90)) acting_says "$dir.log" $pid delivered
    step "$name the master comes back" replica_start "$1" "$dir-m" "$master" brokerId=0 $ACTING_SETTINGS || return
    wait_until 120 pid_is_gone $pid
    step "$name every message comes in time, and once" wait $pid || show_tail "$dir.log"
    forget_pid $pid
}

part_acting() {
    [ "$1" = crocket ] || { skip acting 'the name server is ours'; return; }
    build_java
    # shellcheck disable=SC2086
    acting_group ${CROCKET_E2E_ACTING:-crocket crocket crocket}
    kill_leftovers
}
