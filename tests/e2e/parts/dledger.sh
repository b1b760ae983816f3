# Configurations of RocketMQ's DLedger groups: three members elect a master, lose it and go on. Then the store of Java's own group is
# converted. Sourced by run.sh.

costs dledger 187 31

# member_port NUMBER: 0 to 2, each in a block of ten ports of its own: the broker there, and the choice of the master three above.
member_port() { echo $((BROKER_PORT + 10 + $1 * 100)); }

# member_conf NUMBER: the keys of the published examples, conf/dledger/broker-n0.conf and its fellows.
member_conf() {
    local i peers= store=$E2E_WORK/dledger/node0$1
    for i in 0 1 2; do peers="$peers${peers:+;}n$i-127.0.0.1:$(($(member_port $i) + 3))"; done
    cat <<END_CONF
brokerClusterName = $E2E_CLUSTER
brokerName=RaftNode00
listenPort=$(member_port "$1")
namesrvAddr=$NAMESRV
storePathRootDir=$store
storePathCommitLog=$store/commitlog
enableDLegerCommitLog=true
dLegerGroup=RaftNode00
dLegerPeers=$peers
## must be unique
dLegerSelfId=n$1
sendMessageThreadPoolNums=16
END_CONF
}

member_start() {
    local dir=$E2E_WORK/dledger
    member_conf "$1" >"$dir/n$1.conf"
    "$CROCKET" broker -c "$dir/n$1.conf" --set brokerIP1=127.0.0.1 --set mappedFileSizeCommitLog=67108864 >>"$dir/n$1.log" 2>&1 &
    remember_pid $!
    echo $! >"$dir/n$1.pid"
}

# member_end NUMBER SIGNAL
member_end() {
    local pid
    pid=$(cat "$E2E_WORK/dledger/n$1.pid")
    kill -"$2" "$pid" && wait_until 30 pid_is_gone "$pid"
    forget_pid "$pid"
}

# members_are COUNT: registered, one of them as master. Leaves the master's port in the file master.
members_are() {
    "$CROCKET" admin clusterList -n "$NAMESRV" 2>/dev/null | awk -v count="$1" '
        $2 == "RaftNode00" { n++; if ($3 == 0) { masters++; sub(/.*:/, "", $4); print $4 } }
        END { exit n != count || masters != 1 }' >"$E2E_WORK/dledger/master"
}

master_is_other_than() { members_are 2 && [ "$(cat "$E2E_WORK/dledger/master")" != "$1" ]; }

dledger_group() {
    local name='dledger:' acked=$E2E_WORK/dledger/acked i master
    "$CROCKET" namesrv --listen 127.0.0.1 --namesrv-port "$NAMESRV_PORT" --data "$E2E_WORK/dledger/namesrv" \
        >"$E2E_WORK/dledger/namesrv.log" 2>&1 &
    remember_pid $!
    for i in 0 1 2; do member_start $i; done
    step "$name three members elect a master" wait_until 30 members_are 3 || { show_tail "$E2E_WORK/dledger/n0.log"; return 1; }
    master=$(cat "$E2E_WORK/dledger/master")
    step "$name most members are in sync" wait_until 30 can_send ready one || return
    step "$name topic" "$CROCKET" admin updateTopic -n "$NAMESRV" -c "$E2E_CLUSTER" -t raft -r 4 -w 4 || return
    step "$name the group takes 1000" java_do Produce topic=raft count=1000 acked="$acked" batch=8 || return
    for i in 0 1 2; do [ "$(member_port $i)" != "$master" ] || break; done
    step "$name the master dies" member_end $i KILL
    step "$name another member is master" wait_until 30 master_is_other_than "$master" || return
    step "$name the other two are in sync" wait_until 30 can_send ready two || return
    step "$name the group takes 1000 more" java_do Produce topic=raft first=1000 count=1000 acked="$acked" batch=8 || return
    member_start $i
    step "$name the member comes back" wait_until 30 members_are 3 || return
    step "$name everything acknowledged is there" java_do ReadAll topic=raft acked="$acked" exact=true || return
}

kept_state() { java_do Admin state=kept:kept_group 2>&1; }
kept_state_is() { kept_state | diff "$1" -; }

# The store of a broker of Java's, which is a DLedger group with one member.
dledger_store() {
    local dir=$E2E_WORK/dledger-java name='dledger store:' acked=$E2E_WORK/dledger-java.acked out=$E2E_WORK/dledger-java.out
    step "$name Java's group opens a new directory" oracle_start "$dir" enableDLegerCommitLog=true dLegerGroup=$E2E_BROKER \
        "dLegerPeers=n0-127.0.0.1:$((BROKER_PORT + 2))" dLegerSelfId=n0 mappedFileSizeCommitLog=1048576 || return
    step "$name topics" java_do Admin topic=kept:4,timed:1 group=kept_group:3 || return
    step "$name it takes 5000" java_do Produce topic=kept count=5000 acked="$acked" batch=8 || return
    step "$name and timed ones" java_do Produce topic=timed count=20 later=20000 acked="$acked.timed" || return
    step "$name a group consumes" java_do ConsumeAll topic=kept group=kept_group expected=5000 || return
    kept_state >"$out.state"
    step "$name Java stops" oracle_stop "$dir" || return
    "$CROCKET" broker --data "$dir" --check-config >"$out" 2>&1
    step "$name a start on it says what to do" grep "crocket store convert $dir NEWDIR" "$out"
    step "$name it is converted" "$CROCKET" store convert "$dir" "$dir.new" || return
    step "$name it opens" crocket_start "$dir.new" mappedFileSizeCommitLog=1048576 || return
    step "$name topics, groups and offsets are there" kept_state_is "$out.state"
    step "$name all messages are there, and found by key" java_do ReadAll topic=kept acked="$acked" exact=true || return
    step "$name the timed ones come" java_do ConsumeAll topic=timed group=timed_group expected=20 || return
    step "$name it stops" crocket_stop "$dir.new" || return
    step "$name the store is sound" "$CROCKET" store check "$dir.new"
}

part_dledger() {
    mkdir -p "$E2E_WORK/dledger"
    build_java
    if [ "$1" = oracle ]; then
        skip dledger "the group is the same program's, and its store stays as it is"
        return
    fi
    dledger_group
    kill_leftovers
    dledger_store
}
