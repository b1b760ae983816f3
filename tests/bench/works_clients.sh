# Works of --set clients: one producer of libcrocket, and of Java's client, on the same broker. The kinds are the clients here; the broker
# is always Crocket's. Sourced by bench.sh.

works_clients() { printf '%s\n' client-one client-threads client-async client-many; }

# client_program PROGRAM SOURCE...: built as an application is, with the installed header and the shared library.
client_program() {
    local lib
    lib=$(clib_library) || die 'libcrocket.so is not built: ./dev build makes it'
    cc -O2 -std=gnu23 -I"$CHECKOUT/include" -I"$E2E_DIR/clib" -I"$BENCH_DIR/client" -o "$@" -L"$lib" -lcrocket "-Wl,-rpath,$lib" ||
        die "$2 does not build"
}

# client_rate KIND ARGUMENT...: prints what it measured.
client_rate() {
    local kind=$1
    shift
    if [ "$kind" = crocket ]; then
        "$BENCH_WORK/rate" namesrvAddr="$NAMESRV" "$@"
    else
        java -server -Xms1g -Xmx1g -Duser.home="$E2E_BUILD/home" -Drmq.logback.configurationFile="$E2E_DIR/logback-quiet.xml" \
            -cp "$E2E_JAVA/classes:$E2E_JAVA/lib/*" crocket.e2e.SendRate namesrvAddr="$NAMESRV" "$@"
    fi
}

# client KIND WORK ARGUMENT...: it warms up with messages, not seconds, as a busy machine gives a JVM little time to compile.
client() {
    local kind=$1 work=$2 json name
    shift 2
    wanted "$work" || return 0
    json=$(undisturbed client_rate "$kind" topic=BenchClients seconds="$seconds" "$@" 2>"$BENCH_WORK/client.err")
    if ! has_result "$json"; then
        cat "$BENCH_WORK/client.err"
        no_result "$kind" "$work"
        return
    fi
    figure "$kind" "$work" rate "$(member "$json" messages_per_second)"
    figure "$kind" "$work" cpu "$(member "$json" client_cpu_s_per_million)"
    figure "$kind" "$work" errors "$(member "$json" errors)"
    for name in p50 p99; do figure "$kind" "$work" $name "$(member "$json" latency_us.$name)"; done
    say "  $work: $json"
}

# Their memory is what a process with nothing else needs.
many_producers() {
    local kib
    client_program "$BENCH_WORK/cases" "$E2E_DIR/clib/cases.c"
    kib=$("$BENCH_WORK/cases" namesrv="$NAMESRV" topic=BenchClients case=many | sed -n 's/^memory of 1000 producers: \([0-9]*\) KiB$/\1/p')
    figure crocket client-many kib "$kib"
    say "  client-many: $kib KiB"
}

run_clients() {
    local kind=$1 dir=$BENCH_WORK/store-clients
    # shellcheck disable=SC2046
    wanted_any $(works_clients) || return 0
    start crocket "$dir"
    "$CROCKET" admin updateTopic -n "$NAMESRV" -b "127.0.0.1:$BROKER_PORT" -t BenchClients >/dev/null || die 'the topic cannot be made'
    [ "$kind" = oracle ] || client_program "$BENCH_WORK/rate" "$BENCH_DIR/client/rate.c" "$BENCH_DIR/client/measure.c"
    client "$kind" client-one kind=sync under=1 warm=50000
    client "$kind" client-threads kind=sync under=32
    client "$kind" client-async kind=async under=256
    if [ "$kind" = crocket ] && wanted client-many; then many_producers; fi
    end_server crocket "$dir"
    remove "$dir"
}
