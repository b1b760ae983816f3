# The console of three machines with an application at work: its pages show what the brokers know. Sourced by run.sh.

costs console_cluster 130 90

console_cluster_admin() { "$CROCKET" admin "$@" -c DefaultCluster -n "$NAMESRV"; }

console_cluster_setup() {
    local topic
    for topic in orders prices mistake reused; do console_cluster_admin updateTopic -t $topic -r 2 -w 2 || return; done
    console_cluster_admin updateTopic -t orders -a +reserve.time=720 &&
        console_cluster_admin updateSubGroup -g billing &&
        console_cluster_admin updateSubGroup -g billing --attributes +consume.rate=500 &&
        console_cluster_admin updateSubGroup -g billing_blue --attributes +lane.of=billing,+lane.property=env,+lane.value=blue &&
        console_cluster_admin updateSubGroup -g late &&
        seq 12 | "$CROCKET" send mistake -q -n "$NAMESRV" && seq 5 | "$CROCKET" send reused -q -n "$NAMESRV" &&
        seq 7 | "$CROCKET" send prices -q -n "$NAMESRV" &&
        "$CROCKET" admin resetOffsetByTime -n "$NAMESRV" -g late -t prices -s 0 &&
        "$CROCKET" admin skipAccumulatedMessage -n "$NAMESRV" -g late -t prices &&
        console_cluster_admin deleteTopic -t mistake && console_cluster_admin deleteTopic -t reused &&
        console_cluster_admin updateTopic -t reused -r 2 -w 2
}

console_team_setup() (
    local topic
    export ROCKETMQ_ACCESS_KEY=admin ROCKETMQ_SECRET_KEY=a-long-secret NAMESRV_ADDR=127.0.0.1:$NAMESRV_PORT
    cat >"$E2E_WORK/teams.yml" <<'END'
topics: {shop-orders: {}, bank-loans: {}, "%DLQ%shop-billing": {}}
groups: {shop-billing: {start: {shop-orders: start}}, bank-audit: {start: {shop-orders: start}}}
users: {shop: {secret-env: SHOP_SECRET, topic: ["shop-*", "%DLQ%shop-*"], group: ["shop-*"]}}
END
    SHOP_SECRET=its-long-secret "$CROCKET" apply -f "$E2E_WORK/teams.yml" || exit
    for topic in shop-orders bank-loans %DLQ%shop-billing; do "$CROCKET" send $topic -q -m '{"order":17}' || exit; done
)

console_of_team() {
    local dir=$E2E_WORK/team
    CROCKET_ADMIN=admin:a-long-secret console_server "$dir"
    step 'console: two teams' console_team_setup &&
        console_browses "its pages show a team's user its own, and no error" bad_day team ${CROCKET_E2E_PICTURES:+"$CROCKET_E2E_PICTURES"} &&
        console_browses 'an administrator creates a user, who gets only its own forms' users a-long-secret ${CROCKET_E2E_PICTURES:+"$CROCKET_E2E_PICTURES"}
    step 'console: the server ends well' server_stop crocket "$dir"
}

part_console_cluster() {
    local i shop folder=$E2E_WORK/python
    [ "$1" = crocket ] || { skip console_cluster 'nothing of the oracle'; return; }
    NAMESRV=$(cluster_peers | tr , ";")
    CONSOLE_PORT=$((NAMESRV_PORT + 1)) # the controller has the next one
    for i in 0 1 2; do machine_start $i --console-port $((CONSOLE_PORT + i * 30)); done
    step 'console: three machines are a cluster' wait_until 120 cluster_has 3 9 || return
    step 'console: topics, groups, a skip and deletions' console_cluster_setup || return
    step 'console: the package for Python' clib_python_package "$folder" || return
    # shellcheck disable=SC2086
    PYTHONPATH=$folder NAMESRV_ADDR=$NAMESRV env $CLIB_ENV python3 "$E2E_DIR/browser/shop.py" >"$E2E_WORK/shop.out" 2>&1 &
    shop=$!
    remember_pid $shop
    console_says 'lanes are groups for scripts' '/api/groups' '"name":"billing_blue"' '"laneOf":"billing"' '"total":'
    CONSOLE_SENDS='{}' console_says 'restores nothing without a name' /api/trash/restore 'needs \"topic\" or \"id\"'
    CONSOLE_SENDS='{"topic":"reused"}' console_says 'restores no topic over a new one' /api/trash/restore 'nothing was restored'
    CONSOLE_SENDS='{"topic":"mistake","preview":true}' console_says 'tells where a topic would come back' /api/trash/restore '"name":"broker-c"'
    console_says 'and leaves it deleted' '/api/topic?name=mistake' 'does not exist'
    console_browses 'its pages show machines, retention, lanes, discards and the trash' cluster \
        "$("$CROCKET" version | awk 'NR == 1 { print $2 }')" ${CROCKET_E2E_PICTURES:+"$CROCKET_E2E_PICTURES"}
    kill $shop
    forget_pid $shop
    machine_end 2 KILL
    console_browses 'its pages work while a machine is dead, and say so once' bad_day down ${CROCKET_E2E_PICTURES:+"$CROCKET_E2E_PICTURES"}
    for i in 0 1; do machine_end $i TERM; done
    console_of_team
}
