# Tiered storage: old messages are read from a folder or an S3 server once the broker's disk no longer has them, by unmodified Java
# clients; the server breaks, hangs and refuses; the broker loses its disk. The S3 server is versitygw. Then buckets as each cloud has them
# (buckets/buckets.py). Sourced by run.sh.

costs tier 100 90 105 11

TIER_GATEWAY=v1.8.0
TIER_KEY=tier-access-key
TIER_SECRET=tier-secret-of-the-test
TIER_COUNT=20000
# Small files that may go at once, at any hour.
TIER_SETTINGS='tieredStoreEnable=true tieredStoreGroupCommitTimeout=500 mappedFileSizeCommitLog=4194304 fileReservedTime=0
deleteWhen=00;01;02;03;04;05;06;07;08;09;10;11;12;13;14;15;16;17;18;19;20;21;22;23 cleanResourceInterval=500'

# tier_check NAME COMMAND...: one line, and the end of the output if it fails.
tier_check() {
    local name=$1 begin out=$E2E_WORK/tier.out
    shift
    begin=$(seconds)
    if "$@" >"$out" 2>&1; then
        pass "tier: $name" "$(($(seconds) - begin)) s"
    else
        fail "tier: $name"
        show_tail "$out"
        return 1
    fi
}

# ---- the S3 server ----

# tier_go: the command for the gateway's modules. Go before 1.21 does not fetch the newer one that they need. It is a module itself, and the
# files of modules are not executable.
tier_go() {
    local module dir
    case $(go env GOVERSION) in
    go1.1[0-9]* | go1.20*) ;;
    *)
        echo go
        return
        ;;
    esac
    module=golang.org/toolchain@v0.0.1-go1.25.0.linux-$(go env GOARCH)
    dir=$(go env GOMODCACHE)/$module
    go mod download "$module" >&2 && chmod +x "$dir"/bin/* "$dir"/pkg/tool/*/* && echo "$dir/bin/go"
}

tier_build_gateway() {
    local go
    [ ! -x "$E2E_BUILD/bin/versitygw" ] || return 0
    go=$(tier_go) &&
        GOBIN=$E2E_BUILD/bin GOFLAGS=-buildvcs=false "$go" install "github.com/versity/versitygw/cmd/versitygw@$TIER_GATEWAY"
}

# The port of the gateway is in the block that pick_ports took.
tier_gateway_port() { echo $((NAMESRV_PORT + 2)); }
tier_gateway_listens() { ! port_is_free "$(tier_gateway_port)"; }

# tier_gateway_start [OPTION...]
tier_gateway_start() {
    mkdir -p "$E2E_WORK/s3/messages" "$E2E_WORK/meta-of-s3"
    "$E2E_BUILD/bin/versitygw" "$@" --access $TIER_KEY --secret $TIER_SECRET --port "127.0.0.1:$(tier_gateway_port)" --quiet \
        posix --sidecar "$E2E_WORK/meta-of-s3" "$E2E_WORK/s3" >>"$E2E_WORK/gateway.log" 2>&1 &
    TIER_GATEWAY_PID=$!
    remember_pid $TIER_GATEWAY_PID
    wait_until 20 tier_gateway_listens || { show_tail "$E2E_WORK/gateway.log"; return 1; }
}

tier_gateway_end() {
    kill -9 "$TIER_GATEWAY_PID" 2>/dev/null
    wait "$TIER_GATEWAY_PID" 2>/dev/null
    forget_pid "$TIER_GATEWAY_PID"
}

# ---- what is there ----

tier_files() { ls "$1/commitlog" | wc -l; }
# Only the file in use and the next one are left.
tier_files_are_gone() { [ "$(tier_files "$1")" -le 3 ]; }
tier_log_says() { grep -q "$2" "$1.run/crocket.err"; }

