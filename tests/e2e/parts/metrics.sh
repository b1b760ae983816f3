# What monitoring gets: names, types and labels of RocketMQ's exporter (tests/harness/data/metrics.tsv), and numbers that agree with what clients
# counted. Sourced by run.sh.

costs metrics 46 12 9 1

# metrics_shape FILE: a line "NAME TYPE LABEL,LABEL" for each metric of a scrape that has a value, without the labels that all have.
metrics_shape() {
    awk '
    /^# TYPE/ { type[$3] = $4 }
    /^[^#]/ {
        name = $0; sub(/[{ ].*/, "", name)
        labels = $0; if (!sub(/^[^{ ]*{/, "", labels)) labels = ""; sub(/} [^}]*$/, "", labels)
        gsub(/="([^"\\]|\\.)*"/, "", labels)
        n = split(labels, one, ","); kept = ""
        for (i = 2; i <= n; i++)
            for (j = i; j > 1 && one[j] < one[j - 1]; j--) { swap = one[j]; one[j] = one[j - 1]; one[j - 1] = swap }
        for (i = 1; i <= n; i++)
            if (one[i] !~ /^(cluster|node_id|node_type|otel_scope_name|le|)$/) kept = kept (kept == "" ? "" : ",") one[i]
        family = name; if (!(family in type)) sub(/_(bucket|sum|count)$/, "", family)
        if (family in type) print family, type[family], kept == "" ? "-" : kept
    }' "$1" | sort -u
}

# metrics_value FILE NAME LABEL...: the value of the metric that has these labels (written as topic="a").
metrics_value() {
    local file=$1 lines label
    lines=$(grep "^$2{" "$file")
    shift 2
    for label; do lines=$(printf '%s\n' "$lines" | grep -F "$label"); done
    printf '%s\n' "$lines" | sed 's/.* //; s/\.0$//' | head -n 1
}

# metrics_load: all kinds of messages; at its end a consumer and a producer are connected.
metrics_load() {
    java_run Admin topic=counted:4,half:2,timed:2,noise:1,later:1 group=counted_group:7 &&
        java_run Produce topic=counted count=1000 acked="$E2E_WORK/counted" batch=8 &&
        java_run ConsumeAll topic=counted group=counted_group expected=1000 &&
        java_run Produce topic=later first=1000 count=5 delay=18 acked="$E2E_WORK/delayed" &&
        java_run Transact topic=half group=tx leave=0:10 &&
        java_run Produce topic=timed count=10 later=600000 acked="$E2E_WORK/timed" &&
        "$CROCKET" bench produce -n "$NAMESRV" -t committed --transaction --count 50 &&
        "$CROCKET" bench timer -n "$NAMESRV" -t due --count 40 --delay 2 &&
        "$CROCKET" bench consume -n "$NAMESRV" --pop -t committed -g pop_group --count 50 || return
    JAVA_RUN=exec java_run ConsumeAll topic=counted group=counted_group expected=1000000 >"$E2E_WORK/consumer.out" 2>&1 &
    METRICS_CLIENTS=$!
    remember_pid $!
    JAVA_RUN=exec java_run Produce topic=noise count=100000000 acked="$E2E_WORK/noise" >"$E2E_WORK/producer.out" 2>&1 &
    METRICS_CLIENTS="$METRICS_CLIENTS $!"
    remember_pid $!
}

metrics_end_clients() {
    local pid
    for pid in $METRICS_CLIENTS; do
        kill -9 "$pid"
        wait "$pid" 2>/dev/null
        forget_pid "$pid"
    done
}

metrics_scrape() { curl -sSf "http://127.0.0.1:$((NAMESRV_PORT + 2))/metrics" -o "$E2E_WORK/scrape"; }

metrics_have_clients() {
    metrics_scrape && grep -q '^rocketmq_consumer_connections{.*counted_group' "$E2E_WORK/scrape" &&
        grep -q '^rocketmq_producer_connections{' "$E2E_WORK/scrape"
}

# same NAME EXPECTED FOUND
same() { if [ "$2" = "$3" ]; then pass "$1" "$3"; else fail "$1" "$3 instead of $2"; fi; }

# same_lines NAME WANTED FOUND: what is wanted is there; two sorted files.
same_lines() {
    local missing
    missing=$(comm -23 "$2" "$3")
    if [ -z "$missing" ]; then pass "$1" "$(wc -l <"$2")"; else
        fail "$1"
        printf '%s\n' "$missing" | sed 's/^/      | missing: /'
    fi
}

metrics_names() { sed -n 's/^# TYPE \([^ ]*\) .*/\1/p' "$1" | sort -u; }

