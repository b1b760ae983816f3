# libcrocket's consumers, alone and in groups with Java's. Sourced by run.sh after clib.sh, whose functions it uses.
#
# All members of a group write to one file, a line for each message before it counts as consumed: MEMBER QUEUE OFFSET NUMBER. So the
# file tells who got what, and in which order.

costs clib_consume 79 13

clib_consume() { "$E2E_WORK/clib-consume" namesrvAddr="$NAMESRV" consumeFromWhere=CONSUME_FROM_FIRST_OFFSET mqClientApiTimeout=20000 "$@"; }

# clib_join LOG NAME COMMAND...: a member in the background. Leaves its process id in CLIB_PID.
clib_join() {
    local log=$1 name=$2
    shift 2
    JAVA_RUN=exec "$@" name="$name" >>"$log" 2>>"$log.err" &
    CLIB_PID=$!
    remember_pid $CLIB_PID
}
clib_run() { exec "$E2E_WORK/clib-consume" namesrvAddr="$NAMESRV" consumeFromWhere=CONSUME_FROM_FIRST_OFFSET mqClientApiTimeout=20000 "$@"; }

clib_leave() { # PID SIGNAL
    kill -"$2" "$1" 2>/dev/null
    wait "$1" 2>/dev/null
    forget_pid "$1"
}

# clib_all LOG FIRST COUNT: these messages have come, however often.
clib_all() {
    [ "$(awk -v first="$2" -v end=$(($2 + $3)) 'NF == 4 && $4 >= first && $4 < end && !seen[$4]++ { n++ } END { print n + 0 }' "$1")" = "$3" ]
}

# clib_shares LOG FIRST COUNT SHARES: each of these messages came once, and each queue to one member. SHARES: how many queues the members
# have, the most first, as Java's rule gives them.
clib_shares() {
    awk -v first="$2" -v end=$(($2 + $3)) '
        NF == 4 && $4 >= first && $4 < end {
            twice += seen[$4]++ > 0
            if (($2 in owner) && owner[$2] != $1) torn++
            if (!($2 in owner)) queues[$1]++
            owner[$2] = $1
        }
        END { if (twice || torn) print "overlap"; for (m in queues) print queues[m] }' "$1" | sort -rn | tr '\n' ' ' | grep -qx "$4 "
}

# clib_settles LOG TOPIC SHARES: sends messages until some are shared so. CLIB_NEXT counts them.
clib_settles() {
    local tries=0
    while [ $tries -lt 90 ]; do
        clib_produce topic="$2" count=80 first=$CLIB_NEXT kind=sync >>"$1.sent" 2>&1 || return 1
        CLIB_NEXT=$((CLIB_NEXT + 80))
        wait_until 20 clib_all "$1" $((CLIB_NEXT - 80)) 80 || { say "messages from $((CLIB_NEXT - 80)) on do not come"; return 1; }
        clib_shares "$1" $((CLIB_NEXT - 80)) 80 "$3" && return 0
        tries=$((tries + 1))
        sleep 0.3
    done
    say "the queues are not shared as $3"
    return 1
}

# clib_in_order LOG: no message came before the one ahead of it in its queue.
clib_in_order() {
    awk 'NF == 4 { if ($3 > last[$2] + 0) { print "queue " $2 ": " $3 " came where " last[$2] + 0 " was next"; bad = 1 } if ($3 >= last[$2]) last[$2] = $3 + 1 } END { exit bad }' "$1"
}

# clib_group TOPIC ORDERLY SIGNAL: two members of ours and one of Java's share 8 queues. Then one of ours ends by that signal while
# messages come.
clib_group() {
    local topic=$1 log=$E2E_WORK/clib-$1.log ours java other producer
    CLIB_NEXT=0
    : >"$log"
    clib_join "$log" java java_run GroupMember topic="$topic" group="$topic" orderly="$2" pause=1
    java=$CLIB_PID
    clib_join "$log" ours clib_run topic="$topic" group="$topic" orderly="$2" pause=1
    ours=$CLIB_PID
    clib_join "$log" other clib_run topic="$topic" group="$topic" orderly="$2" pause=1
    other=$CLIB_PID
    step "clib_consume: $topic: three members share the queues" clib_settles "$log" "$topic" '3 3 2'
    clib_produce topic="$topic" count=4000 first=$CLIB_NEXT kind=sync >>"$log.sent" 2>&1 &
    producer=$!
    sleep 0.5
    clib_leave "$other" "$3"
    wait $producer
    CLIB_NEXT=$((CLIB_NEXT + 4000))
    step "clib_consume: $topic: two go on" clib_settles "$log" "$topic" '4 4'
    step "clib_consume: $topic: nothing is lost" wait_until 30 clib_all "$log" 0 $CLIB_NEXT
    [ "$2" = false ] || step "clib_consume: $topic: in order" clib_in_order "$log"
    clib_leave "$ours" TERM
    clib_leave "$java" KILL
}

