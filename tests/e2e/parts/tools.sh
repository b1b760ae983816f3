# Crocket's own tools as scripts use them: exit codes, what is printed where, files of every kind. Sourced by run.sh.

costs tools 100 90 12 1

# gives NAME STATUS PATTERN COMMAND...: the command ends with that exit status, and what it prints has a line for the extended regular
# expression.
gives() {
    local name=$1 status=$2 pattern=$3 out=$E2E_WORK/tools.out got
    shift 3
    "$@" >"$out" 2>&1 </dev/null
    got=$?
    if [ $got -ne "$status" ]; then
        fail "tools: $name" "exit status $got, not $status"
    elif ! grep -Eq -- "$pattern" "$out"; then
        fail "tools: $name" "missing: $pattern"
    else
        pass "tools: $name"
        return 0
    fi
    show_tail "$out"
}

# into FILE COMMAND...: standard output goes there. FILE "-": it is closed.
into() {
    local file=$1
    shift
    if [ "$file" = - ]; then "$@" >&-; else "$@" >"$file"; fi
}

tools_report_lost_output() {
    local dir=$1 line
    while read -r line; do
        # shellcheck disable=SC2086
        gives "a full disk: $line" 1 'could not be written|cannot write' into /dev/full "$CROCKET" $line
    done <<END
--help
admin help
admin topicList
admin topicList --json
send tools -m hi
tail tools --from-beginning --count 1
store stats $dir
store export $dir
store dump $dir
bench produce -t toolsbench --count 10
END
    gives 'a command of mqadmin without admin' 2 'write crocket admin topicList' "$CROCKET" topicList
    gives 'no standard output' 1 'could not be written' into - "$CROCKET" admin topicList
}

# tools_state: what the server holds, as its tools tell it.
tools_state() {
    local line
    while read -r line; do
        # shellcheck disable=SC2086
        "$CROCKET" admin $line 2>&1 | grep -v TPS
    done <<END
topicList
topicStatus -t tools
topicRoute -t tools
getBrokerConfig -c $E2E_CLUSTER
getNamesrvConfig
getConsumerConfig -g tools_group
consumerProgress -g tools_group
updateOrderConf -t tools -m get
listUser -c $E2E_CLUSTER
listAcl -c $E2E_CLUSTER
END
}

# Every command that changes something tells what it would do, and does nothing.
tools_dry_run() {
    local line broker=127.0.0.1:$BROKER_PORT
    printf 'tools 16 4\n' >"$E2E_WORK/tools.topics"
    printf '[{"groupName":"tools_group","retryMaxTimes":3}]' >"$E2E_WORK/tools.groups"
    gives 'a group to look at' 0 success "$CROCKET" admin updateSubGroup -b "$broker" -g tools_group
    gives 'offsets to look at' 0 . "$CROCKET" admin resetOffsetByTime -g tools_group -t tools -s 0
    gives 'a user to look at' 0 success "$CROCKET" admin createUser -b "$broker" -u tools -p secret
    gives 'a policy to look at' 0 success "$CROCKET" admin createAcl -b "$broker" -s User:tools -r Topic:tools -a Pub -d Allow
    tools_state >"$E2E_WORK/tools.before"
    while read -r line; do
        # shellcheck disable=SC2086
        gives "a dry run: $line" 0 '^Dry run: nothing w' "$CROCKET" admin $line --dry-run
    done <<END
updateTopic -c $E2E_CLUSTER -t tools -r 2 -o true
updateTopicList -b $broker -f $E2E_WORK/tools.topics
updateTopicPerm -c $E2E_CLUSTER -t tools -p 4
updateOrderConf -t tools -m put -v $E2E_BROKER:4
deleteTopic -c $E2E_CLUSTER -t tools
updateSubGroup -c $E2E_CLUSTER -g tools_group -r 3
updateSubGroupList -b $broker -f $E2E_WORK/tools.groups
deleteSubGroup -c $E2E_CLUSTER -g tools_group -r true
setConsumeMode -b $broker -t tools -g tools_group -m POP
resetOffsetByTime -g tools_group -t tools -s now
skipAccumulatedMessage -g tools_group -t tools
cloneGroupOffset -s tools_group -d tools_other -t tools -o true
updateBrokerConfig -b $broker -k defaultQueryMaxNum -v 7
updateNamesrvConfig -k orderMessageEnable -v true
updateKvConfig -s tools -k colour -v blue
deleteKvConfig -s tools -k colour
wipeWritePerm -b $E2E_BROKER
addWritePerm -b $E2E_BROKER
cleanExpiredCQ -b $broker
deleteExpiredCommitLog -b $broker
cleanUnusedTopic -b $broker
updateColdDataFlowCtrGroupConfig -b $broker -g tools_group -v 1000
removeColdDataFlowCtrGroupConfig -b $broker -g tools_group
setCommitLogReadAheadMode -b $broker -m 1
rocksDBConfigToJson -b $broker
createUser -b $broker -u other -p secret
updateUser -b $broker -u tools -t Super
createAcl -b $broker -s User:tools -r Topic:other -a Pub -d Allow
updateAcl -b $broker -s User:tools -r Topic:tools -a Sub -d Allow
copyAcl -f $broker -t $broker
copyUser -f $broker -t $broker
deleteUser -b $broker -u tools
deleteAcl -b $broker -s User:tools
sendMessage -t tools -p hello
checkMsgSendRT -t tools -a 3
sendMsgStatus -b $E2E_BROKER
clusterRT -a 3
END
    tools_state >"$E2E_WORK/tools.after"
    # shellcheck disable=SC2016
    gives 'dry runs leave everything as it was' 0 '^the same$' \
        sh -c 'diff "$1" "$2" && echo the same' sh "$E2E_WORK/tools.before" "$E2E_WORK/tools.after"
}

