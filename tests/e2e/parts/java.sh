# The JUnit suite with the Java client, and the same client's ordinary work with binary headers. Sourced by run.sh.

costs java 100 90 70 12

# java_junit LOG [TESTS [OPTION...]], java_tests NAME LOG [TESTS [OPTION...]]: the suite of the Java client against NAMESRV.
java_junit() { java_target junit_run "$E2E_JAVA" "$@"; }
java_tests() {
    local name=$1
    shift
    java_target junit "$name" "$E2E_JAVA" "$@"
}
java_target() { CROCKET_E2E_NAMESRV=$NAMESRV CROCKET_E2E_CLUSTER=$E2E_CLUSTER CROCKET_E2E_BROKER=$E2E_BROKER "$@"; }

# java_suite KIND: the client of ROCKETMQ_VERSION against a new server.
java_suite() {
    local kind=$1 name="java $ROCKETMQ_VERSION:" dir=$E2E_WORK/java-$ROCKETMQ_VERSION
    build_java
    # Java's broker asks about decided messages too while their op message is not written.
    server_start "$kind" "$dir" transactionCheckInterval=2000 transactionTimeOut=2000 transactionOpBatchInterval=500 || { fail "$name the server starts"; return; }
    java_tests "$name suite of rocketmq-client" "$dir.log" '!SqlFilterTest' # the part filter has it
    [ "$kind" = oracle ] || java_tests "$name a group changes between pops and pulls" "$dir-modes.log" ChangeOfMode
    [ "$kind" = oracle ] || java_tests "$name a deployment changes a subscription" "$dir-tags.log" ChangeOfTags
    # One release shows it.
    [ "$kind" != oracle ] && [ "$ROCKETMQ_VERSION" != "$ROCKETMQ_NEWEST" ] || java_tests "$name binary headers" "$dir-binary.log" \
        SyncSendTest,AsyncSendTest,BatchSendTest,PullConsumerTest,PushConcurrentTest -Drocketmq.serialize.type=ROCKETMQ
    if server_stop "$kind" "$dir"; then pass "$name the server ends well"; else fail "$name the server ends well"; fi
}

# The oracle is one release, so it gets the client of that release.
part_java() {
    java_suite "$1"
    [ "$1" = oracle ] || [ "$ROCKETMQ_VERSION" = "$ROCKETMQ_NEWEST" ] || with_rocketmq "$ROCKETMQ_NEWEST" java_suite "$1"
}

# Each feature once, with the newest client on a server that has all of them on.
JAVA_QUICK='SyncSendTest#answersWith*,SyncSendTest#firstSend*,AsyncSendTest#every*,OnewaySendTest#all*,BatchSendTest#becomes*,LargeMessageTest#compressed*
TimerTest#comesWhen*,TimerTest#whatIsTakenBack*,TransactionTest#commit*,TransactionTest#undecided*,RequestReplyTest#requester*
RetryAndDeadLetterTest#afterTheLast*,RetryAndDeadLetterTest#delayLevels*
PushConcurrentTest#members*,PushOrderlyTest#keeps*,BroadcastTest#every*,PullConsumerTest#results*,LitePullTest#subscribes*,PopTest#pushConsumerIn*,PopTest#anUnack*,ChangeOfMode#aPush*
TagFilterTest#alternatives*,ChangeOfTags#aDeploymentAdds*,SqlFilterTest#pushConsumers*,OffsetsTest#resetWhileTheGroupIsOnline,QueryTest#findsBy*,AdminTest#oneMessage*,AdminTest#consumeStats*
NewestFeatures#urgent*,NewestFeatures#liteTopicsCome*,LightQueues#oneMessage*,BatchTopicTest#pushConsumer*,CompactionTest#readFrom*'

java_quick() {
    local kind=$1 dir=$E2E_WORK/java
    build_java
    # shellcheck disable=SC2086
    step 'java: the server starts' server_start "$kind" "$dir" $SDK_SETTINGS recallMessageEnable=false || return
    java_tests "java: each feature once, with the client of $ROCKETMQ_VERSION" "$dir.log" "$(printf %s "$JAVA_QUICK" | tr '\n' ,)"
    java_tests 'java: binary headers' "$dir-binary.log" 'SyncSendTest#answersWith*,PushConcurrentTest#members*' -Drocketmq.serialize.type=ROCKETMQ
    step 'java: the server ends well' server_stop "$kind" "$dir"
}

quick_java() { with_rocketmq "$ROCKETMQ_NEWEST" java_quick "$1"; }