tier_produce() { java_do Admin topic=tier_old:4 group=tier_push:16,tier_pop:16 && java_do Produce topic=tier_old count=$TIER_COUNT acked="$1.acked"; }
tier_read() { java_do ReadAll topic=tier_old acked="$1.acked" exact=true; }
tier_consume() { java_do ConsumeAll topic=tier_old group="$1" expected=$TIER_COUNT; }
tier_pop() {
    "$CROCKET" admin setConsumeMode -n "$NAMESRV" -c "$E2E_CLUSTER" -t tier_old -g tier_pop -m POP -q 8 && tier_consume tier_pop
}

# Half an hour ago there was nothing yet: a reset to that time begins at the first message, which is not on this disk.
tier_reset() {
    "$CROCKET" admin resetOffsetByTime -n "$NAMESRV" -t tier_old -g tier_push -s "$(($(date +%s) - 1800))000" && tier_consume tier_push
}

# tier_lose_disk DIR SETTING...: everything is gone but what is in the other place.
tier_lose_disk() {
    local dir=$1
    shift
    server_kill crocket "$dir"
    rm -rf "$dir"
    server_start crocket "$dir" $TIER_SETTINGS "$@"
}

tier_has_no_secret() {
    ! "$CROCKET" admin getBrokerConfig -n "$NAMESRV" -b "127.0.0.1:$BROKER_PORT" | grep -e "$TIER_SECRET" -e "$TIER_KEY" &&
        ! grep -e "$TIER_SECRET" -e "$TIER_KEY" "$1.run/crocket.err" "$1.run/crocket.log"
}

# ---- a folder ----

tier_folder() {
    local dir=$E2E_WORK/tier place=tieredStoreFilePath=$E2E_WORK/tier-place
    mkdir -p "$E2E_WORK/tier-place"
    server_start crocket "$dir" $TIER_SETTINGS "$place" || { fail 'tier: the server starts'; return; }
    tier_check 'folder: a backlog' tier_produce "$dir" || return
    tier_check 'folder: old files of the log go once they are saved' wait_until 100 tier_files_are_gone "$dir" || return
    tier_check 'folder: everything is read by pulls, key and unique key' tier_read "$dir"
    tier_check 'folder: a push consumer gets everything' tier_consume tier_push
    tier_check 'folder: a group that pops gets everything' tier_pop
    tier_check 'folder: a reset to a time before that' tier_reset
    sleep 1 # the last messages and positions are saved
    tier_check 'folder: a broker without its disk starts again' tier_lose_disk "$dir" "$place" || return
    tier_check 'folder: it has everything' tier_read "$dir"
    server_stop crocket "$dir" || fail 'tier: folder: the server ends well'
}

# ---- S3 ----

tier_s3() {
    local dir=$E2E_WORK/tier-s3 reader
    local place
    place="objectStoreEndpoint=http://127.0.0.1:$(tier_gateway_port) objectStoreBucket=messages objectStoreAccessKey=$TIER_KEY"
    tier_check 's3: versitygw' tier_build_gateway || return
    tier_gateway_start || { fail 'tier: s3: versitygw starts'; return; }
    if server_start crocket "$dir" $TIER_SETTINGS $place objectStoreSecretKey=wrong >"$E2E_WORK/tier.out"; then
        fail 'tier: s3: a wrong secret is refused'
    else
        tier_check 's3: a wrong secret is refused' grep -q 'check objectStoreSecretKey' "$dir.run/crocket.err"
    fi
    rm -rf "$dir"
    place="$place objectStoreSecretKey=$TIER_SECRET"
    server_start crocket "$dir" $TIER_SETTINGS $place || { fail 'tier: s3: the server starts'; return; }
    tier_gateway_end
    tier_check 's3: a backlog while the server is gone' tier_produce "$dir" || return
    sleep 62 # the first round of cleaning
    if tier_files_are_gone "$dir"; then fail 'tier: s3: nothing is deleted before it is saved'; else pass 'tier: s3: nothing is deleted before it is saved'; fi
    tier_gateway_start || return
    tier_check 's3: old files go once the server is back' wait_until 60 tier_files_are_gone "$dir" || return
    tier_check 's3: everything is read' tier_read "$dir"
    tier_consume tier_push >"$dir.push" 2>&1 &
    reader=$!
    sleep 1
    tier_gateway_end
    sleep 3
    tier_gateway_start
    tier_check 's3: a consumer goes on after its death' wait $reader
    kill -STOP "$TIER_GATEWAY_PID"
    tier_check 's3: new messages are sent and consumed while it hangs' tier_new "$dir"
    kill -CONT "$TIER_GATEWAY_PID"
    tier_check 's3: no credentials in answers and logs' tier_has_no_secret "$dir"
    sleep 1
    tier_check 's3: a broker without its disk starts again' tier_lose_disk "$dir" $place || return
    tier_check 's3: it has everything' tier_read "$dir"
    server_stop crocket "$dir" || fail 'tier: s3: the server ends well'
    tier_gateway_end
    tier_https "$dir"
}

