# The parts fault and cluster of "./dev test". Sourced by ./dev, whose functions it uses.
# shellcheck shell=sh disable=SC2034,SC2154

# fault_run NAME PROGRAM OPTION...: its port lies below those that the kernel gives to connections: one of them would keep the server from starting.
fault_run() {
    name="fault, $1" program=$2
    shift 2
    log=build/$(printf '%s' "$name" | tr -s ', ' '-').log
    run_test "$name" "$log" "$program" --crocket "$CROCKET" --data build/fault --port $((${CROCKET_E2E_PORT_BASE:-29000} + 911)) "$@" >/dev/null
    case $? in
    0) fault_good=$((fault_good + 1)) ;;
    77) ;;
    *)
        fault_bad=$((fault_bad + 1))
        tail -n 40 "$log"
        say "$name:" >>"$failures"
        again '^(kill_cycles|crowd|flood|missed|judge):| ends by SIG' "$log"
        ;;
    esac
    say "$name: $(tail -n 1 "$log")"
}

test_fault() {
    preset=$1
    fault_good=0
    fault_bad=0
    configure_and_build "$preset" fault_kill crowd crocket
    CROCKET=$root/build/$preset/crocket
    killer=build/$preset/tests/fault_kill
    # Sanitizers reserve more memory than there is.
    memory=$([ "$preset" = dev ] && echo 256 || echo 0)
    # Other tests use the processors: the time of sends says little.
    set -- "build/$preset/tests/crowd" --idle 1000 --slow 100 --factor 100 --memory "$memory"
    if [ "$CROCKET_TEST_ALL" = yes ]; then
        fault_run "kill -9, synchronous flush" "$killer" --cycles 10 --fresh 5
        fault_run "kill -9, asynchronous flush" "$killer" --cycles 6 --fresh 6 --async
        fault_run "loss of power" "$killer" --cycles 6 --fresh 6 --power ext4
        fault_run "loss of power, control" "$killer" --cycles 6 --fresh 6 --power ext4 --async
        fault_run "clients that do not behave" "$@" --seconds 10
        # A quarter of a core, so that there is enough left for the producers.
        fault_run "more messages than a server can take" tests/fault/flood.sh --seconds 6 --core 25 --busy
    else
        fault_run "kill -9, synchronous flush" "$killer" --cycles 3 --fresh 3
        fault_run "loss of power" "$killer" --cycles 3 --fresh 3 --power ext4
        fault_run "clients that do not behave" "$@" --seconds 4
    fi
    count $fault_good $fault_bad fault
}

# scenario_test LABEL NAME [OPTION...]: a scenario with the executable $CROCKET.
scenario_test() {
    label=$1
    shift
    log=build/$(printf '%s' "$label" | tr -s ', ' '-').log
    run_test "$label" "$log" env CROCKET="$CROCKET" CROCKET_PROGRAMS="$programs" ./dev campaign "$@"
    case $? in
    0) count "$(awk '/^[0-9]+ passed, 0 failed/ { n = $1 } END { print n ? n : 1 }' "$log")" 0 "$label" ;;
    77) ;;
    *)
        count 0 1 "$label"
        again "^FAIL|WRONG|^      |^($1|dev|missed|judge): | ends by SIG" "$log"
        ;;
    esac
}

test_cluster() {
    can_run cluster python ip nft setarch || return 0
    configure_and_build "$1" crocket
    CROCKET=$root/build/$1/crocket
    programs=$1 # the clients of this scenario have the sanitizer, too
    if [ "$CROCKET_TEST_ALL" = yes ]; then
        set -- --cycles 4 --longest-ms 4000 --fault kill --fault freeze --fault unplug --fault isolate --fault full --fault eio
    else
        set -- --cycles 2 --longest-ms 2000 --fault kill --fault isolate
    fi
    scenario_test cluster cluster --results '' "$@"
    programs=dev # Python loads libcrocket, and has no sanitizer
    scenario_test 'cluster, campaign' matrix full-stop:cluster rolling-restart:cluster master-dies:acting-slave
    [ "$CROCKET_TEST_ALL" = yes ] || return 0
    scenario_test 'cluster, more of the campaign' matrix expiry-with-tier partition replace-machines
    for part in disk card processor; do scenario_test "cluster, slow $part" half-dead "$part" --short; done
    scenario_test 'cluster, lanes' lanes
    scenario_test 'cluster, troubles' troubles --short certificate-expires slave-killed subscriptions-differ
}
