# Every command of mqadmin 5.5.0, by Java's tool and by "crocket admin", on our server and on Java's: tests/harness/data/mqadmin. Sourced by run.sh.
#
# On Crocket both tools are compared with the record of Java's tool on Java's broker; "run.sh oracle commands" compares that record and
# our tool with the real thing. CROCKET_E2E_RECORD=yes with the oracle writes the record.

costs commands 51 12

COMMANDS_DATA=$CHECKOUT/tests/harness/data/mqadmin

commands_settings() {
    printf '%s\n' enableLmq=true enableMultiDispatch=true traceTopicEnable=true
    echo enabledAppendPropCRC=false # Java's default; the record has the sizes and properties of messages
    access_settings | grep MetadataProvider
}

# commands_controller KIND DIR: a controller without brokers, where its commands look for one.
commands_controller() {
    if [ "$1" = oracle ]; then java_controller_start "$2"; else
        (own_controller "$2" --set controllerDLegerGroup=e2e) >"$2/controller.log" 2>&1 &
        remember_pid $!
    fi
    wait_until 60 commands_controller_leads
}
commands_controller_leads() { "$CROCKET" admin getControllerMetaData -a "127.0.0.1:$((NAMESRV_PORT + 2))" 2>/dev/null | grep -q 'LeaderAddress.*:'; }

# commands_run KIND TOOL: the table of command lines by one tool on a new server.
commands_run() {
    local kind=$1 tool=$2 name=${2##*/} dir out server line write=
    dir=$E2E_WORK/commands-$name
    out=$dir.out
    case $kind in oracle) server=java ;; *) server=crocket ;; esac
    [ "${CROCKET_E2E_RECORD:-no}-$kind-$tool" != yes-oracle-java ] || write=$COMMANDS_DATA/expected.txt
    # shellcheck disable=SC2046 # no setting has a blank
    step "commands: the server for $name starts" server_start "$kind" "$dir" $(commands_settings) || return
    step "commands: the controller for $name starts" commands_controller "$kind" "$dir.run" || return
    mkdir -p "$dir.files"
    (cd "$dir.files" && java_run Commands tool="$tool" server=$server broker="127.0.0.1:$BROKER_PORT" \
        controller="127.0.0.1:$((NAMESRV_PORT + 2))" store="$dir" data="$COMMANDS_DATA" work="$dir.files" \
        write="${write:-$dir.record}") >"$out" 2>&1 || fail "commands: $name ran all lines" "$out"
    while IFS= read -r line; do
        case $line in
        'pass '*) E2E_PASSED=$((E2E_PASSED + 1)) ;; # some hundred
        'FAIL '*) fail "commands: $name on $server: ${line#FAIL }" "$(grep -xF -A1 "run ${line#FAIL }" "$out" | sed -n '2s/^ *//p')" ;;
        '      '*) say "$line" ;;
        esac
    done <"$out"
    say "      $name: $(grep -c '^pass ' "$out") commands as in the record"
    server_stop "$kind" "$dir" || fail "commands: the server for $name ends well"
    kill_leftovers # the controller
}

commands_suite() {
    build_java
    commands_run "$1" java
    commands_run "$1" "$CROCKET"
}

part_commands() { with_rocketmq "$ROCKETMQ_NEWEST" commands_suite "$1"; }

quick_commands() { part_commands "$1"; }
