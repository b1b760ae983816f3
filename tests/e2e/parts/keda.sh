# The query of examples/keda/scaled-object.yaml, in a real Prometheus that scrapes a cluster of three. Sourced by run.sh.

costs keda 25 5

part_keda() {
    [ "$1" = crocket ] && has_programs keda "${PROMETHEUS:-prometheus}" || return 0
    step 'keda: the query counts each unfinished task once' "$CHECKOUT/tests/harness/run" "$CROCKET" "$E2E_DIR/keda/proof.py" \
        "$(realpath "$(clib_library)/libcrocket.so")"
}
