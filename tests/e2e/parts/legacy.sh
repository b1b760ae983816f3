# With users, Java's brokers and controllers work with ours if legacyServers lists them. Sourced by run.sh; uses the functions of
# access.sh, controller.sh and replicas.sh. No setting has a blank.
# shellcheck disable=SC2046

costs legacy 160 80

LEGACY_LISTED=legacyServers=127.0.0.1

# Without the servers' user, Java's broker signs nothing.
unsigned_settings() { access_settings | grep -v ^innerClient; }

as_admin() { ROCKETMQ_ACCESS_KEY=admin ROCKETMQ_SECRET_KEY=admin-secret "$@"; }
as_shop() { ROCKETMQ_ACCESS_KEY=shop ROCKETMQ_SECRET_KEY=shop-secret "$@"; }

# legacy_namesrv DIR
legacy_namesrv() {
    mkdir -p "$1"
    { access_settings && echo $LEGACY_LISTED; } >"$1/namesrv.conf"
    replica_namesrv -c "$1/namesrv.conf"
}

# legacy_shop PORT: a topic, and a user who may use it.
legacy_shop() {
    as_admin "$CROCKET" admin updateTopic -n "$NAMESRV" -b "127.0.0.1:$1" -t orders -r 1 -w 1 &&
        as_admin "$CROCKET" admin createUser -b "127.0.0.1:$1" -u shop -p shop-secret &&
        as_admin "$CROCKET" admin createAcl -b "127.0.0.1:$1" -s User:shop -r 'Topic:orders,Group:*' -a Pub,Sub,Get -d Allow
}

legacy_knows_shop() { as_admin "$CROCKET" admin listAcl -b "127.0.0.1:$1" 2>/dev/null | grep -q 'User:shop.*Topic:orders'; }
legacy_has() { "$CROCKET" tail -n "$NAMESRV" orders --from-beginning --end --raw 2>/dev/null | grep -qx "$1"; }

# legacy_pair MASTER SLAVE: fixed roles. The slave gets log and topics, and serves them when the master is dead.
legacy_pair() {
    local name="legacy: master $1, slave $2:" dir=$E2E_WORK/pair-$1-$2 port=$BROKER_PORT other=$((BROKER_PORT + 100))
    local master='brokerRole=SYNC_MASTER inSyncReplicas=2 brokerId=0' slave='brokerRole=SLAVE brokerId=1 slaveReadEnable=true' users=access_settings
    [ "$2" = crocket ] || users=unsigned_settings
    step "$name name server" legacy_namesrv "$dir" || return
    # shellcheck disable=SC2086
    {
        step "$name the master starts" replica_start "$1" "$dir/m" "$port" $master $(access_settings) || return
        step "$name the slave starts" replica_start "$2" "$dir/s" "$other" $slave $($users) || return
        if [ "$1" = crocket ]; then
            step "$name unlisted, it may not copy the log" wait_until 60 grep -q 'may not copy the log' "$dir/m.run/log" || return
            replica_end "$dir/m" TERM
            step "$name the master lists it" replica_start "$1" "$dir/m" "$port" $master $(access_settings) $LEGACY_LISTED || return
        else
            step "$name unlisted, the master gets no signature" wait_until 60 grep -q 'add it to legacyServers' "$dir/s.run/log" || return
            replica_end "$dir/s" TERM
            step "$name the slave lists it" replica_start "$2" "$dir/s" "$other" $slave $(access_settings) $LEGACY_LISTED || return
        fi
    }
    step "$name they find each other" as_admin wait_until 120 in_sync "$port" || return
    step "$name a topic and a user" legacy_shop "$port" || return
    step "$name both have the user's message" as_shop wait_until 60 can_send orders copied || return
    step "$name the slave knows the topic" wait_until 60 grep -rqs '"orders"' "$dir/s/config" || return
    [ "$2" = oracle ] || step "$name the slave knows the user" wait_until 60 legacy_knows_shop "$other" || return
    step "$name the master dies" replica_end "$dir/m" KILL || return
    step "$name the message is read from the slave" as_admin wait_until 120 legacy_has copied
}

# legacy_failover NAME DIR: the brokers a and b are starting under the one controller.
legacy_failover() {
    local name=$1 dir=$2 b=$((NAMESRV_PORT + 7))
    step "$name both are in sync" wait_until 120 own_sync_set_is '^#SyncStateSetNums.2$' || return
    step "$name the master has a message" as_admin wait_until 120 can_send orders before || return
    step "$name the replica has it" as_admin wait_until 120 has_copied $((NAMESRV_PORT + 3)) $b || return
    end_of "$dir/a"
    step "$name the replica becomes master" wait_until 120 own_sync_set_is "^#MasterAddr.*:$b\$" || return
    step "$name it takes messages" as_admin wait_until 120 can_send orders after || return
    step "$name no message is lost" as_admin wait_until 60 legacy_has before
}

