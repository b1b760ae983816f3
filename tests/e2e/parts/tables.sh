# A group of three brokers with very many topics, positions of consumers and users changes its master. Sourced by run.sh.

costs tables 60 35 10 6

# tables_broker NUMBER: 0 to 2.
tables_broker() {
    local dir=$E2E_WORK/brokers/$1 port=$((BROKER_PORT + $1 * 10))
    "$CROCKET" broker --data "$dir" --listen 127.0.0.1 --advertise 127.0.0.1 -n "127.0.0.1:$NAMESRV_PORT" --broker-port "$port" --grpc-port -1 \
        --remoting-port -1 --set "haListenPort=$((port + 1))" --set brokerName=tables --set brokerId=-1 --set brokerRole=SLAVE \
        --set enableControllerMode=true --set "controllerAddr=127.0.0.1:$((NAMESRV_PORT + 1))" --set masterReturnsAfter=600000 \
        --set mappedFileSizeCommitLog=67108864 >"$dir.log" 2>&1 &
    remember_pid $!
    echo $! >"$dir.pid"
}

tables_sync() { "$CROCKET" admin getSyncStateSet -a "127.0.0.1:$((NAMESRV_PORT + 1))" -b tables 2>/dev/null | grep -q "^#SyncStateSetNums.$1\$"; }
tables_client() { harness_python "$E2E_DIR/tables/client.py" "$@"; }

# tables_run TOPICS GROUPS USERS: each group has a position in each topic.
tables_run() {
    local dir=$E2E_WORK/brokers ports="$BROKER_PORT $((BROKER_PORT + 10)) $((BROKER_PORT + 20))"
    rm -rf "$dir"
    mkdir -p "$dir"
    tables_client write "$dir/0" "$1" "$2"
    "$CROCKET" namesrv --listen 127.0.0.1 --namesrv-port "$NAMESRV_PORT" --data "$dir/namesrv" >"$dir/namesrv.log" 2>&1 &
    remember_pid $!
    "$CROCKET" controller --listen 127.0.0.1 --data "$dir/controller" --set "controllerDLegerPeers=n0-127.0.0.1:$((NAMESRV_PORT + 1))" \
        >"$dir/controller.log" 2>&1 &
    remember_pid $!
    tables_broker 0
    step "tables: a broker with $1 topics and $(($1 * $2)) positions is master" \
        wait_until 120 grep -q 'this broker is master of tables now' "$dir/0.log" || return
    step "tables: it gets $3 users" tables_client users "$NAMESRV_PORT" "$3"
    # One after the other: a master that knows two replicas confirms no change until one of them is in sync.
    for i in 1 2; do
        tables_broker $i
        step "tables: changes do not wait for replica $i's first copy of all that" tables_client change "$CROCKET" "$NAMESRV_PORT" $((i + 1)) || return
    done
    # shellcheck disable=SC2086
    step 'tables: all brokers have all positions' tables_client count $(($1 * $2)) $ports
    step 'tables: a planned change of master loses no position' tables_client switch "$CROCKET" "$NAMESRV_PORT"
    step 'tables: all brokers are in sync again' wait_until 120 tables_sync 3 || return
    step 'tables: after the death of the master positions are a second old' tables_client death "$NAMESRV_PORT" \
        "$BROKER_PORT=$(cat "$dir/0.pid")" "$((BROKER_PORT + 10))=$(cat "$dir/1.pid")" "$((BROKER_PORT + 20))=$(cat "$dir/2.pid")"
    kill_leftovers
}

part_tables() {
    [ "$1" = crocket ] || { skip tables 'Java copies whole tables every 10 s'; return; }
    tables_run 100000 10 10000
}

quick_tables() {
    [ "$1" = crocket ] || return 0
    tables_run 3000 5 50
}
