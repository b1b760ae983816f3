# examples/debezium and examples/outbox, as they are, with a real PostgreSQL and a cluster whose machines die. Sourced by run.sh.

costs capture 45 25

capture_install() {
    examples_jars debezium examples-debezium && python_install "$E2E_BUILD/capture-python" "$E2E_DIR/capture/requirements.txt"
}

capture_proof() {
    "$E2E_BUILD/capture-python/bin/python" "$CHECKOUT/tests/harness/run" "$CROCKET" "$E2E_DIR/capture/proof.py" \
        "$E2E_BUILD/examples-debezium" "$(realpath "$(clib_library)/libcrocket.so")"
}

part_capture() {
    [ "$1" = crocket ] && has_namespaces capture || return 0
    step 'capture: Debezium and psycopg are installed' capture_install || return
    step 'capture: the copy and the outbox miss nothing, and keep their order, while machines and programs die' capture_proof
}
