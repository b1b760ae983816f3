# The tests with the Go client. Sourced by run.sh.

build_go() {
    command -v go >/dev/null || die "go is not installed: install Go 1.27"
    (cd "$E2E_DIR/go" && go test -c -o "$E2E_WORK/go-client.test" .) >"$1" 2>&1
}

# go_run LOG OPTION...: the tests against the server that runs.
go_run() {
    local log=$1
    shift
    (cd "$E2E_WORK" && HOME=$E2E_BUILD/home CROCKET_E2E_NAMESRV=$NAMESRV CROCKET_E2E_BROKER=$E2E_BROKER \
        CROCKET_E2E_BROKER_ADDR=127.0.0.1:$BROKER_PORT "$E2E_WORK/go-client.test" -test.v -test.timeout 300s "$@") >"$log" 2>&1
}

part_go() {
    local kind=$1 dir=$E2E_WORK/go log=$E2E_WORK/go.log begin
    if ! build_go "$log"; then
        show_tail "$log"
        fail "go: the tests build"
        return
    fi
    begin=$(seconds)
    server_start "$kind" "$dir" enablePropertyFilter=true transactionCheckInterval=2000 transactionTimeOut=2000 \
        transactionOpBatchInterval=500 ||
        { fail 'go: the server starts'; return; }
    if go_run "$log" -test.parallel 8; then
        pass "go: suite of rocketmq-client-go v2" "$(grep -c '^--- PASS' "$log") tests, $(($(seconds) - begin)) s"
    else
        fail "go: suite of rocketmq-client-go v2" "log: $log"
        grep -E '^(--- FAIL|panic:| +[a-z_]+\.go:[0-9]+:)' "$log" | cut -c1-400 | sed 's/^/      | /'
    fi
    if server_stop "$kind" "$dir"; then pass "go: the server ends well"; else fail "go: the server ends well"; fi
}
