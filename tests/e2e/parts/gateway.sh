# The SDKs, a probe and a browser through nginx, with the file of the manual. Sourced by run.sh, after sdk.sh.

costs gateway 100 90 58 5

GATEWAY_QUIET=65 # seconds; nginx ends streams that are quiet for 60 unless it is told otherwise

# gateway_file DIR: the file of the manual with the addresses, ports and paths of this run. Its second server does not answer.
gateway_file() {
    sed -e "s|/etc/nginx/crocket/|$1/|; s|/run/nginx.pid|$1/nginx.pid|; s|/var/log/nginx/|$1/|" \
        -e "s|10.0.0.11:8081|127.0.0.1:$GRPC_PORT|; s|10.0.0.12:8081|127.0.0.1:$((NAMESRV_PORT + 7))|" \
        -e "s|10.0.0.11:8080|127.0.0.1:$E2E_CONSOLE_PORT|; s|allow 10.0.0.0/8|allow 127.0.0.1|" \
        -e "s|listen 8081|listen $GATEWAY|; s|listen 443|listen $GATEWAY_HTTPS|" \
        -e "s|^http {|&\n    client_body_temp_path $1/tmp; proxy_temp_path $1/tmp; fastcgi_temp_path $1/tmp; uwsgi_temp_path $1/tmp; scgi_temp_path $1/tmp;|" \
        "$CHECKOUT/packaging/gateway/nginx.conf"
}

# gateway_start DIR
gateway_start() {
    "$CROCKET" cert server 127.0.0.1 --name gateway --dir "$1" >/dev/null && gateway_file "$1" >"$1/nginx.conf" || return
    nginx -c "$1/nginx.conf" -g 'daemon off; master_process off;' &
    remember_pid $!
    wait_until 10 curl -sk -o "$1/page" "https://$GATEWAY_HTTPS/"
}

# gateway_call ADDRESS CALL CURL-OPTION...: one call by gRPC. Each message of the input begins with a zero and its length in four bytes.
gateway_call() {
    local url=https://$1/$2
    shift 2
    curl -sSk --http2 -X POST -H 'content-type: application/grpc' -H 'te: trailers' -H 'x-mq-client-id: quiet' "$@" "$url"
}

# gateway_is_healthy ADDRESS: the answer is SERVING.
gateway_is_healthy() {
    printf '\0\0\0\0\0' | gateway_call "$1" grpc.health.v1.Health/Check --data-binary @- | od -An -tx1 | grep '00 00 00 00 02 08 01'
}

# gateway_reflects ADDRESS: as grpcurl asks which services there are.
gateway_reflects() {
    printf '\0\0\0\0\002:\0' | gateway_call "$1" grpc.reflection.v1.ServerReflection/ServerReflectionInfo --data-binary @- | grep -ac MessagingService
}

# gateway_stays ADDRESS: a stream on which nobody says anything is still there when the client ends it.
gateway_stays() {
    { printf '\0\0\0\0\0' && sleep $GATEWAY_QUIET; } |
        gateway_call "$1" apache.rocketmq.v2.MessagingService/Telemetry -T . --max-time $((GATEWAY_QUIET + 10)) -D - | grep 'grpc-status: 0'
}

# gateway_sdk NAME ADDRESS TESTS
gateway_sdk() { CROCKET_E2E_TLS=yes SDK_ENDPOINTS=$2 sdk_java "Java, with TLS through nginx, $1" "$3"; }

# gateway_page STATUS FROM PATH
gateway_page() { curl -sk --interface "$2" -o /dev/null -w '%{http_code}' "https://$GATEWAY_HTTPS$3" | grep -x "$1"; }

