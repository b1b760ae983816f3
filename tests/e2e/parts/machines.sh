# Machines of a --peers cluster come and go: lists in any order, a configuration file with paths, addMachine and removeMachine, unread
# messages of a group whose machine is gone, a second server on the same data. Sourced by run.sh, after cluster.sh.

costs machines 330 75 61 8

machines_address() { echo "127.0.0.$(($1 + 1)):$((NAMESRV_PORT + $1 * 30))"; }

# machines_list NUMBER...: as --peers takes it.
machines_list() {
    local list='' number
    for number; do list=$list,$(machines_address "$number"); done
    echo "${list#,}"
}

# machines_start NUMBER LIST
machines_start() {
    local dir=$E2E_WORK/machines/m$1
    mkdir -p "$dir"
    echo "storePathCommitLog=$dir/disk2/commitlog" >"$dir/broker.conf"
    "$CROCKET" server -c "$dir/broker.conf" --peers "$2" --namesrv-port $((NAMESRV_PORT + $1 * 30)) --broker-port "$BROKER_PORT" \
        --grpc-port "$GRPC_PORT" --console-port -1 --data "$dir/data" --set mappedFileSizeCommitLog=16777216 >>"$dir/log" 2>&1 &
    remember_pid $!
    echo $! >"$dir/pid"
}

machines_end() {
    local pid
    pid=$(cat "$E2E_WORK/machines/m$1/pid")
    kill "$pid" && wait_until 120 pid_is_gone "$pid"
    forget_pid "$pid"
}

machines_are_well() { "$CROCKET" doctor -n "$NAMESRV" >"$E2E_WORK/machines/doctor" && [ "$("$CROCKET" admin clusterList -n "$NAMESRV" | grep -c 'broker-')" = "$1" ]; }

# machines_change COMMAND NUMBER LIST: does what the command asks for, as an operator would.
machines_change() {
    local pipe=$E2E_WORK/machines/pipe line number command
    rm -f "$pipe"
    mkfifo "$pipe"
    "$CROCKET" admin "$1" -n "$NAMESRV" -m "$(machines_address "$2")" -w 1 -t 300 >"$pipe" 2>&1 &
    command=$!
    while read -r line; do
        echo "$line"
        case $line in
        *' its server now'*)
            number=${line%%:*}
            number=$((${number##*.} - 1))
            ;;
        esac
        case $line in
        *': restart its server now'*) machines_end $number && machines_start $number "$3" ;;
        *': start its server now'*) machines_start $number "$3" ;;
        *': stop its server now'*) machines_end $number ;;
        esac
    done <"$pipe"
    wait $command
}

machines_read() { "$CROCKET" tail coming -n "$NAMESRV" --from-beginning --end --raw | sort -un | wc -l; }
machines_have() { [ "$(machines_read)" = "$1" ]; }
machines_send() { seq "$1" "$2" | "$CROCKET" send coming -n "$NAMESRV" -q; }

# machines_run all|quick
machines_run() {
    local name='machines:' number
    NAMESRV=$(machines_list 0 1 2 | tr ',' ';')
    machines_start 0 "$(machines_list 0 1 2)"
    machines_start 1 "$(machines_list 1 0 2)"
    machines_start 2 "$(machines_list 2 0 1)"
    step "$name lists in any order are one cluster" wait_until 120 machines_are_well 9 || return
    step "$name a second server on the same data is refused" refused 'another (server|process) uses' "$CROCKET" server --peers \
        "$(machines_list 0 1 2)" --namesrv-port "$NAMESRV_PORT" --broker-port $((BROKER_PORT + 5)) --console-port -1 \
        --data "$E2E_WORK/machines/m0/data" --listen 127.0.0.9
    "$CROCKET" admin updateTopic -n "$NAMESRV" -c DefaultCluster -t coming >/dev/null
    step "$name messages are taken" machines_send 1 90 || return
    step "$name each broker of a machine has a commit log of its own" machines_have 90
    step "$name a fourth joins" machines_change addMachine 3 "$(machines_list 0 1 2 3)" || return
    if [ "$1" = all ]; then
        step "$name it leaves before its group has a message" machines_change removeMachine 3 "$(machines_list 0 1 2)" || return
        step "$name its group is gone" wait_until 120 machines_are_well 9
        step "$name it joins again" machines_change addMachine 3 "$(machines_list 0 1 2 3)" || return
    fi
    step "$name the cluster is well" wait_until 120 machines_are_well 16
    "$CROCKET" admin updateTopic -n "$NAMESRV" -c DefaultCluster -t coming >/dev/null
    step "$name messages are taken" machines_send 91 290 || return
    step "$name the first one leaves" machines_change removeMachine 0 "$(machines_list 1 2 3)" || return
    NAMESRV=$(machines_list 1 2 3 | tr ',' ';')
    step "$name its group is still there" wait_until 120 machines_are_well 12
    step "$name doctor says that it only delivers" grep -q 'broker-a .* only delivers messages' "$E2E_WORK/machines/doctor"
    step "$name its messages can be read" machines_have 290
    step "$name others take new ones" machines_send 291 350
    step "$name which can be read" machines_have 350
    for number in 1 2 3; do machines_end $number; done
}

# With addresses of their own, where a server does not trust the others from the start.
machines_with_users() {
    local out=$E2E_WORK/machines/growing
    "$E2E_DIR/growing.sh" "$CROCKET" >"$out" 2>&1
    case $? in
    0) pass 'machines: a fourth joins a cluster with users and TLS' ;;
    77) skip 'machines: with users and TLS' 'it needs root, network namespaces and ip' ;;
    *)
        fail 'machines: a fourth joins a cluster with users and TLS'
        show_tail "$out"
        ;;
    esac
}

# Secrets, passwords and certificates change one machine after the other.
machines_rotate() {
    local out=$E2E_WORK/machines/rotating
    build_java
    "$E2E_DIR/rotating.sh" "$CROCKET" >"$out" 2>&1
    case $? in
    0) pass 'machines: new secrets and certificates, in three orders' "$(tail -n 1 "$out")" ;;
    77) skip 'machines: new secrets and certificates' 'it needs root, network namespaces and ip' ;;
    *)
        fail 'machines: new secrets and certificates, in three orders'
        show_tail "$out"
        ;;
    esac
}

# Users are turned on, one machine after the other.
machines_sign() {
    local out=$E2E_WORK/machines/signing name="machines: servers begin to sign with a nonce"
    "$E2E_DIR/signing.sh" "$CROCKET" >"$out" 2>&1
    case $? in
    0) pass "$name" "$(tail -n 1 "$out")" ;;
    77) skip "$name" 'it needs root, network namespaces and ip' ;;
    *)
        fail "$name"
        show_tail "$out"
        ;;
    esac
}

part_machines() {
    if [ "$1" = oracle ]; then
        skip machines 'Java has no such cluster in one program'
    else
        machines_run all
        machines_with_users
        machines_rotate
        machines_sign
    fi
}

quick_machines() { machines_run quick; }
