# The part unit of "./dev test". Sourced by ./dev, whose functions it uses.
# shellcheck shell=sh disable=SC2034,SC2154

# test_unit PRESET [NAME...]: all unit tests, or those of these names: broker/test_pop, test_pop, or a part of it.
test_unit() {
    preset=$1
    shift
    need python pyyaml ip
    if [ $# -gt 0 ]; then
        unit_named "$@"
        return
    fi
    configure_and_build "$preset"
    unit_in_memory
    # Many tests wait, so three run on each processor. ctest lists each; cmocka's own lines show when one fails.
    unit_log=build/$preset-unit.log
    set -- -j $(($(getconf _NPROCESSORS_ONLN) * 3))
    [ "$CROCKET_TEST_ALL" = yes ] || set -- "$@" -LE patient
    logged "$unit_log" unit_ctest "$@"
    unit_result $?
    if [ -n "$unit_folder" ]; then
        rm -rf "$unit_folder"
        unset TMPDIR
    fi
}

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

# unit_result CODE: counts what ctest, which ended with this code, wrote to the log. A test that fails beside others and passes alone is
# flaky: it counts as passed, and ./dev names it at the end, as the mistake is in the test or in the product. More than three are a failure.
unit_result() {
    code=$1
    total=$(sed -n 's/.* tests failed out of \([0-9]*\)$/\1/p' "$unit_log" | tail -n 1)
    failed_tests "$unit_log" >"$unit_log.failed"
    bad=$(wc -l <"$unit_log.failed")
    if [ "$bad" -ge 1 ] && [ "$bad" -le 10 ]; then
        say 'unit: second try, alone:'
        logged "$unit_log.alone" unit_ctest --rerun-failed
        code=$?
        cat "$unit_log.alone" >>"$unit_log"
        failed_tests "$unit_log.alone" >"$unit_log.failed.alone"
        bad=$(wc -l <"$unit_log.failed.alone")
        grep -vxFf "$unit_log.failed.alone" "$unit_log.failed" >"$unit_log.flaky"
        cat "$unit_log.flaky" >>build/flaky.log
        flaky=$(wc -l <"$unit_log.flaky")
        [ "$flaky" -le 3 ] || bad=$((bad + flaky))
    fi
    if [ -z "$total" ] || { [ "$code" -ne 0 ] && [ "$bad" -eq 0 ]; }; then
        count 0 1 "unit (ctest ended with $code)"
    else
        count $((total - bad)) "$bad" unit
    fi
    [ "$bad" -eq 0 ] || again '^\[ +(ERROR|LINE|FAILED) +\]|: error: |^(ERROR|WARNING|SUMMARY): |\*\*\*|^seed |\((Failed|Timeout|SEGFAULT|Subprocess aborted)\)' "$unit_log"
}

# mutants unit|store|group|cluster [ARGUMENT...]: whether these tests catch their rows of tests/mutants/table.txt
mutants() {
    need python ip
    configure dev
    [ "$1" != unit ] || unit_in_memory
    steady tests/mutants/run.py "$@"
}

# failed_tests LOG: their names, from the list that ctest ends with
failed_tests() { sed -n 's/^[[:space:]]*[0-9]* - \([^ ]*\) (.*$/\1/p' "$1" | sort; }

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
    case "$# $1" in
    "1 "*/test_*)
        if steady "build/$preset/tests/$targets"; then count 1 0 "$1"; else count 0 1 "$1"; fi
        return
        ;;
    esac
    unit_log=build/$preset-unit-named.log
    logged "$unit_log" unit_ctest -j "$(getconf _NPROCESSORS_ONLN)" -R "^($(printf '%s|' "$@" | sed 's/|$//'))\$"
    unit_result $?
}