# By the names that members compare, the queues of a static topic belong to no broker.
clib_static() {
    local log=$E2E_WORK/clib-static.log java ours
    CLIB_NEXT=0
    : >"$log"
    "$CROCKET" admin updateStaticTopic -n "$NAMESRV" -t clib_static -qn 8 -b "$E2E_BROKER,other" >"$log.err" 2>&1
    clib_join "$log" java java_run GroupMember topic=clib_static group=clib_static
    java=$CLIB_PID
    clib_join "$log" ours clib_run topic=clib_static group=clib_static
    ours=$CLIB_PID
    step 'clib_consume: members of both clients share the queues of a static topic' clib_settles "$log" clib_static '4 4' || show_tail "$log.err"
    clib_leave "$ours" TERM
    clib_leave "$java" KILL
}

# clib_gets COUNT SETTING...: a consumer gets so many different messages.
clib_gets() {
    local count=$1 got
    shift
    got=$(clib_consume "$@" seconds=2 expected="$count" 2>>"$E2E_WORK/clib-consume.err" | awk 'NF == 4 && !seen[$4]++ { n++ } END { print n + 0 }')
    [ "$got" = "$count" ] || { say "$got messages came, not $count"; return 1; }
}

clib_consume_case() { "$E2E_WORK/clib-consume_cases" namesrv="$NAMESRV" topic=clib_read case="$1"; }

# All at once, as they mostly wait.
clib_ways() {
    local pids= pid failed=0
    clib_gets 900 topic=clib_read group=clib_handler fail=100 level=1 & pids="$pids $!"
    clib_gets 300 topic=clib_read group=clib_tags tags='tag1 || none' & pids="$pids $!"
    clib_gets 600 topic=clib_read group=clib_sql sql="TAGS <> 'tag1'" & pids="$pids $!"
    clib_gets 900 topic=clib_read group=clib_polls way=poll & pids="$pids $!"
    clib_gets 900 topic=clib_read group=clib_says way=pending & pids="$pids $!"
    clib_gets 0 topic=clib_read group=clib_dead fail=1 maxReconsumeTimes=0 seconds=10 & pids="$pids $!"
    clib_gets 900 topic=clib_read group=clib_all messageModel=BROADCASTING instanceName=clib localOffsetStoreDir="$E2E_WORK/clib-offsets" & pids="$pids $!"
    for pid in $pids; do wait "$pid" || failed=1; done
    return $failed
}

# clib_pops GROUP COUNT SETTING...: the same by pop.
clib_pops() {
    local group=$1 count=$2
    shift 2
    "$CROCKET" admin setConsumeMode -n "$NAMESRV" -c "$E2E_CLUSTER" -t clib_read -g "$group" -m POP >>"$E2E_WORK/clib-consume.err" &&
        clib_gets "$count" topic=clib_read group="$group" clientRebalance=false popped=1 popInvisibleTime=10000 "$@"
}

# A member that hangs, and is then killed, has messages that the others get as soon as they are not hidden any more.
clib_pop_killed() {
    local log=$E2E_WORK/clib-hangs.log pid
    "$CROCKET" admin setConsumeMode -n "$NAMESRV" -c "$E2E_CLUSTER" -t clib_read -g clib_pop_killed -m POP >>"$log.err" || return
    clib_join "$log" hangs clib_run topic=clib_read group=clib_pop_killed clientRebalance=false popInvisibleTime=10000 pause=600000
    pid=$CLIB_PID
    wait_until 20 test -s "$log" && clib_leave "$pid" KILL && clib_pops clib_pop_killed 900
}

# The queue goes on behind a dead letter.
clib_dies_in_order() {
    clib_gets 890 topic=clib_read group=clib_order_dead orderly=true fail=90 level=-1 &&
        clib_gets 10 topic='%DLQ%clib_order_dead' group=clib_letters
}

# Those that fail come again after the second that their handler has chosen, or become dead letters.
clib_popping() {
    local pids= pid failed=0
    clib_pops clib_pop 900 fail=100 level=1 & pids="$pids $!"
    clib_pops clib_pop_polls 900 way=poll & pids="$pids $!"
    clib_pops clib_pop_says 900 way=pending & pids="$pids $!"
    clib_pops clib_pop_dead 890 fail=90 level=-1 & pids="$pids $!"
    clib_pop_killed & pids="$pids $!"
    for pid in $pids; do wait "$pid" || failed=1; done
    return $failed
}

# An operator has a consumer handle a message that it has consumed before.
clib_directly() {
    local log=$E2E_WORK/clib-directly.log pid client id ok=1
    clib_join "$log" directly clib_run topic=clib_read group=clib_directly instanceName=clib_directly
    pid=$CLIB_PID
    if wait_until 30 clib_all "$log" 0 900; then
        client=$("$CROCKET" admin consumerConnection -n "$NAMESRV" -g clib_directly | grep -o '[^ ]*@clib_directly' | head -1)
        id=$("$CROCKET" admin queryMsgByKey -n "$NAMESRV" -t clib_read -k key5 | grep -o '[0-9A-F]\{32\}' | head -1)
        "$CROCKET" admin queryMsgById -n "$NAMESRV" -t clib_read -i "$id" -g clib_directly -d "$client" >"$log.answer" 2>&1
        grep -q 'order=false.*consumeResult=CR_SUCCESS' "$log.answer" && [ "$(awk '$4 == 5' "$log" | wc -l)" = 2 ] && ok=0
        [ $ok = 0 ] || show_tail "$log.answer"
    fi
    clib_leave "$pid" TERM
    return $ok
}

