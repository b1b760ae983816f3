# Works of --set limit: Crocket beside servers that do only a part of a broker's work (peers/limit.c). Sourced by bench.sh.

works_limit() { printf '%s\n' limit-128 limit-4x32 limit-sync; }

# As report_rows, with wanted ratios to the two servers. 0.77: within 1.3 times.
limit_rows() {
    cat <<'END'
limit-128|rate|messages/s|up|,0.77||1
limit-128|cpu|CPU s/million|down|||1
limit-4x32|rate|messages/s|up|,0.77||1
limit-4x32|cpu|CPU s/million|down|||1
limit-sync|rate|messages/s|up|,0.77||1
limit-sync|cpu|CPU s/million|down|||1
END
}

# limit WORK async|sync GENERATOR-OPTION...: the same generator for all three.
limit() {
    local work=$1 flush=$2 kind port=$((NAMESRV_PORT + 1)) BENCH_PID=$BENCH_PID dir=$BENCH_WORK/store-limit
    shift 2
    wanted "$work" || return 0
    produce crocket "$work" "$@"
    for kind in answer write; do
        mkdir -p "$dir"
        case $kind-$flush in
        answer-*) "$BENCH_WORK/limit" "$port" & ;;
        write-async) "$BENCH_WORK/limit" "$port" "$dir" & ;;
        write-sync) "$BENCH_WORK/limit" "$port" "$dir" sync & ;;
        esac
        BENCH_PID=$!
        remember_pid "$BENCH_PID"
        wait_until 60 port_is_taken "$port" || die "$BENCH_WORK/limit does not start"
        say "  beside it a server that $(kind_name "$kind"):"
        produce "$kind" "$work" --broker "127.0.0.1:$port" "$@"
        kill "$BENCH_PID"
        wait "$BENCH_PID" 2>/dev/null
        forget_pid "$BENCH_PID"
        rm -rf "$dir"
    done
}

run_limit() {
    local dir=$BENCH_WORK/store-crocket
    # shellcheck disable=SC2046
    [ "$1" = crocket ] && wanted_any $(works_limit) || return 0
    cc -O2 -D_GNU_SOURCE -std=gnu23 -pthread -o "$BENCH_WORK/limit" "$BENCH_DIR/peers/limit.c" || die "peers/limit.c does not build"
    use_memory
    start crocket "$dir" flushIntervalCommitLog=120000 # as the server that only writes never syncs
    limit limit-128 async --connections 128
    limit limit-4x32 async --connections 4 --inflight 32
    end_server crocket "$dir"
    remove "$dir"
    start crocket "$dir" flushDiskType=SYNC_FLUSH
    limit limit-sync sync --connections 128
    end_server crocket "$dir"
    remove "$dir"
}
