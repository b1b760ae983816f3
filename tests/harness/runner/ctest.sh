# Runs the tests in $chosen with ctest, and counts them. Sourced by ./dev, whose functions it uses.
# shellcheck shell=sh disable=SC2034,SC2120,SC2154,SC2046,SC2086

# listed [OPTION...]: names of tests, one in each line, as $chosen has them.
listed() { ctest --test-dir "build/$preset" -N "$@" | sed -n 's/^ *Test *#[0-9]*: //p'; }

# files_in_memory: the quick run does not wait for disks where there is room in memory. All tests together take less than 1 GB of it.
files_in_memory() {
    [ "$CROCKET_TEST_ALL" = no ] && [ -z "${TMPDIR:-}" ] && [ "$(df -Pk /dev/shm 2>/dev/null | awk 'END { print $4 + 0 }')" -gt 4000000 ] || return 0
    memory_folder=$(mktemp -d /dev/shm/crocket.XXXXXX) || return 0
    trap 'rm -rf "$memory_folder"' EXIT
    trap 'exit 130' INT TERM HUP
    chmod 1777 "$memory_folder" # as /tmp: some tests are other users
    export TMPDIR="$memory_folder"
}

# ctest_of NAMES: a job of ctest is a tenth of a core (schedule.cmake), so each core is booked once.
ctest_of() {
    steady env CROCKET_OPEN_TO="$(cat "$root/tests/harness/data/open-to")" ctest --test-dir "build/$preset" --output-on-failure --no-tests=error -j "${CTEST_PARALLEL_LEVEL:-$(($(nproc) * 10))}" \
        -I "0,0,0,$(listed | grep -nxF "$1" | cut -d: -f1 | paste -sd, -)"
}

# run_and_count: tests that have only missed get a second try, alone. One that judge has not seen pass or skip has failed.
run_and_count() {
    ctest_log=$results/$preset-tests.log
    ended_before=$(wc -l <"$ended")
    noting logged "$ctest_log" ctest_of "$chosen"
    note_retries
    for name in $missed; do
        noting logged "$ctest_log.alone" ctest_of "$name"
        cat "$ctest_log.alone" >>"$ctest_log"
    done
    bad=$(say "$chosen" | grep -vxF "$(cut -d' ' -f1 "$ended")")
    count "$(awk -v before="$ended_before" 'NR > before { n += $2 } END { print n + 0 }' "$ended")" "$(say "$bad" | grep -c .)" tests
    [ -z "$bad" ] || again "$FAILURE_LINES" "$ctest_log"
    for name in $bad; do say "FAIL  $name: its output is in $ctest_log"; done >>"$failures"
}

test_chosen() {
    install_for_chosen
    case "$(say "$chosen" | grep -c .) $chosen" in
    '0 ') ;;
    '1 '*/test_*) # built soonest without the other tests of its module
        target=$(say "$chosen" | tr / _)
        build_configured "$preset" "$target"
        count_test "$chosen" "$results/$preset-tests.log" "build/$preset/tests/$target"
        ;;
    *)
        build_for_chosen
        files_in_memory
        [ -z "$chosen" ] || run_and_count
        ;;
    esac
}