# metrics_values: what clients counted: how many, and the metric with its labels, a line for each.
metrics_values() {
    local name expected metric labels
    while read -r name expected metric labels; do
        # shellcheck disable=SC2086
        same "metrics: $(printf %s "$name" | tr _ ' ')" "$expected" "$(metrics_value "$E2E_WORK/scrape" "$metric" $labels)"
    done
}

# Prometheus refuses a scrape that has a value twice.
metrics_twice() { same "metrics: no value is there twice${1:-}" '' "$(grep -v '^#' "$E2E_WORK/scrape" | sed 's/ [^ ]*$//' | sort | uniq -d)"; }

# What the board asks for is understood, where there is a promtool to tell.
metrics_expressions() {
    has_programs "metrics: the board's expressions" promtool || return 0
    {
        printf 'groups:\n- name: board\n  rules:\n'
        sed -n 's/^ *"expr": \(".*"\),$/\1/p' "$CHECKOUT/packaging/monitoring/grafana.json" | sed 's/\$__rate_interval/5m/g; s/\$[a-z]*/.*/g' |
            awk '{ printf "  - record: board:panel%d\n    expr: %s\n", NR, $0 }'
    } >"$E2E_WORK/board.yml"
    if promtool check rules "$E2E_WORK/board.yml" >"$E2E_WORK/promtool.out" 2>&1; then pass 'metrics: questions of the board'; else
        fail 'metrics: questions of the board'
        show_tail "$E2E_WORK/promtool.out"
    fi
}

# The board and the alerts ask for nothing that a broker does not give. This one has no tiered storage, and no copies from another region.
metrics_boards() {
    grep -hoE '(rocketmq|crocket)_[a-z0-9_]+' "$CHECKOUT/packaging/monitoring/grafana.json" "$CHECKOUT/packaging/monitoring/alerts.yml" |
        sed -E 's/_(bucket|sum|count)$//; /^crocket_(tier|mirror)_/d' | sort -u >"$E2E_WORK/wanted"
    metrics_names "$E2E_WORK/scrape" >"$E2E_WORK/found"
    same_lines 'metrics: names of the board and the alerts' "$E2E_WORK/wanted" "$E2E_WORK/found"
    metrics_expressions
    metrics_twice
}

# The names of the program rocketmq-exporter, while the server runs.
metrics_exporter() {
    local unknown
    "$CROCKET" admin updateBrokerConfig -n "$NAMESRV" -b "127.0.0.1:$BROKER_PORT" -k metricsExporterNames -v EXPORTER >"$E2E_WORK/config.out" 2>&1 &&
        metrics_scrape || { fail 'metrics: other names'; show_tail "$E2E_WORK/config.out"; return; }
    awk -F '\t' '/^[^#]/ && $3 == "" { print $1 }' "$CHECKOUT/tests/harness/data/exporter.tsv" | sort >"$E2E_WORK/wanted"
    metrics_names "$E2E_WORK/scrape" >"$E2E_WORK/found"
    same_lines 'metrics: names of rocketmq-exporter' "$E2E_WORK/wanted" "$E2E_WORK/found"
    awk -F '\t' '/^[^#]/ { print $1, "gauge", $2 }' "$CHECKOUT/tests/harness/data/exporter.tsv" | sort >"$E2E_WORK/wanted"
    metrics_shape "$E2E_WORK/scrape" >"$E2E_WORK/found"
    unknown=$(comm -13 "$E2E_WORK/wanted" "$E2E_WORK/found")
    same 'metrics: labels of rocketmq-exporter' '' "$unknown"
    metrics_twice ' under other names'
    metrics_values <<'END'
offset_of_a_topic 1000 rocketmq_producer_offset topic="counted"
offset_of_a_group 1000 rocketmq_consumer_offset topic="counted" group="counted_group"
messages_left_for_a_group 0 rocketmq_group_diff topic="counted" group="counted_group" countOfOnlineConsumers="1"
END
    "$CROCKET" admin updateBrokerConfig -n "$NAMESRV" -b "127.0.0.1:$BROKER_PORT" -k metricsExporterNames -v BROKER >"$E2E_WORK/config.out" 2>&1 ||
        fail 'metrics: the usual names again'
}

# metrics_gets NAME PATTERN: in one of the next requests, as the metrics of a server may take several.
metrics_gets() {
    if wait_until 30 grep -q "$2" "$E2E_WORK/collected"; then pass "$1"; else
        fail "$1"
        show_tail "$E2E_WORK/collected"
    fi
}

