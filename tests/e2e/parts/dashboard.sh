# The Admin service, asked by a client that is made from RocketMQ's interface, as dashboards do. No release of RocketMQ has the service yet, so
# nothing runs with the oracle. Sourced by run.sh.

costs dashboard 4 1

# dashboard_admin COMMAND ARGS...: our tool, as the user admin.
dashboard_admin() { ROCKETMQ_ACCESS_KEY=admin ROCKETMQ_SECRET_KEY=admin-secret "$CROCKET" admin "$@"; }

dashboard_prepare() {
    dashboard_admin updateTopic -b "127.0.0.1:$BROKER_PORT" -t seen -r 2 -w 2 && dashboard_admin updateSubGroup -b "127.0.0.1:$BROKER_PORT" -g watchers &&
        dashboard_admin createUser -b "127.0.0.1:$BROKER_PORT" -u reader -p reader-secret &&
        dashboard_admin createAcl -b "127.0.0.1:$BROKER_PORT" -s User:reader -r Cluster:proxy.admin.client,Cluster:proxy.admin.ops -a Get,List -d Allow
}

part_dashboard() {
    local kind=$1 dir=$E2E_WORK/dashboard home=$E2E_BUILD/dashboard log=$E2E_WORK/dashboard.log line
    [ "$kind" = crocket ] || return 0
    python_install "$home" "$E2E_DIR/dashboard/requirements.txt"
    # shellcheck disable=SC2046 # no setting has a blank
    step 'dashboard: the server starts' server_start "$kind" "$dir" grpcServerPort="$GRPC_PORT" grpcAdminServerEnable=true grpcAdminServerPort=$((GRPC_PORT + 1)) \
        $(access_settings) || return
    step 'dashboard: topic, group and users are made' dashboard_prepare || return
    "$home/bin/python" "$E2E_DIR/dashboard/suite.py" "127.0.0.1:$GRPC_PORT" "127.0.0.1:$((GRPC_PORT + 1))" >"$log" 2>&1
    while IFS= read -r line; do
        case $line in
        'ok '*) pass "dashboard: ${line#ok }" ;;
        'not ok '*) fail "dashboard: ${line#not ok }" ;;
        esac
    done <"$log"
    grep -q '^\(not \)\?ok permissions' "$log" || fail 'dashboard: all scenarios ran' "$log"
    step 'dashboard: the server ends well' server_stop "$kind" "$dir"
}

quick_dashboard() { part_dashboard "$1"; }
