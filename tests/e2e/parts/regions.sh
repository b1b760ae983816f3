# Topics move to a second region and back while unmodified clients use them: as planned, and by force while the first region hangs.
# Sourced by run.sh. Uses the clients of scale.sh, which ask for routes as rarely as they do by default.

costs regions 260 50

# in_region NAME COMMAND...: with the broker and the ports of east or west.
in_region() {
    local name=$1 above=0
    shift
    [ "$name" = east ] || above=100
    E2E_BROKER=$name NAMESRV=127.0.0.1:$((EAST_PORT + above)) NAMESRV_PORT=$((EAST_PORT + above)) BROKER_PORT=$((EAST_PORT + above + 5)) "$@"
}

region_start() { crocket_start "$E2E_WORK/$E2E_BROKER" grpcServerPort=$((BROKER_PORT + 3)); }

regions_topics() {
    "$CROCKET" admin updateTopic -n "$NAMESRV" -c "$E2E_CLUSTER" -t "free_$1" -r 4 -w 4 >/dev/null &&
        "$CROCKET" admin updateTopic -n "$NAMESRV" -c "$E2E_CLUSTER" -t "kept_$1" -r 4 -w 4 -a +message.type=FIFO >/dev/null
}

region_switch() { "$CROCKET" mirror switch --to "$NAMESRV" --topics "*_$CROCKET_E2E_SWITCH" "$@" | paste -sd ' ' - | grep 'is the primary region of 2 topics'; }

regions_java() { JAVA_RUN=exec java_run SteadyClients "free=free_$CROCKET_E2E_SWITCH" "ordered=kept_$CROCKET_E2E_SWITCH" stop="$E2E_WORK/stop"; }

regions_go() {
    CROCKET_E2E_NAMESRV=$GO_NAMESRV CROCKET_E2E_STEADY_FREE=free_$CROCKET_E2E_SWITCH CROCKET_E2E_STEADY_ORDERED=kept_$CROCKET_E2E_SWITCH \
        CROCKET_E2E_STEADY_STOP=$E2E_WORK/stop HOME=$E2E_BUILD/home exec "$E2E_WORK/go-client.test" -test.v -test.timeout 900s -test.run TestSteadyClients
}

regions_sdk() { sdk_program Steady "free_$CROCKET_E2E_SWITCH" "kept_$CROCKET_E2E_SWITCH" "$E2E_WORK/stop"; }

# region_is_used SINCE: each client has sent to both topics here since that time, and each group has consumed here. Takes a second, so
# wait_until waits twenty times as long as it is told.
region_is_used() {
    local topic
    sleep 1
    for topic in free kept; do
        [ "$("$CROCKET" tail -n "$NAMESRV" "${topic}_$CROCKET_E2E_SWITCH" --from-beginning --end --format '%T %s\n' |
            awk -v since="$1"000 '$1 > since { sub("[0-9/]*$", "", $2); print $2 }' | sort -u | wc -l)" = 3 ] || return
    done
    [ "$("$CROCKET" top -n "$NAMESRV" --once | awk '/steady/ && $2 > 0 { n++ } END { print n + 0 }')" -ge 6 ]
}

regions_begin() {
    local client
    step "regions, $CROCKET_E2E_SWITCH: topics" in_region east regions_topics "$CROCKET_E2E_SWITCH" || return
    step "regions, $CROCKET_E2E_SWITCH: west knows them" in_region west wait_until 60 regions_topics_known || return
    rm -f "$E2E_WORK/stop"
    for client in java go sdk; do step "regions, $CROCKET_E2E_SWITCH: $client: clients" scale_clients $client regions_$client || return; done
    step "regions, $CROCKET_E2E_SWITCH: clients use east" in_region east wait_until 5 region_is_used 0 || return
    step "regions, $CROCKET_E2E_SWITCH: west knows their groups" in_region west wait_until 60 regions_groups_known
}

regions_topics_known() {
    "$CROCKET" admin topicRoute -n "$NAMESRV" -t "free_$CROCKET_E2E_SWITCH" >/dev/null 2>&1 &&
        "$CROCKET" admin topicRoute -n "$NAMESRV" -t "kept_$CROCKET_E2E_SWITCH" >/dev/null 2>&1
}

regions_groups() { "$CROCKET" groups -n "$NAMESRV"; }

# A standby lists groups without their topics.
regions_groups_known() {
    (in_region east regions_groups) | awk "/_$CROCKET_E2E_SWITCH/"' { print $1 }' >"$E2E_WORK/groups"
    [ "$(regions_groups | grep -cwFf "$E2E_WORK/groups")" = 6 ]
}

# regions_move NAME [OPTION...]
regions_move() {
    local to=$1
    shift
    step "regions, $CROCKET_E2E_SWITCH: to $to" in_region "$to" region_switch "$@" || return
    step "regions, $CROCKET_E2E_SWITCH: clients follow to $to" in_region "$to" wait_until 8 region_is_used "$(($(seconds) + 1))"
}

regions_end() {
    local client
    touch "$E2E_WORK/stop"
    for client in java go sdk; do step "regions, $CROCKET_E2E_SWITCH: $client: $1" regions_report $client; done
}

regions_report() {
    scale_end "$1" >"$E2E_WORK/report" || { cat "$E2E_WORK/report"; return 1; }
    grep -a ' consumed' "$E2E_WORK/report" | paste -sd ';' -
}

part_regions() {
    local east=127.0.0.1:$NAMESRV_PORT west=127.0.0.1:$((NAMESRV_PORT + 100))
    [ "$1" = crocket ] || { skip regions "Java's brokers cannot do this"; return; }
    EAST_PORT=$NAMESRV_PORT
    build_java
    sdk_build_java
    step "regions: the Go client's program builds" build_go "$E2E_WORK/go.log" || return
    step 'regions: east' in_region east region_start || return
    step 'regions: west' in_region west region_start || return
    "$CROCKET" mirror --from "$east" --to "$west" --topics 'free*,kept*' --brokers east=west --standby >"$E2E_WORK/mirror.log" 2>&1 &
    remember_pid $!

    # These clients know only the first region.
    export CROCKET_E2E_SWITCH=planned
    GO_NAMESRV=$east SDK_ENDPOINTS=127.0.0.1:$((EAST_PORT + 8))
    regions_begin && regions_move west && regions_move east && regions_end 'each message came once, in order' || return

    # The SDK and Go's client ask the standby for routes, as the manual says. The SDK would stay with a silent endpoint for five minutes.
    # Go's would wait 6 s for the silent name server before each commit and pull of a lost queue, one after the other, and rebalance only then.
    CROCKET_E2E_SWITCH=forced NAMESRV="$east;$west" GO_NAMESRV=$west SDK_ENDPOINTS=127.0.0.1:$((EAST_PORT + 108))
    regions_begin || return
    kill -STOP "$(cat "$E2E_WORK/east.run/crocket.pid")"
    regions_move west --force --yes
    kill -CONT "$(cat "$E2E_WORK/east.run/crocket.pid")"
    regions_end 'each message came, once east was back'
}