# metrics_push NAME DIR SCHEME CERTIFICATES [key=value ...]: a collector of OpenTelemetry gets them.
metrics_push() {
    local name="metrics, $1:" dir=$2 port=$((NAMESRV_PORT + 2)) target=$3://127.0.0.1:$((NAMESRV_PORT + 2)) certificates=$4 pid
    shift 4
    rm -f "$E2E_WORK/collected"
    "$E2E_BUILD/collector/bin/python" "$E2E_DIR/metrics/collector.py" "$port" "$E2E_WORK/collected" $certificates >"$E2E_WORK/collector.out" 2>&1 &
    pid=$!
    remember_pid $pid
    server_start crocket "$dir" metricsExporterType=OTLP_GRPC "metricsGrpcExporterTarget=$target" \
        metricsGrpcExporterHeader=Token:e2e metricGrpcExporterIntervalInMills=300 "$@" || { fail "$name the server starts"; return; }
    wait_until 30 test -s "$E2E_WORK/collected"
    same "$name a header" 'token e2e' "$(head -n 1 "$E2E_WORK/collected")"
    metrics_gets "$name a gauge" '^rocketmq_timing_messages - gauge .*topic=timed[^ ]* 10$'
    [ -z "${METRICS_DELTA:-}" ] || metrics_add_up "$name"
    metrics_gets "$name a histogram" '^crocket_flush_latency milliseconds histogram '
    if server_stop crocket "$dir"; then pass "$name the server ends well"; else fail "$name the server ends well"; fi
    kill -9 $pid
    wait $pid 2>/dev/null
    forget_pid $pid
}

metrics_collected() { grep -q "^rocketmq_messages_in_total - sum .*topic=timed.* $1\$" "$E2E_WORK/collected"; }

# metrics_add_up NAME: what the collector got in several requests is the number of messages.
metrics_add_up() {
    "$CROCKET" send timed -n "$NAMESRV" -m 1 -m 2 -m 3 >/dev/null && wait_until 30 metrics_collected 3 &&
        "$CROCKET" send timed -n "$NAMESRV" -m 4 -m 5 >/dev/null
    if wait_until 30 metrics_collected 5; then pass "$1 what was added adds up"; else
        fail "$1 what was added adds up"
        grep messages_in_total "$E2E_WORK/collected"
    fi
}

# Both sides show certificates; connections to RocketMQ's servers stay plain.
metrics_push_by_tls() {
    local certs=$E2E_WORK/collector-certs
    "$CROCKET" cert server 127.0.0.1 --name collector --dir "$certs" >/dev/null && "$CROCKET" cert client broker --dir "$certs" >/dev/null
    metrics_push 'a collector with TLS' "$1" https "$certs" tls.client.trustCertPath="$certs/ca.pem" tls.client.checkHost=true \
        tls.client.certPath="$certs/broker.pem" tls.client.keyPath="$certs/broker-key.pem"
}

metrics_are_logged() { "$E2E_BUILD/collector/bin/python" "$E2E_DIR/metrics/logged.py" "$1" >"$E2E_WORK/logged" && grep -q crocket_flush_latency "$E2E_WORK/logged"; }

# metrics_log DIR: the same as lines of the log.
metrics_log() {
    server_start crocket "$1" metricsExporterType=LOG metricLoggingExporterIntervalInMills=300 || { fail 'metrics, the log: the server starts'; return; }
    wait_until 30 metrics_are_logged "$1.run/crocket.err"
    same 'metrics, the log: a gauge' 10 "$(sed -n 's/^rocketmq_timing_messages - gauge .*topic=timed //p' "$E2E_WORK/logged" | head -n 1)"
    same 'metrics, the log: a histogram' yes "$(grep -q '^crocket_flush_latency milliseconds histogram ' "$E2E_WORK/logged" && echo yes)"
    if server_stop crocket "$1"; then pass 'metrics, the log: the server ends well'; else fail 'metrics, the log: the server ends well'; fi
}

