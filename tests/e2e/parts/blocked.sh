# A message blocks an ordered queue of real consumers: it is found and skipped, and they go on. Sourced by run.sh.

costs blocked 200 65 25 12

blocked_proof() {
    local step=$1
    shift
    CROCKET=$CROCKET NAMESRV_ADDR=$NAMESRV harness_python "$E2E_DIR/blocked/proof.py" "$step" "$E2E_WORK/blocked" "$@"
}

# blocked_consumer NAME: takes the place of the shell.
blocked_consumer() {
    local mended=$E2E_WORK/blocked/mended
    case $1 in
    java*) JAVA_RUN='exec' java_run Blocked topic="$1" mended="$mended" ;;
    go*) HOME=$E2E_BUILD/home exec "$E2E_WORK/go-blocked" "$NAMESRV" "$1" "$mended" ;;
    sdk*) sdk_program Blocked "$1" "$mended" ;;
    *) NAMESRV_ADDR=$NAMESRV PYTHONPATH=$E2E_WORK/blocked LD_LIBRARY_PATH=$(clib_library) exec python3 -B "$E2E_DIR/blocked/consumer.py" "$1" "$mended" ;;
    esac
}

blocked_start() {
    local name
    CONSOLE_PORT=$((NAMESRV_PORT + 2))
    build_java
    sdk_build_java
    mkdir -p "$E2E_WORK/blocked"
    cp -R "$CHECKOUT/python/crocket" "$E2E_WORK/blocked" && cp "$CHECKOUT/include/crocket/crocket.h" "$E2E_WORK/blocked/crocket"
    E2E_CONSOLE_PORT=$CONSOLE_PORT step 'blocked: the server starts' server_start crocket "$E2E_WORK/blocked/store" grpcServerPort="$GRPC_PORT" || return
    step 'blocked: messages wait behind one that fails' blocked_proof prepare "$@" || return
    for name in "$@"; do
        blocked_consumer "$name" >"$E2E_WORK/blocked/$name.log" 2>&1 &
        E2E_PIDS="$E2E_PIDS $!"
    done
}

blocked_cure() {
    step 'blocked: it is skipped' blocked_proof skip "$@" &&
        step 'blocked: the consumers go on, in order' blocked_proof goes_on "$@"
}

quick_blocked() {
    [ "$1" = crocket ] || return 0
    blocked_start java sdk python python_full && blocked_cure java sdk python python_full
    kill_leftovers
}

part_blocked() {
    [ "$1" = crocket ] || return 0
    set -- java java_full go go_full sdk python python_full
    (cd "$E2E_DIR/go" && go build -buildvcs=false -o "$E2E_WORK/go-blocked" ./blocked) || die 'the consumer in Go does not build'
    if blocked_start slow limited paused paged sdk_wide java_reset_full go_reset_full python_reset_full "$@"; then
        step 'blocked: the doctor names it, and no slow, limited or paused consumer' blocked_proof found paged "$@"
        step 'blocked: of several queues in one batch it names one, whose skip frees all' blocked_proof frees_others sdk_wide
        step 'blocked: a reset reaches a consumer whose cache is full' blocked_proof reset java_reset_full go_reset_full python_reset_full
        console_browses 'its pages skip a message, and mark it when it is resent' blocked paged ${CROCKET_E2E_PICTURES:+"$CROCKET_E2E_PICTURES"}
        blocked_cure "$@" && step 'blocked: they get the dead letter again' blocked_proof resend "$@"
    fi
    kill_leftovers
}
