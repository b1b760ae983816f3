# The unmodified SDKs of RocketMQ 5, which speak gRPC. Each language has its suite in sdk/. Sourced by run.sh.

costs sdk 100 90 60 6

# All that the scenarios need; orphans of transactions are asked about after 2 s.
SDK_SETTINGS='enableLmq=true enableMultiDispatch=true recallMessageEnable=true enablePropertyFilter=true transactionCheckInterval=2000
transactionTimeOut=2000 transactionOpBatchInterval=500'

# sdk_server KIND DIR
# shellcheck disable=SC2086
sdk_server() { server_start "$1" "$2" grpcServerPort="$GRPC_PORT" $SDK_SETTINGS; }

SDK_JAVA=$E2E_BUILD/sdk-java

# sdk_build_java: the Java suite, whose program Topics the other languages need too.
sdk_build_java() { make_once "$SDK_JAVA" "$E2E_DIR/sdk/java" maven_build "$SDK_JAVA" sdk/java || exit 1; }

# sdk_program PROGRAM ARGS...: takes the place of the shell. SDK_ENDPOINTS: if there are several.
sdk_program() {
    local program=$1
    shift
    CROCKET_E2E_NAMESRV=$NAMESRV CROCKET_E2E_GRPC=${SDK_ENDPOINTS:-127.0.0.1:$GRPC_PORT} exec java -Xmx256m -XX:+UseSerialGC \
        -XX:TieredStopAtLevel=1 -Duser.home="$E2E_BUILD/home" -Drmq.logback.configurationFile="$E2E_DIR/logback-quiet.xml" \
        -cp "$SDK_JAVA/classes:$SDK_JAVA/lib/*" "crocket.sdk.$program" "$@"
}

# sdk_topics NAME...: topics and groups whose names begin so.
sdk_topics() { (sdk_program Topics "$@"); }

# sdk_java NAME [TESTS]: the Java suite, or some of it.
sdk_java() {
    CROCKET_E2E_NAMESRV=$NAMESRV CROCKET_E2E_GRPC=${SDK_ENDPOINTS:-127.0.0.1:$GRPC_PORT} \
        junit "sdk: $1" "$SDK_JAVA" "$E2E_WORK/sdk-java.log" "${2:-}"
}

sdk_install_python() { python_install "$E2E_BUILD/sdk-python" "$E2E_DIR/sdk/python/requirements.txt"; }

sdk_run_python() { "$E2E_BUILD/sdk-python/bin/python" "$E2E_DIR/sdk/python/suite.py"; }

sdk_run_digests() { "$E2E_BUILD/sdk-python/bin/python" -B "$E2E_DIR/sdk/python/body_digests.py"; }

sdk_install_node() { make_once "$E2E_BUILD/sdk-node" "$E2E_DIR/sdk/node/package.json" node_install "$E2E_BUILD/sdk-node" "$E2E_DIR/sdk/node"; }

sdk_run_node() { NODE_PATH=$E2E_BUILD/sdk-node/node_modules node "$E2E_DIR/sdk/node/suite.js"; }

# Older releases of cargo choose dependencies that their compiler cannot read.
sdk_has_rust() {
    local version
    version=$(cargo --version 2>/dev/null) && version=${version#cargo 1.} && [ "${version%%.*}" -ge 100 ]
}

# In a copy, because cargo writes beside its sources.
sdk_install_rust() {
    local home=$E2E_BUILD/sdk-rust
    mkdir -p "$home" && cp -pR "$E2E_DIR/sdk/rust/Cargo.toml" "$E2E_DIR/sdk/rust/src" "$home" &&
        CARGO_RESOLVER_INCOMPATIBLE_RUST_VERSIONS=fallback CARGO_PROFILE_DEV_DEBUG=0 cargo build --manifest-path "$home/Cargo.toml"
}

sdk_run_rust() { "$E2E_BUILD/sdk-rust/target/debug/crocket-e2e-sdk"; }

# sdk_suite LANGUAGE: a program that prints "ok NAME" or "not ok NAME: REASON" for each scenario.
sdk_suite() {
    local language=$1 log=$E2E_WORK/sdk-$1.log line begin status
    begin=$(seconds)
    HOME=$E2E_BUILD/home CROCKET_E2E_GRPC=127.0.0.1:$GRPC_PORT "sdk_run_$language" >"$log" 2>&1
    status=$?
    while IFS= read -r line; do
        case $line in
        'ok '*) pass "sdk: $language: ${line#ok }" ;;
        'not ok '*) fail "sdk: $language: ${line#not ok }" ;;
        esac
    done <"$log"
    if [ $status -eq 0 ]; then pass "sdk: $language: the suite ends" "$(($(seconds) - begin)) s"; else
        fail "sdk: $language: the suite ends" "status $status; log: $log"
        grep -q '^not ok' "$log" || show_tail "$log"
    fi
}

part_sdk() {
    local kind=$1 dir=$E2E_WORK/sdk language installs='' languages='python node'
    [ "$kind" = crocket ] || build_java
    if sdk_has_rust; then languages="$languages rust"; else skip 'sdk: rust' 'it needs cargo 1.100 or later'; fi
    # They wait for their registries, so they go side by side with the build.
    for language in $languages; do
        "sdk_install_$language" >"$E2E_WORK/sdk-install-$language.log" 2>&1 &
        installs="$installs $!"
    done
    sdk_build_java
    sdk_server "$kind" "$dir" || { fail 'sdk: the server starts'; return; }
    # Java's proxy has no lite topics in local mode.
    if [ "$kind" = oracle ]; then sdk_java Java '!LiteTest'; else sdk_java Java; fi
    # shellcheck disable=SC2086
    sdk_topics $languages digests >"$E2E_WORK/sdk-topics.log" 2>&1 || { fail 'sdk: topics are made'; show_tail "$E2E_WORK/sdk-topics.log"; }
    for language in $languages; do
        installs=${installs# }
        if wait "${installs%% *}"; then sdk_suite "$language"; else
            fail "sdk: $language: the SDK is installed"
            show_tail "$E2E_WORK/sdk-install-$language.log"
        fi
        installs=${installs#* }
    done
    sdk_suite digests
    if server_stop "$kind" "$dir"; then pass "sdk: the server ends well"; else fail "sdk: the server ends well"; fi
    [ "$kind" = oracle ] || return 0
    ORACLE_PROXY_MODE=CLUSTER
    if sdk_server oracle "$dir-cluster"; then sdk_java 'Java, lite topics' LiteTest; else fail 'sdk: the proxy starts in cluster mode'; fi
    unset ORACLE_PROXY_MODE
}

quick_sdk() {
    local kind=$1 dir=$E2E_WORK/sdk
    sdk_build_java
    step 'sdk: the server starts' sdk_server "$kind" "$dir" || return
    sdk_java Java 'MessageTypesTest,DigestTest,FifoTest#push*,TransactionTest,ConsumerTest#failed*,ConsumerTest#filters*,LiteTest#lite*,BothProtocolsTest'
    step 'sdk: the server ends well' server_stop "$kind" "$dir"
}
