# A controller of ours takes the place of Java's, under Java brokers that go on running. Sourced by run.sh, after controller.sh.

costs takeover 100 90 40 7

takeover_peers() { echo "n0-127.0.0.1:$((NAMESRV_PORT + 2))"; }

# java_controller_start DIR
java_controller_start() {
    printf 'controllerDLegerGroup=e2e\ncontrollerDLegerPeers=%s\ncontrollerDLegerSelfId=n0\ncontrollerStorePath=%s/java\nmappedFileSize=10485760\n' \
        "$(takeover_peers)" "$1" >"$1/java.conf"
    oracle_java "$1/java.log" 96m org.apache.rocketmq.controller.ControllerStartup -c "$1/java.conf"
    echo $ORACLE_PID >"$1/java.pid"
}

# own_controller DIR OPTIONS...: takes the place of this shell, so that the process id of a background one is the controller's.
own_controller() {
    local dir=$1
    shift
    exec "$CROCKET" controller --listen 127.0.0.1 --data "$dir/own" --set "controllerDLegerPeers=$(takeover_peers)" "$@"
}

write_down() { (own_controller "$1" --take-over "127.0.0.1:$((NAMESRV_PORT + 2))" -n "$NAMESRV"); }

# What the controller knows of the master, without who is alive.
known_masters() { own_sync_set | grep '^#Master'; }
own_sync_set() { "$CROCKET" admin getSyncStateSet -a "127.0.0.1:$((NAMESRV_PORT + 2))" -b "$E2E_BROKER" 2>/dev/null; }
# log_end PORT: of the broker there.
log_end() { "$CROCKET" admin brokerStatus -b "127.0.0.1:$1" 2>/dev/null | sed -n 's/^commitLogMaxOffset *: *//p'; }
# Java's master acknowledges a message before its replica has it, which can take 10 s.
has_copied() { [ -n "$(log_end "$1")" ] && [ "$(log_end "$1")" = "$(log_end "$2")" ]; }
taken_are() { "$CROCKET" tail -n "$NAMESRV" taken --from-beginning --end --raw 2>/dev/null | sort | tr '\n' ' ' | grep -qx "$1"; }
same_masters() { [ "$(known_masters)" = "$1" ]; }

# takeover_begin DIR: a broker of Java's under Java's controller.
takeover_begin() {
    "$CROCKET" namesrv --listen 127.0.0.1 --namesrv-port "$NAMESRV_PORT" --data "$1/namesrv" >"$1/namesrv.log" 2>&1 &
    remember_pid $!
    java_controller_start "$1"
    replicated_start a "$a" "$1"
    step "$name a broker becomes master under Java's controller" wait_until 120 own_sync_set_is "^#MasterAddr.*:$a\$"
}

# takeover_change DIR: ours takes the place of the controller.
takeover_change() {
    local masters
    step "$name messages are taken" wait_until 120 can_send taken before || return
    masters=$(known_masters)
    step "$name its state is written down" write_down "$1" || return
    end_of "$1/java"
    (own_controller "$1") >"$1/own.log" 2>&1 &
    remember_pid $!
    step "$name ours has the same master and epoch" wait_until 120 same_masters "$masters"
}

takeover_run() {
    local dir=$1 a=$((NAMESRV_PORT + 3)) b=$((NAMESRV_PORT + 7)) name='takeover:'
    takeover_begin "$dir" || return
    replicated_start b $b "$dir"
    step "$name another one gets in sync" wait_until 120 own_sync_set_is '^#SyncStateSetNums.2$' || return
    takeover_change "$dir" || return
    step "$name both brokers stay in sync" wait_until 120 own_sync_set_is '^#SyncStateSetNums.2$' || return
    step "$name messages are taken" wait_until 120 can_send taken between || return
    step "$name the other broker has them" wait_until 120 has_copied $a $b || return
    end_of "$dir/a"
    step "$name the other broker becomes master after a death" wait_until 120 own_sync_set_is "^#MasterAddr.*:$b\$" || return
    step "$name messages are taken again" wait_until 120 can_send taken after || return
    step "$name all of them are there" wait_until 120 taken_are 'after before between '

    # A group of both kinds, each following the other.
    "$CROCKET" broker -c "$dir/a.conf" --listen 127.0.0.1 >"$dir/a.log" 2>&1 &
    remember_pid $!
    step "$name a broker of ours opens the dead one's directory and follows" wait_until 120 own_sync_set_is '^#SyncStateSetNums.2$' || return
    step "$name it becomes master" "$CROCKET" admin switchMaster -n "$NAMESRV" -b "$E2E_BROKER" || return
    step "$name messages are taken" wait_until 120 can_send taken ours || return
    step "$name Java's broker follows it" wait_until 120 has_copied $a $b
    step "$name and is in sync" wait_until 120 own_sync_set_is '^#SyncStateSetNums.2$'
    step "$name all of them are there" wait_until 120 taken_are 'after before between ours '
    step "$name a change is confirmed" "$CROCKET" admin updateTopic -n "$NAMESRV" -b "127.0.0.1:$a" -t marked
    step "$name Java's broker has its marker" wait_until 120 has_copied $a $b
}

part_takeover() {
    [ "$1" = crocket ] || return 0 # Java's controllers take over from nobody
    mkdir -p "$E2E_WORK/takeover"
    with_rocketmq "$ROCKETMQ_NEWEST" build_java
    with_rocketmq "$ROCKETMQ_NEWEST" takeover_run "$E2E_WORK/takeover"
}

# One broker, which goes on under the other controller.
quick_takeover() {
    local dir=$E2E_WORK/takeover a=$((NAMESRV_PORT + 3)) name='takeover:'
    [ "$1" = crocket ] || return 0
    mkdir -p "$dir"
    build_java
    takeover_begin "$dir" && takeover_change "$dir" && step "$name messages are taken" wait_until 120 can_send taken between
}