# Java's brokers, which sign nothing, under a controller of ours.
legacy_brokers() {
    local name="legacy: Java's brokers:" dir=$E2E_WORK/brokers a=$((NAMESRV_PORT + 3)) CONTROLLER_PORTS=2
    step "$name name server" legacy_namesrv "$dir" || return
    controller_start crocket 0 "$dir" $(access_settings)
    replicated_start a $a "$dir" $(unsigned_settings)
    step "$name unlisted, the controller refuses them" wait_until 120 grep -q 'refused: ' "$dir/n0.log" || return
    end_of "$dir/n0"
    controller_start crocket 0 "$dir" $(access_settings) $LEGACY_LISTED
    step "$name listed, one becomes master" wait_until 120 own_sync_set_is "^#MasterAddr.*:$a\$" || return
    replicated_start b $((NAMESRV_PORT + 7)) "$dir" $(unsigned_settings)
    legacy_failover "$name" "$dir"
}

# legacy_group CONTROLLER FIRST SECOND: a group with a broker of ours, in which the first one is master.
legacy_group() {
    local name="legacy: controller $1, brokers $2 and $3:" dir=$E2E_WORK/group-$1-$2-$3 a=$((NAMESRV_PORT + 3)) CONTROLLER_PORTS=2
    local listed=$LEGACY_LISTED
    [ "$2 $3" != 'crocket crocket' ] || listed=legacyServers=none # Java's controller checks no signatures
    step "$name name server" legacy_namesrv "$dir" || return
    controller_start "$1" 0 "$dir" $(access_settings) $listed
    legacy_member "$2" a $a "$dir" $(access_settings) $listed
    step "$name one becomes master" wait_until 120 own_sync_set_is "^#MasterAddr.*:$a\$" || return
    legacy_member "$3" b $((NAMESRV_PORT + 7)) "$dir" $(access_settings) $listed
    legacy_failover "$name" "$dir"
}

# legacy_member KIND NAME PORT DIR [key=value ...]
legacy_member() {
    local start=own_start
    [ "$1" = crocket ] || start=replicated_start
    shift
    $start "$@"
}

legacy_is_refused() {
    "$CROCKET" admin sendMessage -n "$NAMESRV" -t controllertopic -p alone 2>&1 | grep -q 'in-sync replicas is not enough: 1 of 2'
}

# Under Java's controller, too, three brokers of ours need a majority without being told so.
legacy_majority() {
    local name="legacy: Java's controller, three brokers:" dir=$E2E_WORK/majority a=$((NAMESRV_PORT + 3)) CONTROLLER_PORTS=2
    local often=syncBrokerMetadataPeriod=500
    mkdir -p "$dir"
    "$CROCKET" namesrv --listen 127.0.0.1 --namesrv-port "$NAMESRV_PORT" --data "$dir/namesrv" >"$dir/namesrv.log" 2>&1 &
    remember_pid $!
    controller_start oracle 0 "$dir"
    own_start a $a "$dir" $often
    step "$name one becomes master" wait_until 120 own_sync_set_is "^#MasterAddr.*:$a\$" || return
    own_start b $((NAMESRV_PORT + 7)) "$dir" $often
    OWN_HOST=127.0.0.2 own_start c $a "$dir" $often
    step "$name all get in sync" wait_until 120 own_sync_set_is '^#SyncStateSetNums.3$' || return
    step "$name they take messages" wait_until 60 can_send controllertopic before || return
    end_of "$dir/b"
    step "$name two take messages" wait_until 60 can_send controllertopic after || return
    end_of "$dir/c"
    step "$name one alone refuses them" wait_until 60 legacy_is_refused
}

part_legacy() {
    local run
    [ "$1" = crocket ] || return 0
    with_rocketmq "$ROCKETMQ_NEWEST" build_java
    for run in 'legacy_pair crocket oracle' 'legacy_pair oracle crocket' legacy_brokers 'legacy_group oracle crocket crocket' \
        'legacy_group crocket oracle crocket' 'legacy_group crocket crocket oracle' legacy_majority; do
        # shellcheck disable=SC2086
        with_rocketmq "$ROCKETMQ_NEWEST" $run
        kill_leftovers
    done
}
