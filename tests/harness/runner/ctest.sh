# Chooses tests of ctest, builds and installs what they need, and runs them. Sourced by ./dev, whose functions it uses.
# shellcheck shell=sh disable=SC2034,SC2154,SC2046,SC2086

TEST_NEEDS='cmocka python pyyaml bash git curl ip nft procps setarch c++ certificates mkfs'
E2E_NEEDS='bash jdk maven go python python-headers node make curl git ca pkgconf dpkg procps'
E2E_WANTS='ip nft arping busybox tzdata umoci nginx chromium'

# listed [OPTION...]: names of tests, one in each line, as $chosen has them.
listed() { ctest --test-dir "build/$preset" -N "$@" | sed -n 's/^ *Test *#[0-9]*: //p'; }
any_chosen() { say "$chosen" | grep -qE "$1"; }

# named NAME OPTION...: the test called so, else those of this choice that are without their folder, else those with it in their names.
named() {
    name=$1
    shift
    listed | grep -xF -e "$name" || listed "$@" | grep -e "/$name\$" || listed "$@" | grep -F -e "$name"
}

# part_needs PART PATTERN NAME...: without these packages the part fails, and the others run. Returns whether it runs.
part_needs() {
    part=$1 pattern=$2
    shift 2
    any_chosen "$pattern" || return
    can_run "$part" "$@" || { chosen=$(say "$chosen" | grep -vE "$pattern"); return 1; }
}

install_for_chosen() {
    part_needs cluster ^campaign python ip nft setarch
    part_needs e2e '^(e2e|campaign-long|campaign/clients)' $E2E_NEEDS || return 0
    for tool in $E2E_WANTS; do want "$tool"; done # one that cannot be had must not cost the others
    if (want_prometheus); then
        want_prometheus && export PROMETHEUS="$prometheus" PATH="$PATH:${prometheus%/*}" # for its promtool
    elif [ "$(distribution)" = debian ]; then
        say 'FAIL  prometheus could not be downloaded; see build/prometheus.log' >>"$failures"
        count 0 1 prometheus
    fi
    (want_java_programs) # after a failure the tests that need them try again, and fail
}

targets_of() {
    case $1 in
    */test_* | service/no_protocol) echo "${1%%/*}_tests" ;;
    fuzz/*) echo "fuzz_${1#*/}" ;;
    model/* | deliveries/* | group/*) echo "${1%%/*}" ;;
    cluster/history) echo cluster_test_history ;;
    fault*) echo crocket fault_kill crowd ;;
    campaign*) echo crocket crocket_shared stepped_clock cluster_load far_line ;;
    *) echo crocket crocket_shared crocket_archive rocketmq_shared crocket_man crocket_bill ;;
    esac
}

build_for_chosen() {
    build_configured "$preset" $(for name in $chosen; do targets_of "$name"; done | sort -u)
    if [ "$preset" = dev ] && any_chosen ^e2e-long; then build_executable release; fi
    if [ "$preset" != dev ] && any_chosen ^campaign; then configure_and_build dev stepped_clock crocket_shared; fi
    # Without them, the tests that need a release skip.
    if any_chosen "^(program/|e2e-long/|campaign-long/floods)" && listed -L patient | grep -qxF "$chosen"; then want_older_release || say "$no_release"; fi
}

# files_in_memory: the quick run does not wait for disks where there is room in memory. All tests together take less than 1 GB of it.
files_in_memory() {
    [ "$CROCKET_TEST_ALL" = no ] && [ -z "${TMPDIR:-}" ] && [ "$(df -Pk /dev/shm 2>/dev/null | awk 'END { print $4 + 0 }')" -gt 4000000 ] || return 0
    memory_folder=$(mktemp -d /dev/shm/crocket.XXXXXX) || return 0
    trap 'rm -rf "$memory_folder"' EXIT
    trap 'exit 130' INT TERM HUP
    chmod 1777 "$memory_folder" # as /tmp: some tests are other users
    export TMPDIR="$memory_folder"
}

# ctest_of NAMES: a job is a tenth of a processor (schedule.cmake). Tests wait for each other's processes, so it takes 15 to fill one.
ctest_of() {
    local jobs=15
    [ "$preset" != tsan ] || jobs=5 # the costs were measured without it
    steady ctest --test-dir "build/$preset" --output-on-failure --no-tests=error -j "${CTEST_PARALLEL_LEVEL:-$(($(nproc) * jobs))}" \
        -I "0,0,0,$(listed | grep -nxF "$1" | cut -d: -f1 | paste -sd, -)"
}

# run_and_count: tests that have only missed get a second try, alone. One that judge has not seen pass or skip has failed.
run_and_count() {
    ctest_log=build/$preset-tests.log
    noting logged "$ctest_log" ctest_of "$chosen"
    note_retries
    for name in $missed; do
        noting logged "$ctest_log.alone" ctest_of "$name"
        cat "$ctest_log.alone" >>"$ctest_log"
    done
    bad=$(say "$chosen" | grep -vxF "$(cut -d' ' -f1 "$ended")")
    count "$(awk '{ n += $2 } END { print n + 0 }' "$ended")" "$(say "$bad" | grep -c .)" tests
    [ -z "$bad" ] || again '^\[ +(ERROR|LINE|FAILED) +\]|: error: |^(ERROR|WARNING|SUMMARY|judge|missed|\w+Error): | ends by SIG|^seed |^ *FAIL|WRONG' "$ctest_log"
    for name in $bad; do say "FAIL  $name: its output is in $ctest_log"; done >>"$failures"
}

test_chosen() {
    install_for_chosen
    case "$(say "$chosen" | grep -c .) $chosen" in
    '0 ') ;;
    '1 '*/test_*) # built soonest without the other tests of its module
        target=$(say "$chosen" | tr / _)
        build_configured "$preset" "$target"
        count_test "$chosen" "build/$preset-tests.log" "build/$preset/tests/$target"
        ;;
    *)
        build_for_chosen
        files_in_memory
        run_and_count
        ;;
    esac
}

# save_costs: those of the tests that have just passed replace their rows.
save_costs() {
    { grep '^#' tests/harness/runner/costs.txt && awk '$2 { print $1, $3, $4 }' "$ended" | cat - tests/harness/runner/costs.txt |
        awk '/^[a-z]/ && !seen[$1]++ && $2 >= 8' | LC_ALL=C sort; } >build/costs.txt && mv build/costs.txt tests/harness/runner/
}

# choose_changed: the long tests and pages whose files have changed. No pipes: a failure must not read as "nothing has changed".
choose_changed() {
    since=$(changes_base) && changed_files . >build/changed.files && python3 -B tests/harness/runner/changed.py <build/changed.files >build/changed.tests &&
        pages=$(python3 -B tests/e2e/manual/pages.py --list long) || die 'the tests of the changed files could not be listed'
    pages=$(printf '%s\n' $pages | grep -xFf build/changed.tests | xargs)
    if [ -n "$pages" ] && ! grep -qx e2e-long/manual build/changed.tests; then
        echo e2e-long/manual >>build/changed.tests
        export CROCKET_E2E_PAGES="$pages"
    fi
    chosen=$(listed -L patient | grep -xFf build/changed.tests)
    say "changed since $since:" ${chosen:-nothing} $pages
}

# mutants unit|store|group|cluster [ARGUMENT...]: whether these tests catch their rows of tests/harness/mutants/table.txt
mutants() {
    need python ip
    configure dev
    [ "$1" != unit ] || files_in_memory
    steady tests/harness/mutants/run.py "$@"
}