# Without a terminal nobody can be asked: setsid takes it away.
tools_contexts() {
    local file=$E2E_WORK/config/crocket/contexts.json
    export XDG_CONFIG_HOME=$E2E_WORK/config
    unset NAMESRV_ADDR
    gives 'a context is added' 0 'context e2e is' "$CROCKET" context add e2e -n "$NAMESRV" --protected
    gives 'a context that is away' 0 '' "$CROCKET" context add away -n 127.0.0.1:1
    gives 'contexts are private' 0 '^600$' stat -c %a "$file"
    gives 'a context by its option' 0 '^tools$' "$CROCKET" admin topicList --context e2e
    gives 'a context by its variable' 0 '^tools$' env CROCKET_CONTEXT=e2e "$CROCKET" admin topicList
    gives 'a context that nobody knows' 2 'no context "prod"' "$CROCKET" admin topicList --context prod
    gives 'a context in use' 0 '' "$CROCKET" context use away
    gives 'contexts are listed' 0 '^\* +away +127.0.0.1:1' "$CROCKET" context list
    gives 'the context in use is asked' 1 '127.0.0.1:1' "$CROCKET" admin topicList
    gives 'servers on the command line go before a context' 0 '^tools$' "$CROCKET" admin topicList -n "$NAMESRV"
    gives 'NAMESRV_ADDR goes before the context in use' 0 '^tools$' env NAMESRV_ADDR="$NAMESRV" "$CROCKET" admin topicList
    gives 'a context by its option goes before NAMESRV_ADDR' 1 '127.0.0.1:1' \
        env NAMESRV_ADDR="$NAMESRV" "$CROCKET" admin topicList --context away
    gives 'a protected context refuses scripts' 1 'context e2e is protected' \
        setsid -w "$CROCKET" admin updateKvConfig -s tools -k a -v b --context e2e
    gives 'the text of a message is no option' 1 'context e2e is protected' setsid -w "$CROCKET" send tools -m --yes --context e2e
    gives 'a dry run needs no leave' 0 '^Dry run' setsid -w "$CROCKET" admin updateKvConfig -s tools -k a -v b --context e2e --dry-run
    gives 'a person types its name' 0 'create or update kv config' \
        on_terminal 0.3 "e2e$(printf '\n_')" "$CROCKET admin updateKvConfig -s tools -k a -v b --context e2e"
    gives 'a person types another name' 1 'not the name of the context' \
        on_terminal 0.3 "prod$(printf '\n_')" "$CROCKET admin updateKvConfig -s tools -k a -v b --context e2e"
    gives 'a context before the subcommand' 0 '^tools$' "$CROCKET" --context e2e admin topicList
    gives 'scripts say yes' 0 'SEND_OK' setsid -w "$CROCKET" send tools -m hi --context e2e --yes
    gives 'a context is removed' 0 '' "$CROCKET" context remove away
    unset XDG_CONFIG_HOME
    export NAMESRV_ADDR=$NAMESRV
}

# on_terminal SECONDS KEYS COMMAND: what the command writes to a terminal on which the keys are pressed after that time.
on_terminal() { (sleep "$1"; printf %s "$2"; sleep 0.3) | script -qec "$3" /dev/null; }

# Until it prints something: completion gives up quickly, which a busy machine may make it do.
soon() {
    local text='' try
    for try in $(seq 200); do
        text=$("$@")
        [ -z "$text" ] || break
    done
    printf '%s\n' "$text"
}

# It may take a while until it has begun.
killed_top() {
    local seconds text
    for seconds in 1 5 20; do
        text=$(on_terminal 0 '' "$CROCKET top & sleep $seconds; kill \$!; wait \$!")
        case $text in *'1049h'*) break ;; esac
    done
    printf '%s\n' "$text"
}