part_metrics() {
    local kind=$1 dir=$E2E_WORK/metrics
    build_java
    server_start "$kind" "$dir" metricsExporterType=PROM metricsPromExporterHost=127.0.0.1 metricsPromExporterPort=$((NAMESRV_PORT + 2)) \
        transactionCheckInterval=60000 || { fail 'metrics: the server starts'; return; }
    metrics_load >"$E2E_WORK/load.out" 2>&1 || { fail 'metrics: clients send and consume'; show_tail "$E2E_WORK/load.out"; return; }
    wait_until 30 metrics_have_clients
    metrics_scrape || { fail 'metrics: they are served'; return; }
    awk -F '\t' '/^[^#]/ { print $1, $2, $3 }' "$CHECKOUT/tests/harness/data/metrics.tsv" | sort >"$E2E_WORK/wanted"
    metrics_shape "$E2E_WORK/scrape" >"$E2E_WORK/found"
    same_lines 'metrics: names, types and labels' "$E2E_WORK/wanted" "$E2E_WORK/found"
    metrics_values <<'END'
messages_that_came_in 1000 rocketmq_messages_in_total topic="counted"
messages_that_went_out 1000 rocketmq_messages_out_total topic="counted" consumer_group="counted_group"
messages_that_wait_for_their_level 5 rocketmq_messages_in_total topic="SCHEDULE_TOPIC_XXXX"
messages_that_wait_for_their_time 10 rocketmq_timing_messages topic="timed"
messages_whose_time_came 40 rocketmq_timer_dequeue_total topic="due"
undecided_transactions 10 rocketmq_half_messages topic="half"
committed_transactions 50 rocketmq_commit_messages_total topic="committed"
consumers 1 rocketmq_consumer_connections consumer_group="counted_group" language="java"
END
    [ "$kind" = oracle ] || { metrics_boards && metrics_exporter; }
    metrics_end_clients
    if server_stop "$kind" "$dir"; then pass 'metrics: the server ends well'; else fail 'metrics: the server ends well'; fi
    [ "$kind" = crocket ] || return 0
    python_install "$E2E_BUILD/collector" "$E2E_DIR/metrics/requirements.txt" >"$E2E_WORK/pip.out" 2>&1 || { fail 'metrics: the collector is installed'; show_tail "$E2E_WORK/pip.out"; return; }
    metrics_push 'a collector' "$dir" http ''
    METRICS_DELTA=yes metrics_push 'a collector of deltas' "$dir" http '' metricsInDelta=true
    metrics_push_by_tls "$dir"
    metrics_log "$dir"
}

# metrics_quick_load: messages of several kinds; a consumer and a producer stay connected.
metrics_quick_load() {
    local topic log=$E2E_WORK/metrics-consumer
    for topic in counted timed noise; do "$CROCKET" admin updateTopic -n "$NAMESRV" -c "$E2E_CLUSTER" -t $topic -r 4 -w 4 || return; done
    "$CROCKET" admin updateSubGroup -n "$NAMESRV" -c "$E2E_CLUSTER" -g counted_group || return
    clib_produce topic=counted count=1000 kind=batch &&
        "$CROCKET" send timed -n "$NAMESRV" --delay 1h $(printf -- '-m %s ' 1 2 3 4 5 6 7 8 9 10) &&
        "$CROCKET" bench produce -n "$NAMESRV" -t committed --transaction --count 50 &&
        "$CROCKET" bench timer -n "$NAMESRV" -t due --count 40 --delay 2 &&
        "$CROCKET" bench consume -n "$NAMESRV" --pop -t committed -g pop_group --count 50 || return
    clib_join "$log" consumer clib_run topic=counted group=counted_group
    METRICS_CLIENTS=$CLIB_PID
    "$E2E_WORK/clib-produce" namesrvAddr="$NAMESRV" topic=noise kind=keep seconds=600 acked="$E2E_WORK/noise" >"$E2E_WORK/producer.out" 2>&1 &
    METRICS_CLIENTS="$METRICS_CLIENTS $!"
    remember_pid $!
    wait_until 60 clib_all "$log" 0 1000
}

quick_metrics() {
    local kind=$1 dir=$E2E_WORK/metrics
    step 'metrics: programs are built' clib_build produce consume || return
    step 'metrics: the server starts' server_start "$kind" "$dir" metricsExporterType=PROM metricsPromExporterHost=127.0.0.1 \
        metricsPromExporterPort=$((NAMESRV_PORT + 2)) || return
    step 'metrics: clients send and consume' metrics_quick_load || return
    wait_until 30 metrics_have_clients
    awk -F '\t' '/^[^#]/ { print $1, $2, $3 }' "$CHECKOUT/tests/harness/data/metrics.tsv" | sort >"$E2E_WORK/wanted"
    metrics_shape "$E2E_WORK/scrape" >"$E2E_WORK/found"
    same_lines 'metrics: names, types and labels' "$E2E_WORK/wanted" "$E2E_WORK/found"
    metrics_values <<'END'
messages_that_came_in 1000 rocketmq_messages_in_total topic="counted"
messages_that_went_out 1000 rocketmq_messages_out_total topic="counted" consumer_group="counted_group"
messages_that_wait_for_their_time 10 rocketmq_timing_messages topic="timed"
committed_transactions 50 rocketmq_commit_messages_total topic="committed"
END
    metrics_boards
    metrics_end_clients
    step 'metrics: the server ends well' server_stop "$kind" "$dir"
    step 'metrics: the collector is installed' python_install "$E2E_BUILD/collector" "$E2E_DIR/metrics/requirements.txt" || return
    METRICS_DELTA=yes metrics_push 'a collector' "$dir" http '' metricsInDelta=true
}
