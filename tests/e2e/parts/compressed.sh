# A stream topic that libcrocket has filled with compressed batches, read by every client and from RocketMQ's broker. Sourced by run.sh.
# The long form adds the applications of clients/, and the library of the release in CROCKET_OLDER. CROCKET_E2E_TEST: only these applications.

costs compressed 150 80 40 25

COMPRESSED_SETTINGS='enablePropertyFilter=true mappedFileSizeCommitLog=8388608 mapperFileSizeBatchConsumeQueue=920 maxHashSlotNum=1000 maxIndexNum=2000'
COMPRESSED_ROWS='java4 java5 go java-sdk go-sdk python-sdk node python http'

# compressed_start KIND DIR [SETTING...]
# shellcheck disable=SC2086
compressed_start() { server_start "$@" $COMPRESSED_SETTINGS 'messageDelayLevel=1s 1s 1s 1s'; }

# compressed_fill DIR: no body is compressed by itself in this format, so each frame of zstd in the log is a batch.
compressed_fill() {
    local frames
    "$CROCKET" create topic clicks --stream --queues 2 -n "$NAMESRV" && clib_produce topic=clicks count=3000 kind=tags || return
    frames=$(cat "$1"/commitlog/* | LC_ALL=C grep -a -o "$(printf '\050\265\057\375')" | wc -l)
    echo "$frames batches"
    [ "$frames" -ge 3 ]
}

# compressed_retries_one GROUP [ARGUMENT...]: the messages 0 and 1999 fail once. All others of their batches come only once.
compressed_retries_one() {
    local out=$E2E_WORK/$1.out group=$1
    shift
    clib_consume topic=clicks group="$group" fail=1999 level=1 seconds=2 expected=3000 "$@" >"$out" || return
    set -- "$(grep -c '^failed' "$out")" "$(awk 'NF == 4' "$out" | wc -l)" "$(awk 'NF == 4 { print $4 }' "$out" | sort -u | wc -l)"
    echo "$1 failed, $2 came, $3 different ones"
    [ "$*" = '2 3000 3000' ]
}

# compressed_in_c NAME GROUP: the groups are new, and their names begin so.
compressed_in_c() {
    step "$1 retries single messages" compressed_retries_one "$2_all"
    step "$1 reads by tag" clib_gets 1000 topic=clicks group="$2_tag" tags=tag1
}

compressed_in_java() {
    step "$1 reads all" java_run ConsumeAll topic=clicks group="$2_all" expected=3000
    step "$1 reads by tag" java_run ConsumeAll topic=clicks group="$2_tag" tags=tag1 expected=1000
}

compressed_from_crocket() {
    build_java
    step 'compressed: programs are built' clib_build produce consume || return
    step 'compressed: the server starts' compressed_start crocket "$1" grpcServerPort="$GRPC_PORT" httpPort=$((GRPC_PORT + 1)) || return
    step 'compressed: libcrocket sends batches' compressed_fill "$1" || return
    compressed_in_c 'compressed: libcrocket' c
    step 'compressed: libcrocket pops' compressed_retries_one c_pop popConsumer=true popped=1
    compressed_in_java 'compressed: Java' java
}

compressed_from_rocketmq() {
    step 'compressed: the server stops' server_stop crocket "$1" || return
    step "compressed: RocketMQ's broker opens the store" compressed_start oracle "$1" || return
    compressed_in_java "compressed: from RocketMQ's broker, Java" later_java
    compressed_in_c "compressed: from RocketMQ's broker, libcrocket" later_c
    server_kill oracle "$1"
}

compressed_applications() {
    local row
    for row; do "$E2E_DIR/clients/build.sh" "$row" || return; done
    clib_python_package "$E2E_WORK/python" &&
        CROCKET=$CROCKET CROCKET_E2E_BUILD=$E2E_BUILD NAMESRV_ADDR=$NAMESRV PYTHONPATH=$CHECKOUT/tests:$E2E_WORK/python \
            python3 -B "$E2E_DIR/compressed/proof.py" "$E2E_WORK" "$GRPC_PORT" $((GRPC_PORT + 1)) "$@"
}

compressed_build_older() {
    local CROCKET=$CROCKET_OLDER
    clib_build consume && ldd "$E2E_WORK/clib-consume" | grep -F "$(dirname "$CROCKET")/libcrocket"
}

compressed_older_library() {
    [ -n "${CROCKET_OLDER:-}" ] || { skip 'compressed: the older libcrocket' 'no released executable in CROCKET_OLDER'; return; }
    step 'compressed: a consumer is built with the older libcrocket' compressed_build_older && compressed_in_c 'compressed: the older libcrocket' older
    clib_build consume
}

quick_compressed() {
    [ "$1" = crocket ] || return 0
    compressed_from_crocket "$E2E_WORK/store" && compressed_from_rocketmq "$E2E_WORK/store"
}

part_compressed() {
    [ "$1" = crocket ] || return 0
    compressed_from_crocket "$E2E_WORK/store" || return
    compressed_older_library
    # shellcheck disable=SC2086
    step 'compressed: the applications read what Python has sent' compressed_applications ${CROCKET_E2E_TEST:-$COMPRESSED_ROWS}
    compressed_from_rocketmq "$E2E_WORK/store"
}