tools_live() {
    local words='"$1" completion words crocket'
    gives 'top once' 0 '^tools +[0-9.]+ +[0-9]+' "$CROCKET" top --once
    gives 'top as JSON' 0 '"topics":\[.*"topic":"tools"' "$CROCKET" top --json
    gives 'top needs a terminal' 1 'needs a terminal' "$CROCKET" top
    gives 'top on a terminal, until q' 0 'by lag' on_terminal 0.3 lq "$CROCKET top"
    gives 'top gives the terminal back' 0 '\[\?1049l' on_terminal 0.3 q "$CROCKET top"
    gives 'top gives it back when it is killed' 0 '\[\?1049l' killed_top
    gives 'a command is repeated' 124 '^tools$' timeout 3 "$CROCKET" admin topicList --watch 1
    gives 'a command is repeated on a terminal' 0 'topicList, every 1 s' on_terminal 0.3 q "$CROCKET admin topicList --watch 1"
    # shellcheck disable=SC2016
    gives 'commands are completed' 0 '^topicStatus' soon sh -c "$words admin topicSt" sh "$CROCKET"
    gives 'options are completed' 0 '^--clusterName' soon sh -c "$words admin deleteTopic --cl" sh "$CROCKET"
    gives 'topics are completed' 0 '^tools$' soon sh -c "$words admin topicStatus -t to" sh "$CROCKET"
    gives 'topics are completed behind tail' 0 '^tools$' soon sh -c "$words tail to" sh "$CROCKET"
    gives 'groups are completed' 0 '^tools_group$' soon sh -c "$words admin consumerProgress -g tools" sh "$CROCKET"
    gives 'bash completes' 0 "^127.0.0.1:$BROKER_PORT\$" soon bash -c 'eval "$("$1" completion bash)"
        COMP_LINE="$1 admin brokerStatus -b 12" COMP_POINT=${#COMP_LINE} COMP_WORDS=("$1") COMP_WORDBREAKS=" "
        _crocket; echo "$COMPREPLY"' bash "$CROCKET"
}

# The name server hears of it after the controller has decided.
broker_is_master() {
    "$CROCKET" admin getSyncStateSet -a "$1" -b "$E2E_BROKER" 2>/dev/null | grep -q '^InSyncReplica' &&
        "$CROCKET" admin clusterList 2>/dev/null | grep -q " $E2E_BROKER "
}

# The same with a controller, which has one broker only.
tools_dry_run_controller() {
    local dir=$E2E_WORK/tools-controlled controller=127.0.0.1:$((NAMESRV_PORT + 2)) line
    mkdir -p "$dir"
    printf 'controllerDLegerGroup=e2e\ncontrollerDLegerPeers=n0-%s\ncontrollerDLegerSelfId=n0\n' "$controller" >"$dir/controller.conf"
    "$CROCKET" controller -c "$dir/controller.conf" --listen 127.0.0.1 --data "$dir/controller" >"$dir/controller.log" 2>&1 &
    remember_pid $!
    server_start crocket "$dir/broker" enableControllerMode=true "controllerAddr=$controller" &&
        wait_until 30 broker_is_master "$controller" || { fail 'tools: a broker with a controller'; return; }
    while read -r line; do
        # shellcheck disable=SC2086
        gives "a dry run: $line" 0 '^Dry run: nothing w' "$CROCKET" admin $line --dry-run
    done <<END
electMaster -a $controller -c $E2E_CLUSTER -bn $E2E_BROKER -b 1
cleanBrokerMetadata -a $controller -bn $E2E_BROKER -l
updateControllerConfig -a $controller -k scanNotActiveBrokerInterval -v 1000
END
    gives 'a dry run tells what would fail' 1 'no other broker' "$CROCKET" admin switchMaster -b "$E2E_BROKER" --dry-run
    gives 'a dry run restarts nothing' 1 'all brokers of' "$CROCKET" admin rollingRestart -r 'touch {}' --dry-run
    gives 'the broker is still there' 0 '^InSyncReplica' "$CROCKET" admin getSyncStateSet -a "$controller" -b "$E2E_BROKER"
    server_stop crocket "$dir/broker"
}

part_tools() {
    local kind=$1 dir=$E2E_WORK/tools
    server_start "$kind" "$dir" || { fail 'tools: the server starts'; return; }
    export NAMESRV_ADDR=$NAMESRV
    gives 'a message is sent' 0 'SEND_OK' "$CROCKET" send tools -m hello
    gives 'the doctor finds a cluster well' 0 'Nothing found|^note +the disk' "$CROCKET" doctor
    gives 'the doctor finds a name server that is away' 1 '^PROBLEM +the name server 127.0.0.1:1 does not respond' \
        "$CROCKET" doctor -n "$NAMESRV;127.0.0.1:1"
    tools_report_lost_output "$dir"
    tools_dry_run
    tools_contexts
    tools_live
    if server_stop "$kind" "$dir"; then pass 'tools: the server ends well'; else fail 'tools: the server ends well'; fi
    [ "$kind" = oracle ] || tools_dry_run_controller
    unset NAMESRV_ADDR
}

quick_tools() {
    local kind=$1 dir=$E2E_WORK/tools
    step 'tools: the server starts' server_start "$kind" "$dir" || return
    export NAMESRV_ADDR=$NAMESRV
    gives 'a message is sent' 0 'SEND_OK' "$CROCKET" send tools -m hello
    gives 'the doctor finds a cluster well' 0 'Nothing found|^note +the disk' "$CROCKET" doctor
    gives 'a full disk' 1 'could not be written|cannot write' into /dev/full "$CROCKET" admin topicList
    tools_dry_run
    tools_contexts
    tools_live
    unset NAMESRV_ADDR
    step 'tools: the server ends well' server_stop "$kind" "$dir"
}
