# The part unit of "./dev test". Sourced by ./dev, whose functions it uses.
# shellcheck shell=sh disable=SC2034,SC2154

# test_unit PRESET [NAME...]: all unit tests, or those of these names: broker/test_pop, test_pop, or a part of it.
test_unit() {
    preset=$1
    shift
    need python
    if [ $# -gt 0 ]; then
        unit_named "$@"
        return
    fi
    configure_and_build "$preset"
    unit_in_memory
    # ctest lists each; cmocka's own lines show when one fails.
    unit_log=build/$preset-unit.log
    set -- -j "$(unit_jobs)"
    [ "$CROCKET_TEST_ALL" = yes ] || set -- "$@" -LE patient
    unit_run "$@"
    if [ -n "$unit_folder" ]; then
        rm -rf "$unit_folder"
        unset TMPDIR
    fi
}

# Many tests wait, so three run on each processor.
unit_jobs() { say $(($(getconf _NPROCESSORS_ONLN) * 3)); }

# unit_in_memory: the quick run does not wait for disks where there is room in memory. All tests together take less than 1 GB of it.
unit_in_memory() {
    unit_folder=
    [ "$CROCKET_TEST_ALL" = no ] && [ -z "${TMPDIR:-}" ] && [ "$(df -Pk /dev/shm 2>/dev/null | awk 'END { print $4 + 0 }')" -gt 4000000 ] || return 0
    unit_folder=$(mktemp -d /dev/shm/crocket.XXXXXX) || return 0
    trap 'rm -rf "$unit_folder"' EXIT
    trap 'exit 130' INT TERM HUP
    chmod 1777 "$unit_folder" # as /tmp: some tests are other users
    export TMPDIR="$unit_folder"
}

# unit_ctest OPTION...
unit_ctest() { steady ctest --test-dir "build/$preset" --output-on-failure --no-tests=error "$@"; }

# unit_run OPTION...: runs ctest and counts. Tests that have only missed get a second try, alone.
unit_run() {
    noting logged "$unit_log" unit_ctest "$@"
    code=$?
    total=$(sed -n 's/.* tests failed out of \([0-9]*\)$/\1/p' "$unit_log" | tail -n 1)
    bad=$(unit_listed "$unit_log" FAILED)
    not_run=$(unit_listed "$unit_log" 'did not run')
    if [ -z "$total" ] || { [ "$code" -ne 0 ] && [ "$bad" -eq 0 ]; }; then
        count 0 1 "unit (ctest ended with $code)"
        return
    fi
    if [ -n "$missed" ]; then
        note_retries
        for name in $missed; do
            if noting logged "$unit_log.alone" unit_ctest -R "^$name\$"; then bad=$((bad - 1)); fi
            cat "$unit_log.alone" >>"$unit_log"
        done
    fi
    count $((total - bad - not_run)) "$bad" unit
    [ "$bad" -eq 0 ] || again '^\[ +(ERROR|LINE|FAILED) +\]|: error: |^(ERROR|WARNING|SUMMARY|judge|missed): | ends by SIG|\*\*\*[^S]|^seed ' "$unit_log"
}

# unit_listed LOG HEADING: how many tests ctest lists at its end, under "The following tests HEADING:"
unit_listed() {
    awk -v heading="The following tests $2:" '/^The following tests / { inside = $0 == heading } inside && /^[ \t]*[0-9]+ - / { n++ } END { print n + 0 }' "$1"
}

# mutants unit|store|group|cluster [ARGUMENT...]: whether these tests catch their rows of tests/mutants/table.txt
mutants() {
    need python ip
    configure dev
    [ "$1" != unit ] || unit_in_memory
    steady tests/mutants/run.py "$@"
}

# unit_matching NAME: the tests called so, with or without their module, else those with it in their names
unit_matching() { grep -xF -e "$1" "$unit_names" || grep -e "/$1\$" "$unit_names" || grep -F -e "$1" "$unit_names"; }

# unit_targets TEST...: the programs that these tests run
unit_targets() {
    case "$# $1" in
    # Built soonest: without the other tests of its module.
    "1 "*/test_*) printf '%s\n' "$1" | tr / _ ;;
    *)
        for name; do
            case $name in
            */test_*) echo "${name%%/*}_tests" ;;
            fuzz/*) echo "fuzz_${name#*/}" ;;
            model/* | deliveries/* | group/*) echo "${name%%/*}" ;;
            cluster/history) echo cluster_test_history ;;
            service/no_protocol) echo service_tests ;;
            *) echo crocket ;;
            esac
        done | sort -u
        ;;
    esac
}

# unit_named NAME...: builds only what these tests need.
unit_named() {
    configure "$preset"
    unit_names=build/$preset-unit.names
    ctest --test-dir "build/$preset" -N | sed -n 's/^ *Test *#[0-9]*: //p' >"$unit_names"
    tests=
    for name; do
        found=$(unit_matching "$name") || die "there is no unit test \"$name\"; build/$preset-unit.names has them all"
        tests="$tests $found"
    done
    # shellcheck disable=SC2086
    set -- $tests
    targets=$(unit_targets "$@")
    # shellcheck disable=SC2086
    build_configured "$preset" $targets
    unit_log=build/$preset-unit-named.log
    case "$# $1" in
    "1 "*/test_*)
        if run_test "$1" "$unit_log" "build/$preset/tests/$targets"; then count 1 0 "$1"; else count 0 1 "$1"; fi
        ;;
    *) unit_run -j "$(getconf _NPROCESSORS_ONLN)" -R "^($(printf '%s|' "$@" | sed 's/|$//'))\$" ;;
    esac
}
