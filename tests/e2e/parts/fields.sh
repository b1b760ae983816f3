# Header fields that are missing, sent twice, empty or of another type, compared with what Java's servers answer: tests/e2e/fields. Sourced by run.sh.
# CROCKET_E2E_RECORD=yes with the oracle writes the record.

costs fields 4 1

fields_compare() {
    local kind=$1 dir=$E2E_WORK/fields what=compare
    [ "${CROCKET_E2E_RECORD:-no}-$kind" != yes-oracle ] || what=write
    step 'fields: the server starts' server_start "$kind" "$dir" enableLmq=true enableMultiDispatch=true autoCreateSubscriptionGroup=true || return
    step 'fields: the answers are those of the record' harness_python "$E2E_DIR/fields/fields.py" $what "$BROKER_PORT" "$NAMESRV_PORT"
    step 'fields: the server ends well' server_stop "$kind" "$dir"
}

part_fields() {
    [ "$1" = crocket ] || with_rocketmq "$ROCKETMQ_NEWEST" build_java
    with_rocketmq "$ROCKETMQ_NEWEST" fields_compare "$1"
}

quick_fields() { part_fields "$1"; }
