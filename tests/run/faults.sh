# The parts fault and cluster of "./dev test". Sourced by ./dev, whose functions it uses.
# shellcheck shell=sh disable=SC2034,SC2154

# fault_run NAME PROGRAM OPTION...: not counted where the machine lacks what the program needs.
# Its port lies below those that the kernel gives to connections: one of them would keep the server from starting.
fault_run() {
    name=$1
    program=$2
    shift 2
    log=build/fault-$(printf '%s' "$name" | tr ' ' '-').log
    "build/$preset/tests/$program" --crocket "$CROCKET" --data build/fault --port $((${CROCKET_E2E_PORT_BASE:-29000} + 911)) \
        "$@" >"$log" 2>&1
    code=$?
    if [ $code -eq 77 ]; then
        say "fault, $name: cannot be done on this machine: $(grep '^kill_cycles' "$log")"
        return
    fi
    if [ $code -eq 0 ]; then fault_good=$((fault_good + 1)); else
        fault_bad=$((fault_bad + 1))
        tail -n 40 "$log"
        say "fault, $name:" >>"$failures"
        again '^(kill_cycles|crowd):' "$log"
    fi
    say "fault, $name: $(tail -n 1 "$log")"
}

flood_server() {
    tests/fault/flood.sh --crocket "$CROCKET" --data build/flood --port $((${CROCKET_E2E_PORT_BASE:-29000} + 911)) --seconds 6 --core 25 --busy >"$log" 2>&1
}

# A quarter of a core, so that there is enough left for the producers. With a second try, as other programs may have held up the machine.
flood_test() {
    log=build/fault-flood.log
    flood_server
    code=$?
    if [ $code -eq 1 ]; then
        grep '^flood:' "$log"
        say 'fault, more messages than a server can take: second try'
        flood_server
        code=$?
    fi
    case $code in
    0) fault_good=$((fault_good + 1)) ;;
    77) ;;
    *)
        fault_bad=$((fault_bad + 1))
        tail -n 40 "$log"
        say "fault, more messages than a server can take:" >>"$failures"
        again '^flood:' "$log"
        ;;
    esac
    say "fault, more messages than a server can take: $(tail -n 1 "$log")"
}

test_fault() {
    preset=$1
    fault_good=0
    fault_bad=0
    configure_and_build "$preset" fault_kill crowd crocket
    CROCKET=$root/build/$preset/crocket
    # Sanitizers reserve more memory than there is.
    memory=$([ "$preset" = dev ] && echo 256 || echo 0)
    # Other tests use the processors: the time of sends says little.
    set -- crowd --idle 1000 --slow 100 --factor 100 --memory "$memory"
    if [ "$CROCKET_TEST_ALL" = yes ]; then
        fault_run "kill -9, synchronous flush" fault_kill --cycles 10 --fresh 5
        fault_run "kill -9, asynchronous flush" fault_kill --cycles 6 --fresh 6 --async
        fault_run "loss of power" fault_kill --cycles 6 --fresh 6 --power ext4
        fault_run "loss of power, control" fault_kill --cycles 6 --fresh 6 --power ext4 --async
        fault_run "clients that do not behave" "$@" --seconds 10
        flood_test
    else
        fault_run "kill -9, synchronous flush" fault_kill --cycles 3 --fresh 3
        fault_run "loss of power" fault_kill --cycles 3 --fresh 3 --power ext4
        fault_run "clients that do not behave" "$@" --seconds 4
    fi
    count $fault_good $fault_bad fault
}

# scenario_test LABEL TRIES NAME [OPTION...]: a scenario with the executable $CROCKET. Those that measure time get a second try, as other
# programs may have held up the machine.
scenario_test() {
    label=$1 tries=$2
    shift 2
    log=build/$(printf '%s' "$label" | tr -s ', ' '-').log
    logged "$log" campaign "$@"
    code=$?
    if [ $code -eq 1 ] && [ "$tries" -gt 1 ]; then
        say "$label: second try"
        logged "$log" campaign "$@"
        code=$?
    fi
    case $code in
    0) count "$(awk '/^[0-9]+ passed, 0 failed/ { n = $1 } END { print n ? n : 1 }' "$log")" 0 "$label" ;;
    77) say "$label: cannot be done on this machine" ;;
    *)
        count 0 1 "$label"
        again "^FAIL|WRONG|^      |^$1: |^dev: " "$log"
        ;;
    esac
}

test_cluster() {
    configure_and_build "$1" crocket
    CROCKET=$root/build/$1/crocket
    programs=$1 # the clients of this scenario have the sanitizer, too
    if [ "$CROCKET_TEST_ALL" = yes ]; then
        set -- --cycles 4 --longest-ms 4000 --fault kill --fault freeze --fault unplug --fault isolate --fault full --fault eio
    else
        set -- --cycles 2 --longest-ms 2000 --fault kill --fault isolate
    fi
    scenario_test cluster 1 cluster --results '' "$@"
    programs=dev # Python loads libcrocket, and has no sanitizer
    scenario_test 'cluster, campaign' 1 matrix full-stop:cluster rolling-restart:cluster master-dies:acting-slave
    [ "$CROCKET_TEST_ALL" = yes ] || return 0
    scenario_test 'cluster, more of the campaign' 1 matrix expiry-with-tier partition replace-machines
    for part in disk card processor; do scenario_test "cluster, slow $part" 2 half-dead "$part" --short; done
    scenario_test 'cluster, lanes' 1 lanes
    scenario_test 'cluster, troubles' 2 troubles --short certificate-expires slave-killed subscriptions-differ
}
