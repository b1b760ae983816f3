# consume.rate, consume.window and groupRetryPolicy, with unmodified clients on three brokers and a slave. Sourced by run.sh.
# rate/proof.py starts the servers and the clients, and prints a line for each check.

costs rate 160 60 alone

rate_build_go() { (cd "$E2E_DIR/go" && go build -buildvcs=false -o "$E2E_BUILD/go-limited" ./limited); }

part_rate() {
    local result name detail
    [ "$1" = crocket ] || return 0
    sdk_build_java
    step 'rate: the Go client is built' rate_build_go || return
    step 'rate: the clients run' harness_python "$E2E_DIR/rate/proof.py" "$CROCKET" "$E2E_WORK" "$E2E_BUILD" "$NAMESRV_PORT" "$BROKER_PORT"
    while IFS='|' read -r result name detail; do "$result" "rate: $name" "$detail"; done <"$E2E_WORK/results"
}
