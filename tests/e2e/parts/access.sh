# Users, policies and signed requests: what clients with access keys may do, and the commands that say so.

costs access 100 90 25 2

ACCESS_PROVIDERS=org.apache.rocketmq.auth
access_settings() {
    printf '%s\n' authenticationEnabled=true authorizationEnabled=true \
        "authenticationProvider=$ACCESS_PROVIDERS.authentication.provider.DefaultAuthenticationProvider" \
        "authenticationMetadataProvider=$ACCESS_PROVIDERS.authentication.provider.LocalAuthenticationMetadataProvider" \
        "authorizationProvider=$ACCESS_PROVIDERS.authorization.provider.DefaultAuthorizationProvider" \
        "authorizationMetadataProvider=$ACCESS_PROVIDERS.authorization.provider.LocalAuthorizationMetadataProvider" \
        'initAuthenticationUser={"username":"admin","password":"admin-secret"}' \
        'innerClientAuthenticationCredentials={"accessKey":"inner","secretKey":"inner-secret"}'
}

# access_tool NAME PATTERN COMMAND...: Java's admin tool, which takes its access key from conf/tools.yml.
access_tool() {
    local name=$1 pattern=$2 out=$E2E_WORK/access-$1.out
    shift 2
    run_tool "$out" "$@"
    if grep -qE "$pattern" "$out"; then pass "access: mqadmin $name"; else
        fail "access: mqadmin $name"
        show_tail "$out"
    fi
}

access_tools() {
    local broker=127.0.0.1:$BROKER_PORT
    access_tool 'without a key' 'username cannot be null' listUser -b "$broker"
    mkdir -p "$MQADMIN_HOME/conf"
    printf 'accessKey: admin\nsecretKey: admin-secret\n' >"$MQADMIN_HOME/conf/tools.yml"
    access_tool createUser "^create user to $broker success" createUser -b "$broker" -u tool -p tool-secret
    access_tool listUser '^tool +tool-secret +Normal +enable' listUser -b "$broker" -f tool
    access_tool createAcl "^create acl to $broker success" createAcl -b "$broker" -s User:tool -r 'Topic:a,Group:*' -a Pub,Sub -d Allow -i 10.0.0.0/8
    access_tool listAcl '^User:tool +Custom +Group:\* +\[Pub, Sub\] +\[10.0.0.0/8\] +Allow' listAcl -b "$broker" -s tool
    access_tool 'createUser for Go' "^create user to $broker success" createUser -b "$broker" -u gopher -p gopher-secret
    access_tool 'createAcl for Go' "^create acl to $broker success" createAcl -b "$broker" -s User:gopher -r 'Topic:access_go,Group:access_gophers' -a Pub,Sub,Get -d Allow
}

access_go() {
    local log=$E2E_WORK/access-go.log
    if build_go "$log" && CROCKET_E2E_USERS=yes go_run "$log" -test.run '^TestCredentials$'; then pass 'access: the Go client with credentials'; else
        fail 'access: the Go client with credentials'
        show_tail "$log"
    fi
}

# Behind a proxy of ours the same users may do the same. One who is not known, signs wrongly or has no permission does not even learn where a topic is.
access_proxy() {
    local dir=$E2E_WORK/access log=$E2E_WORK/access-proxy.log
    access_tool 'the topic for SDKs' 'create topic to' updateTopic -b "127.0.0.1:$BROKER_PORT" -t access_sdk
    access_tool 'createUser for SDKs' 'success' createUser -b "127.0.0.1:$BROKER_PORT" -u sdk -p sdk-secret
    access_tool 'createAcl for SDKs' 'success' createAcl -b "127.0.0.1:$BROKER_PORT" -s User:sdk -r Topic:access_sdk -a Pub -d Allow
    sdk_install_python >"$log" 2>&1 || { fail 'access: the Python SDK is installed'; show_tail "$log"; return; }
    if ! ROCKETMQ_ACCESS_KEY=admin ROCKETMQ_SECRET_KEY=admin-secret proxy_start "$dir"; then fail 'access: the proxy starts'; return; fi
    if HOME=$E2E_BUILD/home CROCKET_E2E_GRPC=127.0.0.1:$GRPC_PORT "$E2E_BUILD/sdk-python/bin/python" "$E2E_DIR/sdk/python/users.py" \
        'sdk sdk-secret sent' 'tool tool-secret route' 'sdk wrong route' 'nobody secret route' '- - route' >"$log" 2>&1; then
        pass 'access: users of the Python SDK, through the proxy'
    else
        fail 'access: users of the Python SDK, through the proxy'
        show_tail "$log"
    fi
    proxy_stop "$dir" || fail 'access: the proxy ends well'
}