# Over TLS, with a certificate that only our own authority has signed.
tier_https() {
    local certs=$E2E_WORK/tier-certs
    local place
    place="objectStoreEndpoint=https://127.0.0.1:$(tier_gateway_port) objectStoreBucket=messages objectStoreAccessKey=$TIER_KEY
        objectStoreSecretKey=$TIER_SECRET"
    "$CROCKET" cert server --dir "$certs" 127.0.0.1 >/dev/null &&
        tier_gateway_start --cert "$certs/127.0.0.1.pem" --key "$certs/127.0.0.1-key.pem" || { fail 'tier: https: versitygw starts'; return; }
    rm -rf "$1"
    if server_start crocket "$1" $TIER_SETTINGS $place >"$E2E_WORK/tier.out"; then
        fail 'tier: https: an unknown certificate is refused'
    else
        tier_check 'https: an unknown certificate is refused' grep -q 'certificate verify failed' "$1.run/crocket.err"
    fi
    kill_leftovers
    tier_gateway_start --cert "$certs/127.0.0.1.pem" --key "$certs/127.0.0.1-key.pem"
    rm -rf "$1"
    tier_check 'https: a broker without its disk starts again' \
        server_start crocket "$1" $TIER_SETTINGS $place "tls.client.trustCertPath=$certs/ca.pem" || return
    tier_check 'https: it has everything' tier_read "$1"
    server_stop crocket "$1" || fail 'tier: https: the server ends well'
    tier_gateway_end
}

# tier_buckets [OPTION|CASE...]
tier_buckets() {
    local result rest
    python3 "$E2E_DIR/buckets/buckets.py" "$CROCKET" "$NAMESRV_PORT" "$@" >"$E2E_WORK/buckets.out" 2>&1
    [ $? != 77 ] || { skip 'tier: buckets' 'this user may not mount a hosts file'; return; }
    while read -r result rest; do
        case $result in
        pass | fail) $result "tier: buckets: $rest" ;;
        *) say "      | $result $rest" ;;
        esac
    done <"$E2E_WORK/buckets.out"
    grep -q '^pass' "$E2E_WORK/buckets.out" || fail 'tier: buckets: no case passed'
}

tier_new() {
    java_do Admin topic=tier_new:4 && java_do Produce topic=tier_new first=1000000 count=2000 acked="$1.new" &&
        java_do ConsumeAll topic=tier_new group=tier_hot expected=2000 seconds=20
}

part_tier() {
    if [ "$1" = oracle ]; then
        skip tier 'Java stores objects in another way'
        return
    fi
    build_java
    [ "${CROCKET_E2E_TIER:-folder}" != folder ] || tier_folder
    kill_leftovers
    [ "${CROCKET_E2E_TIER:-s3}" != s3 ] || tier_s3
    kill_leftovers
    [ "${CROCKET_E2E_TIER:-buckets}" != buckets ] || tier_buckets --long
}

quick_tier() {
    [ "$1" = crocket ] || return 0
    build_java
    tier_folder
    kill_leftovers
    tier_buckets 'Alibaba Cloud' 'keys of a role' 'unfinished uploads' 'authorities of Red Hat' 'a wrong endpoint' versioning 'TLS through a proxy'
}
