# Two members of a group are replaced under 400 messages a second: with handover=calm and retireConsumer none is handled twice. Sourced by run.sh.
#
# A message takes 50 ms, and one in 200 takes 1 s. With libcrocket that is 3 s, as its new owner of a queue waits for the former one by itself.
# deployment/replace.py does the replacing and the counting.

costs deployment 540 300

# deployment_broker NAME NUMBER
deployment_broker() {
    local dir=$E2E_WORK/broker-$1 port=$((BROKER_PORT + $2 * 10))
    "$CROCKET" broker --data "$dir" --listen 127.0.0.1 --advertise 127.0.0.1 -n "$NAMESRV" --broker-port "$port" --grpc-port $((port + 23)) \
        --console-port -1 --remoting-port -1 --set "haListenPort=$((port + 1))" --set "brokerName=broker-$1" --set mappedFileSizeCommitLog=67108864 >"$dir.log" 2>&1 &
    remember_pid $!
    wait_until 60 deployment_has "broker-$1"
}
deployment_has() { "$CROCKET" admin clusterList -n "$NAMESRV" 2>/dev/null | grep -q "$1"; }

# deployment_member CLIENT: prints the command of a member.
deployment_member() {
    local older=$E2E_BUILD/filter-client-4.9.8 at=$NAMESRV lib=$E2E_JAVA/lib
    local in_c="$E2E_WORK/clib-consume namesrvAddr=$at topic={group} group={group} name={name} instanceName={name} pause=50 slow=3000"
    case $1 in
    libcrocket) say "$in_c" && return ;;
    libcrocket-pop) say "$in_c popConsumer=true popInvisibleTime=10000" && return ;;
    python-sdk) say "env HOME=$E2E_BUILD/home $E2E_BUILD/sdk-python/bin/python $E2E_DIR/sdk/python/member.py 127.0.0.1:$((BROKER_PORT + 23)) {group} {name}" && return ;;
    go) say "$E2E_WORK/go-member $at {group} {name} 50 1000" && return ;;
    java4) lib=$older/lib ;;
    java5-proxy) at=127.0.0.1:$((GRPC_PORT + 1)) ;;
    esac
    say "java $E2E_JVM -Duser.home=$E2E_BUILD/home -Drocketmq.client.logUseSlf4j=true -Drmq.logback.configurationFile=$E2E_DIR/logback-quiet.xml" \
        "-XX:SharedArchiveFile=$lib.jsa -cp $lib/*:$older/classes crocket.e2e.BusyMember $at {group} {name} 50 1000"
}

# deployment_run BROKERS CLIENT FORM...: see replace.py. Python's SDK cannot acknowledge 400 messages a second on a busy machine.
deployment_run() {
    local brokers=$1 client=$2 rate=400
    case "$*" in *${CROCKET_E2E_DEPLOYMENT:-}*) shift 2 ;; *) return 0 ;; esac
    [ "$client" != python-sdk ] || rate=50
    step "deployment: $brokers brokers, $client" python3 -B "$E2E_DIR/deployment/replace.py" --crocket "$CROCKET" --work "$E2E_WORK" \
        --namesrv "$NAMESRV" --name "$client-$brokers" --queues $((brokers == 1 ? 8 : 4)) --rate $rate --member "$(deployment_member "$client")" \
        --producer "$E2E_WORK/clib-produce namesrvAddr=$NAMESRV" "$@"
}

deployment_all() {
    local client
    for client in java5 java4 go libcrocket; do deployment_run "$1" $client plain calm; done
    deployment_run "$1" java5 paced
}

deployment_build_go() { (cd "$E2E_DIR/go" && go build -o "$E2E_WORK/go-member" ./member); }

part_deployment() {
    [ "$1" = crocket ] || return 0
    build_java
    build_filter_client 4.9.8
    step 'deployment: the programs in C are built' clib_build produce consume || return
    step 'deployment: the one in Go is built' deployment_build_go || return
    step 'deployment: the SDK for Python is installed' sdk_install_python || return
    own_namesrv "$E2E_WORK"
    step 'deployment: one broker runs' deployment_broker a 0 || return
    deployment_all 1
    deployment_run 1 libcrocket-pop pops
    step 'deployment: a second one' deployment_broker b 1 || return
    step 'deployment: a third one' deployment_broker c 2 || return
    deployment_all 3
    deployment_run 3 python-sdk pops
    mkdir "$E2E_WORK/proxy.run"
    step 'deployment: the proxy runs' proxy_start "$E2E_WORK/proxy" || return
    deployment_run 3 java5-proxy plain calm
}
