# What must not be served: bad requests of every feature, against a broker that makes no topics and no groups by itself. Sourced by run.sh.

costs refusals 21 3 16 2

part_refusals() {
    local kind=$1 dir=$E2E_WORK/refusals
    build_java
    server_start "$kind" "$dir" autoCreateTopicEnable=false autoCreateSubscriptionGroup=false recallMessageEnable=true \
        timerMaxDelaySec=60 || { fail 'refusals: the server starts'; return; }
    java_tests 'refusals: bad requests' "$dir.log" RefusedSends,RefusedReads,RefusedPops,RefusedStaticTopics
    if server_stop "$kind" "$dir"; then pass "refusals: the server ends well"; else fail "refusals: the server ends well"; fi
}

# One raw connection goes on after every bad request.
quick_refusals() {
    local kind=$1 dir=$E2E_WORK/refusals
    build_java
    step 'refusals: the server starts' server_start "$kind" "$dir" autoCreateTopicEnable=false autoCreateSubscriptionGroup=false \
        recallMessageEnable=true timerMaxDelaySec=60 || return
    java_tests 'refusals: bad requests' "$dir.log" 'RefusedSends#topic*,RefusedSends#sizes,RefusedSends#headers,RefusedReads#topics*,RefusedPops#forged*'
    step 'refusals: the server ends well' server_stop "$kind" "$dir"
}
