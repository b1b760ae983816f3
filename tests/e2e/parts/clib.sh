# libcrocket: its producers against the server under test, read back by the Java client. Sourced by run.sh after exchange.sh, whose step it uses.

costs clib 100 90 50 2

# clib_library: the folder with libcrocket.so that belongs to the executable, or the newest build's.
clib_library() {
    local dir
    for dir in "$(dirname "$CROCKET")" "$CHECKOUT/build/release" "$CHECKOUT/build/dev"; do
        [ ! -e "$dir/libcrocket.so" ] || { printf '%s\n' "$dir"; return; }
    done
    return 1
}

# clib_build PROGRAM...: as an application would be, into E2E_WORK. CLIB_CFLAGS: for a library with a sanitizer.
clib_build() {
    local lib program
    lib=$(clib_library) || { say 'libcrocket.so is not built: ./dev build makes it'; return 1; }
    for program; do
        # shellcheck disable=SC2086
        cc -std=gnu23 -Wall -Werror ${CLIB_CFLAGS:-} -I"$CHECKOUT/include" -o "$E2E_WORK/clib-$program" "$E2E_DIR/clib/$program.c" \
            -L"$lib" -lcrocket "-Wl,-rpath,$lib" || return 1
    done
}

clib_produce() { "$E2E_WORK/clib-produce" namesrvAddr="$NAMESRV" sendMsgTimeout=30000 "$@"; }
clib_case() { "$E2E_WORK/clib-cases" namesrv="$NAMESRV" "$@"; }
clib_ordered() { clib_case case=ordered topic=clib_ordered >"$E2E_WORK/clib.chosen"; }

# The manual's first program, word for word.
clib_first() {
    local lib
    lib=$(clib_library)
    sed -n '/^```c$/,/^```$/{/^```/d;p;}' "$CHECKOUT/docs/c-client.md" | sed '/^}$/q' >"$E2E_WORK/clib-first.c"
    # shellcheck disable=SC2086
    cc ${CLIB_CFLAGS:-} -I"$CHECKOUT/include" -o "$E2E_WORK/clib-first" "$E2E_WORK/clib-first.c" -L"$lib" -lcrocket "-Wl,-rpath,$lib" &&
        NAMESRV_ADDR=$NAMESRV "$E2E_WORK/clib-first" | grep '^sent [0-9A-F]*$'
}

# clib_sends KIND [SETTING...]: 2000 messages, each of which Java's consumer gets once and byte for byte.
clib_sends() {
    local kind=$1 name="clib: 2000 messages, $*"
    shift
    step "$name" clib_produce topic="clib_$kind" count=2000 kind="$kind" "$@" &&
        step "$name, come once" java_run ConsumeAll topic="clib_$kind" group="clib_${kind}_group" expected=2000
}

# Java's client unpacks them.
clib_unpacked() {
    mqadmin consumeMessage -t clib_packed -c 100 >"$E2E_WORK/clib.packed"
    [ "$(grep -c 'BODY: the same line again and again, the same line' "$E2E_WORK/clib.packed")" = 3 ] || { cut -c1-200 "$E2E_WORK/clib.packed"; return 1; }
}

# clib_packing TOPIC ATTRIBUTES [ARGUMENT...]
clib_packing() {
    local topic=$1 attributes=$2 side
    shift 2
    for side in alone packed; do
        "$CROCKET" admin updateTopic -n "$NAMESRV" -c "$E2E_CLUSTER" -t "${topic}_$side" -r 1 -w 1 -a "$attributes" || return
    done
    "$E2E_WORK/clib-packing" namesrvAddr="$NAMESRV" sendMsgTimeout=30000 topic="$topic" "$@"
}

clib_packing_is_invisible() {
    step 'clib: packed messages are stored as single ones' clib_packing clib_same +message.type=NORMAL
    step 'clib: a compaction topic refuses the same ones' clib_packing clib_compacted +cleanup.policy=COMPACTION read=false
}

clib_requests() {
    local log=$E2E_WORK/clib-replier.log pid
    JAVA_RUN=exec java_run Replier topic=clib_requests group=clib_replier >"$log" 2>&1 &
    pid=$!
    remember_pid $pid
    wait_until 60 grep -q ready "$log"
    step 'clib: requests and replies' clib_case case=requests topic=clib_requests || show_tail "$log"
    kill -9 $pid
    forget_pid $pid
    wait $pid 2>/dev/null
}

# clib_outlives KIND DIR: thousands of messages are under way when the server dies. All are stored in the end, some perhaps twice.
clib_outlives() {
    local pid count=300000 log=$E2E_WORK/clib-outlives.log
    clib_produce topic=clib_outlives count=$count kind=async retryTimesWhenSendFailed=1000 >"$log" 2>&1 &
    pid=$!
    remember_pid $pid
    sleep 1
    # shellcheck disable=SC2086
    kill -0 $pid && server_kill "$1" "$2" && server_start "$1" "$2" && wait $pid || { show_tail "$log"; return 1; }
    forget_pid $pid
    # shellcheck disable=SC2046
    set -- $("$CROCKET" tail clib_outlives -n "$NAMESRV" --from-beginning --end --format '%k\n' | sort | uniq -c | awk '{ n++; twice += $1 > 1 } END { print n, twice + 0 }')
    echo "$1 messages, $2 of them twice"
    [ "$1" = $count ]
}