clib_again() {
    clib_gets 0 topic=clib_read group=clib_handler &&
        clib_gets 0 topic=clib_read group=clib_all messageModel=BROADCASTING instanceName=clib localOffsetStoreDir="$E2E_WORK/clib-offsets"
}

# ---- where only a proxy is reachable ----

proxied_clib() { NAMESRV=127.0.0.1:$((GRPC_PORT + 1)) "$@"; }

# clib_proxied KIND DIR: Java's proxy has one broker behind it, ours two. All of them have the proxy's address.
clib_proxied() {
    local kind=$1 dir=$2 pids= pid name more= # Java's proxy does not let consumers pop
    if [ "$kind" = crocket ]; then
        more=popped=1
        step 'clib_consume: another broker' clib_other_broker "$kind" "$dir" || return
        step 'clib_consume: a proxy' proxy_start "$dir" || return
    fi
    step 'clib_consume: a topic for all brokers' "$CROCKET" admin updateTopic -n "$NAMESRV" -c "$E2E_CLUSTER" -t clib_proxied -r 4 -w 4
    "$CROCKET" admin setConsumeMode -n "$NAMESRV" -c "$E2E_CLUSTER" -t clib_proxied -g clib_proxied_pop -m POP >>"$E2E_WORK/clib-consume.err"
    step 'clib_consume: messages through a proxy' proxied_clib clib_produce topic=clib_proxied count=900 kind=sync || return
    for name in 'handler fail=100 level=1' 'order orderly=true' 'poll way=poll' "pop clientRebalance=false popInvisibleTime=10000 $more"; do
        # shellcheck disable=SC2086
        proxied_clib clib_gets 900 topic=clib_proxied group=clib_proxied_$name >"$E2E_WORK/clib-proxied.${name%% *}" 2>&1 &
        pids="$pids $!:${name%% *}"
    done
    for pid in $pids; do
        step "clib_consume: consumers behind a proxy, ${pid#*:}" wait "${pid%:*}" || show_tail "$E2E_WORK/clib-proxied.${pid#*:}"
    done
    "$CROCKET" admin updateTopic -n "$NAMESRV" -c "$E2E_CLUSTER" -t clib_halves -r 4 -w 4 -a +message.type=TRANSACTION >>"$E2E_WORK/clib-consume.err"
    step 'clib_consume: transactions through a proxy' proxied_clib clib_case case=transactions topic=clib_halves
    [ "$kind" != crocket ] || step 'clib_consume: the proxy ends well' proxy_stop "$dir"
}
# shellcheck disable=SC2086
clib_other_broker() { E2E_BROKER=other replica_start "$1" "$2-other" $((BROKER_PORT + 100)) $CLIB_CHECKS; }
CLIB_CHECKS='transactionCheckInterval=2000 transactionTimeOut=2000'

part_clib_consume() {
    local kind=$1 dir=$E2E_WORK/clib_consume name proxy=
    local ORACLE_PROXY_MODE=CLUSTER # inside a broker, Java's proxy sends clients of the older protocol to its gRPC port
    [ "$kind" = crocket ] || proxy=grpcServerPort=$GRPC_PORT
    build_java
    step 'clib_consume: programs are built' clib_build produce cases consume consume_cases || return
    # shellcheck disable=SC2086
    step 'clib_consume: the server starts' server_start "$kind" "$dir" enablePropertyFilter=true $CLIB_CHECKS $proxy || return
    step 'clib_consume: topics' java_run Admin topic=clib_shared:8,clib_ordered:8,clib_read:4 || return
    step 'clib_consume: messages' clib_produce topic=clib_read count=900 kind=sync
    clib_group clib_shared false KILL
    clib_group clib_ordered true TERM
    step 'clib_consume: by handlers, tags, SQL, polls, and as a broadcast' clib_ways
    step 'clib_consume: what was consumed does not come again' clib_again
    step 'clib_consume: what failed is a dead letter' clib_gets 900 topic='%DLQ%clib_dead' group=clib_letters
    step 'clib_consume: by pop' clib_popping
    step 'clib_consume: what was popped does not come again' clib_pops clib_pop 0
    step 'clib_consume: a handler makes dead letters of popped messages' clib_gets 10 topic='%DLQ%clib_pop_dead' group=clib_letters
    step 'clib_consume: and in order' clib_dies_in_order
    step 'clib_consume: an operator has a message consumed directly' clib_directly
    for name in positions ends driven; do
        step "clib_consume: $name" clib_consume_case "$name"
    done
    clib_proxied "$kind" "$dir"
    [ "$kind" = crocket ] || step 'clib_consume: another broker' clib_other_broker "$kind" "$dir"
    clib_static
    step 'clib_consume: the server ends well' server_stop "$kind" "$dir"
}