part_gateway() {
    local kind=$1 dir=$E2E_WORK/gateway E2E_CONSOLE_PORT=$((NAMESRV_PORT + 4)) one two
    local GATEWAY=127.0.0.1:$((NAMESRV_PORT + 1)) GATEWAY_HTTPS=127.0.0.1:$((NAMESRV_PORT + 2))
    [ "$kind" = crocket ] || { skip gateway 'nothing of the oracle'; return; }
    [ -d /etc/nginx/modules-enabled ] || { skip gateway "the file is for Debian's nginx"; return; }
    sdk_build_java
    sdk_server "$kind" "$dir" || { fail 'gateway: the server starts'; return; }
    step 'gateway: nginx starts' gateway_start "$dir.run" || return
    gateway_stays "$GATEWAY" >"$dir.run/stays" 2>&1 &
    one=$!
    gateway_stays "$GATEWAY_HTTPS" >"$dir.run/stays-https" 2>&1 &
    two=$!
    gateway_sdk 'whole connections' "$GATEWAY" \
        'MessageTypesTest#normal*,FifoTest#push*,TransactionTest,ConsumerTest#push*,RefusedTest#bodyThatIsTooLong'
    gateway_sdk 'single calls' "$GATEWAY_HTTPS" 'MessageTypesTest#normal*,RefusedTest#bodyThatIsTooLong'
    step 'gateway: health' gateway_is_healthy "$GATEWAY"
    step 'gateway: health by HTTPS' gateway_is_healthy "$GATEWAY_HTTPS"
    step 'gateway: grpcurl finds the calls by HTTPS' gateway_reflects "$GATEWAY_HTTPS"
    step 'gateway: the console' gateway_page 200 127.0.0.1 /
    step 'gateway: the metrics' gateway_page 200 127.0.0.1 /metrics
    step 'gateway: not for other networks' gateway_page 403 127.0.0.2 /
    step "gateway: a stream is quiet for $GATEWAY_QUIET s" wait $one
    step 'gateway: so is one by HTTPS' wait $two
    if server_stop "$kind" "$dir"; then pass 'gateway: the server ends well'; else fail 'gateway: the server ends well'; fi
}

# An SDK with TLS, through nginx and a proxy, to two brokers.
quick_gateway() {
    local kind=$1 dir=$E2E_WORK/gateway E2E_CONSOLE_PORT=$((NAMESRV_PORT + 4))
    local GATEWAY=127.0.0.1:$((NAMESRV_PORT + 1)) GATEWAY_HTTPS=127.0.0.1:$((NAMESRV_PORT + 2))
    [ -d /etc/nginx/modules-enabled ] || { skip gateway "the file is for Debian's nginx"; return; }
    sdk_build_java
    step 'gateway: programs are built' clib_build produce consume || return
    # shellcheck disable=SC2086
    step 'gateway: a broker' server_start "$kind" "$dir" grpcServerPort=-1 $SDK_SETTINGS || return
    step 'gateway: another one' clib_other_broker "$kind" "$dir" || return
    step 'gateway: a proxy' proxy_start "$dir" || return
    step 'gateway: nginx starts' gateway_start "$dir.run" || return
    gateway_sdk 'a proxy and two brokers' "$GATEWAY" 'MessageTypesTest#normal*,TransactionTest,ConsumerTest#push*'
    step 'gateway: health by HTTPS' gateway_is_healthy "$GATEWAY_HTTPS"
    step 'gateway: grpcurl finds the calls by HTTPS' gateway_reflects "$GATEWAY_HTTPS"
    step 'gateway: the console' gateway_page 200 127.0.0.1 /
    step 'gateway: not for other networks' gateway_page 403 127.0.0.2 /
    step 'proxy: a topic on both brokers' "$CROCKET" admin updateTopic -n "$NAMESRV" -c "$E2E_CLUSTER" -t proxied -r 4 -w 4
    step 'proxy: 900 messages of the older protocol' proxied_clib clib_produce topic=proxied count=900 kind=sync
    step 'proxy: they are consumed' proxied_clib clib_gets 900 topic=proxied group=proxied_group
    step 'proxy: it ends well' proxy_stop "$dir"
    step 'gateway: the server ends well' server_stop "$kind" "$dir"
}