part_clib() {
    local kind=$1 dir=$E2E_WORK/clib
    build_java
    step 'clib: programs are built' clib_build produce cases packing || return
    step 'clib: the server starts' server_start "$kind" "$dir" transactionCheckInterval=2000 transactionTimeOut=2000 \
        recallMessageEnable=true || return
    step 'clib: topics' java_run Admin topic=clib_sync:4,clib_async:4,clib_oneway:4,clib_batch:4,clib_delayed:4,clib_ordered:7,clib_packed:1 || return
    step "clib: the manual's first program" clib_first
    clib_sends sync
    clib_sends async
    clib_sends oneway
    clib_sends batch
    clib_sends delayed
    step 'clib: messages packed with ZLIB, LZ4 and ZSTD' clib_case case=packed topic=clib_packed &&
        step 'clib: Java unpacks them' clib_unpacked
    step 'clib: messages with a sharding key' clib_ordered &&
        step 'clib: they are in the queues that Java chooses' java_run SameQueues topic=clib_ordered chosen="$E2E_WORK/clib.chosen"
    clib_packing_is_invisible
    step 'clib: transactions' clib_case case=transactions topic=clib_transactions &&
        step 'clib: those that were committed come' java_run ConsumeAll topic=clib_transactions group=clib_transactions_group expected=2
    step 'clib: a producer leaves transactions open' clib_case case=abandons group=clib_restarted topic=clib_abandoned &&
        step 'clib: the next one is asked before it sends' clib_case case=answers group=clib_restarted &&
        step 'clib: and commits them' java_run ConsumeAll topic=clib_abandoned group=clib_abandoned_group expected=2
    step 'clib: delayed messages are recalled' clib_case case=recalls topic=clib_recalls &&
        step 'clib: the other one comes' java_run ConsumeAll topic=clib_recalls group=clib_recalls_group expected=1
    clib_requests
    step 'clib: topics, groups and offsets' clib_case case=topics topic=clib_made
    step 'clib: a thousand producers' clib_case case=many topic=clib_many
    step 'clib: the server dies while many messages are under way' clib_outlives "$kind" "$dir"
    step 'clib: the server ends well' server_stop "$kind" "$dir"
}

# ---- the short form, for all parts of the library: without Java ----

clib_quick_topics() {
    local topic
    for topic in clib_async clib_batch clib_delayed clib_recalls clib_transactions clib_read; do
        "$CROCKET" admin updateTopic -n "$NAMESRV" -c "$E2E_CLUSTER" -t $topic -r 4 -w 4 || return
    done
}

# clib_python_package FOLDER: the package as it is in the checkout, with the library that belongs to the executable.
clib_python_package() {
    mkdir -p "$1" && cp -R "$CHECKOUT/python/crocket" "$1" && cp "$CHECKOUT/include/crocket/crocket.h" "$1/crocket" &&
        cp -L "$(clib_library)/libcrocket.so" "$1/crocket"
}

clib_quick_python() {
    local folder=$E2E_WORK/python
    # shellcheck disable=SC2086
    clib_python_package "$folder" &&
        (cd / && PYTHONPATH=$folder NAMESRV_ADDR=$NAMESRV env $CLIB_ENV python3 "$clib_python_files/suite.py" "$@")
}

quick_clib() {
    local kind=$1 dir=$E2E_WORK/clib way
    step 'clib: programs are built' clib_build produce cases consume packing || return
    # shellcheck disable=SC2086
    step 'clib: the server starts' server_start "$kind" "$dir" $SDK_SETTINGS || return
    step 'clib: topics' clib_quick_topics || return
    step "clib: the manual's first program" clib_first
    for way in async batch delayed; do
        step "clib: 900 messages, $way" clib_produce topic=clib_$way count=900 kind=$way &&
            step "clib: 900 messages, $way, come once" clib_gets 900 topic=clib_$way group=clib_${way}_group
    done
    clib_packing_is_invisible
    step 'clib: transactions' clib_case case=transactions topic=clib_transactions &&
        step 'clib: those that were committed come' clib_gets 2 topic=clib_transactions group=clib_transactions_group
    step 'clib: delayed messages are recalled' clib_case case=recalls topic=clib_recalls &&
        step 'clib: the other one comes' clib_gets 1 topic=clib_recalls group=clib_recalls_group
    step 'clib: topics, groups and offsets' clib_case case=topics topic=clib_made
    step 'clib: messages to read' clib_produce topic=clib_read count=900 kind=sync
    step 'clib: by handlers, tags, SQL, polls, and as a broadcast' clib_ways
    step 'clib: by pop' clib_pops clib_pop 900 fail=100 level=1
    step 'clib: the package for Python' clib_quick_python Cases.test_what_is_sent_comes Asyncio
    step 'clib: a program in C with librocketmq.so' clib_quick_older
    step 'clib: the server dies while many messages are under way' clib_outlives "$kind" "$dir"
    step 'clib: the server ends well' server_stop "$kind" "$dir"
}
clib_quick_older() {
    "$CROCKET" admin updateTopic -n "$NAMESRV" -c "$E2E_CLUSTER" -t clib_older -r 7 -w 7 && clib_older_symbols && clib_older_program
}