# login_says NAME STATUS CALL [BODY]: as the browser of $LOGIN_WHO asks, which keeps its cookies.
login_says() {
    local status jar=$E2E_WORK/login-$LOGIN_WHO.cookies
    status=$(curl -s -o "$E2E_WORK/login.out" -w '%{http_code}' -b "$jar" -c "$jar" ${4:+-H 'Content-Type: application/json' -d "$4"} \
        "http://127.0.0.1:$((NAMESRV_PORT + 2))/api/$3")
    if [ "$status" = "$2" ]; then pass "access: console, $LOGIN_WHO $1"; else
        fail "access: console, $LOGIN_WHO $1" "status $status"
        show_tail "$E2E_WORK/login.out"
    fi
}

# The console of a server whose first user comes from its environment, as in a container.
access_console() {
    local dir=$E2E_WORK/login try
    mkdir -p "$dir.run"
    : >"$dir.run/crocket.log"
    CROCKET_ADMIN='admin:long:secret' "$CROCKET" server --data "$dir" --namesrv-port "$NAMESRV_PORT" --broker-port "$BROKER_PORT" --grpc-port 0 \
        --console-port $((NAMESRV_PORT + 2)) >"$dir.run/crocket.log" 2>"$dir.run/crocket.err" &
    remember_pid $!
    echo $! >"$dir.run/crocket.pid"
    wait_until 60 crocket_is_up $! "$dir.run/crocket.log"
    LOGIN_WHO=somebody login_says 'sees nothing' 401 topics
    LOGIN_WHO=admin login_says 'logs in' 200 login '{"name":"admin","secret":"long:secret"}'
    LOGIN_WHO=admin login_says 'makes a topic' 200 topic/create '{"name":"seen"}'
    LOGIN_WHO=admin login_says 'makes a reader' 200 user/create '{"name":"rita","secret":"r","role":"reader"}'
    LOGIN_WHO=rita login_says 'logs in' 200 login '{"name":"rita","secret":"r"}'
    if grep -q '"administrator":false,"changes":false' "$E2E_WORK/login.out"; then pass 'access: console, rita may only look'; else
        fail 'access: console, rita may only look'
        show_tail "$E2E_WORK/login.out"
    fi
    LOGIN_WHO=rita login_says 'sees topics' 200 'topic?name=seen'
    LOGIN_WHO=rita login_says 'sees messages' 200 'messages?topic=seen'
    LOGIN_WHO=rita login_says 'makes no topic' 403 topic/create '{"name":"hers"}'
    LOGIN_WHO=rita login_says 'makes no user' 403 user/create '{"name":"x","secret":"x"}'
    LOGIN_WHO=rita login_says 'logs out' 200 logout '{}'
    if curl -sk -D - -o /dev/null -H 'Content-Type: application/json' -d '{"name":"rita","secret":"r"}' \
        "https://127.0.0.1:$((NAMESRV_PORT + 2))/api/login" | grep -qi '^set-cookie: .*; Secure'; then
        pass 'access: console, a session that began by TLS is sent by TLS only'
    else
        fail 'access: console, a session that began by TLS is sent by TLS only'
    fi
    LOGIN_WHO=rita login_says 'is gone' 401 topics
    for try in 1 2 3 4; do curl -s -o /dev/null -H 'Content-Type: application/json' -d '{"name":"admin","secret":"x"}' "http://127.0.0.1:$((NAMESRV_PORT + 2))/api/login"; done
    LOGIN_WHO=guesser login_says 'is wrong a fifth time' 401 login '{"name":"admin","secret":"y"}'
    LOGIN_WHO=guesser login_says 'has to wait' 429 login '{"name":"admin","secret":"long:secret"}'
    if crocket_stop "$dir"; then pass 'access: its server ends well'; else fail 'access: its server ends well'; fi
}

part_access() {
    local kind=$1 dir=$E2E_WORK/access out=$E2E_WORK/access.out
    MQADMIN_HOME=$E2E_WORK/home # the tools of parts that run beside this one have no key
    build_java
    # shellcheck disable=SC2046 # no setting has a blank
    if ! server_start "$kind" "$dir" $(access_settings); then fail "access: the server starts"; return; fi
    if java_run AccessControl broker="127.0.0.1:$BROKER_PORT" >"$out" 2>&1; then pass "access: $(tail -n 1 "$out")"; else
        fail "access: clients with access keys"
        show_tail "$out"
    fi
    access_tools
    access_go
    access_proxy
    if server_stop "$kind" "$dir"; then pass "access: the server ends well"; else fail "access: the server ends well"; fi
    [ "$kind" = oracle ] || access_console
}

quick_access() {
    local kind=$1 dir=$E2E_WORK/access
    build_java
    # shellcheck disable=SC2046 # no setting has a blank
    step 'access: the server starts' server_start "$kind" "$dir" $(access_settings) || return
    step 'access: clients with access keys' java_run AccessControl broker="127.0.0.1:$BROKER_PORT"
    step 'access: the server ends well' server_stop "$kind" "$dir"
    [ "$kind" = oracle ] || access_console
}
