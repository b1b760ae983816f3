# What came with the newest release that the tests know, with its client, also against its broker. Sourced by run.sh after java.sh.

costs newest 17 2

newest_suite() {
    local kind=$1 dir=$E2E_WORK/newest
    build_java
    step "newest: the server starts" server_start "$kind" "$dir" enableLmq=true enableMultiDispatch=true || return
    java_tests "newest: suite of $ROCKETMQ_VERSION" "$dir.log" NewestFeatures
    step "newest: the server stops" server_stop "$kind" "$dir"
}

part_newest() { with_rocketmq "$ROCKETMQ_NEWEST" newest_suite "$1"; }
