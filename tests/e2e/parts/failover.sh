# Every feature with the death of its master in the middle (FeaturesOverRestart): another machine goes on, and the dead one comes back as its
# replica. CROCKET_E2E_FAILOVER=switch: it hands over in good order instead. Sourced by run.sh, after cluster.sh and restart.sh.

costs failover 394 62 85 12

cluster_moved() { cluster_master broker-a | grep -v '^127\.0\.0\.1:' | grep -q .; }

# failover_by HOW: dies, or hands over in good order.
failover_by() {
    if [ "$1" = switch ]; then
        step 'failover: another machine becomes the master' "$CROCKET" admin switchMaster -n "$NAMESRV" -b broker-a
        return
    fi
    sleep 2 # replicas ask for positions every second
    machine_end 0 KILL
    step 'failover: another machine is the master' wait_until 120 cluster_moved || return
    machine_start 0
    step 'failover: the dead one comes back' wait_until 120 cluster_has 3 9
}

# failover_run HOW
failover_run() {
    export CROCKET_E2E_BROKER=broker-a CROCKET_E2E_CLUSTER=DefaultCluster
    MACHINE_SETTINGS="$RESTART_SETTINGS masterReturnsAfter=600000"
    rm -rf "$E2E_WORK/cluster"
    for i in 0 1 2; do machine_start $i; done
    step 'failover: three machines are a cluster' wait_until 120 cluster_has 3 9 || return
    NAMESRV=127.0.0.2:$((NAMESRV_PORT + 30)) # of one that lives
    features_run "failover: every feature, $1" "$E2E_WORK/failover-$1.log" failover failover_by "$1"
    for i in 0 1 2; do step "failover: machine $i stops" machine_end $i TERM; done
}

part_failover() {
    [ "$1" = crocket ] || { skip failover 'Java has no such cluster in one program'; return; }
    build_java
    for how in ${CROCKET_E2E_FAILOVER:-kill}; do
        failover_run "$how"
        kill_leftovers
    done
}

# What another machine can only go on with if it has more than the messages.
quick_failover() {
    build_java
    export CROCKET_E2E_FEATURES='transactions;times of delivery and recall;ordered consumption;pops under way'
    failover_run kill
}
