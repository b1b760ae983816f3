# Installs and builds what the tests in $chosen need, before the first one starts: a compiler beside a test starves it.
# Sourced by ./dev, whose functions it uses.
# shellcheck shell=sh disable=SC2034,SC2154,SC2046,SC2086

TEST_NEEDS='cmocka python bash git curl ip nft procps setarch c++ certificates mkfs'
E2E_NEEDS='bash jdk maven go python python-headers node make curl git ca pkgconf dpkg procps'
E2E_WANTS='ip nft arping busybox tzdata umoci nginx chromium'

# Patterns for the names of tests.
WITH_SCENARIO='^(campaign|matrix/|releases/upgrade)'
WITH_CLIENTS='^(e2e|campaign-long/|campaign/clients|matrix/|releases/programs|kubernetes/|search/soak)'
WITH_RELEASE_BUILD='^(e2e|campaign-long/|campaign/(clients|matrix)|matrix/|releases/|kubernetes/|search/soak)'
WITH_OLDER_RELEASE='^(campaign-long/(floods|healthy)|matrix/(upgrade|downgrade|prepare-way-back)|releases/|kubernetes/upgrade)'

any_chosen() { say "$chosen" | grep -qE "$1"; }

# part_needs PART PATTERN NAME...: without these packages the part fails, and the others run. Returns whether it runs.
part_needs() {
    part=$1 pattern=$2
    shift 2
    any_chosen "$pattern" || return
    can_run "$part" "$@" || { chosen=$(say "$chosen" | grep -vE "$pattern"); return 1; }
}

# want_pyyaml: for program/openapi and e2e-long/keda. A distribution's package would serve only the distribution's own Python.
want_pyyaml() { [ -d build/python-packages/yaml ] || python3 -m pip install -q --target build/python-packages pyyaml==6.0.5; }

install_for_chosen() {
    ! any_chosen '^(program/openapi|e2e-long/keda)$' || want_pyyaml
    part_needs cluster "$WITH_SCENARIO" python ip nft setarch
    part_needs fuzzing ^fuzzing/ clang fuzzer
    part_needs kubernetes ^kubernetes/ iptables busybox tzdata
    part_needs capture ^e2e-long/capture postgresql ip
    part_needs e2e "$WITH_CLIENTS" $E2E_NEEDS || return 0
    for tool in $E2E_WANTS; do want "$tool"; done # one that cannot be had must not cost the others
    if (want_prometheus); then
        want_prometheus && export PROMETHEUS="$prometheus" PATH="$PATH:${prometheus%/*}" # for its promtool
    elif [ "$(distribution)" = debian ]; then
        say 'FAIL  prometheus could not be downloaded; see build/prometheus.log' >>"$failures"
        count 0 1 prometheus
    fi
    tests/e2e/prepare.sh $chosen # after a failure the tests that need that client try again, and fail
}

targets_of() {
    case $1 in
    */test_* | service/no_protocol) echo "${1%%/*}_tests" ;;
    fuzz/*) echo "fuzz_${1#*/}" ;;
    model/* | deliveries/* | group/*) echo "${1%%/*}" ;;
    cluster/history) echo cluster_test_history ;;
    program/send_stress) echo crocket cluster_senders ;;
    program/slow_links*) echo crocket cluster_burst far_line ;;
    fault*) echo crocket fault_kill crowd ;;
    campaign* | matrix/* | releases/upgrade) echo crocket crocket_shared stepped_clock cluster_load far_line clib_failover ;;
    *) echo crocket crocket_shared crocket_archive rocketmq_shared crocket_man crocket_bill ;; # all that is installed
    esac
}

# The scripts of the chosen tests that may name an older release. Quick forms do without: a release builds for minutes.
scripts_of_chosen() {
    for name in $(if [ "$CROCKET_TEST_ALL" = yes ]; then listed; else listed -L patient; fi | grep -xF "$chosen"); do
        case $name in
        e2e-long/*) echo "tests/e2e/parts/${name#*/}.sh" ;;
        program/growth) ;;
        program/*) grep -lE "^# test ${name#*/}[,:]" tests/server/program/*.* || ls "tests/server/$name".* ;;
        esac
    done
}

# build_needed PATTERN COMMAND...: if a build fails, the tests that need it have failed, and the others run.
build_needed() {
    pattern=$1
    shift
    any_chosen "$pattern" || return 0
    ("$@") && return
    for name in $(say "$chosen" | grep -E "$pattern"); do
        say "FAIL  $name was left out: \"$*\" has failed" >>"$failures"
        count 0 1 "$name"
    done
    chosen=$(say "$chosen" | grep -vE "$pattern")
}

build_for_chosen() {
    build_configured "$preset" $(for name in $chosen; do targets_of "$name"; done | sort -u)
    if [ "$preset" != dev ]; then
        build_needed "$WITH_SCENARIO" configure_and_build dev stepped_clock crocket_shared far_line
    elif [ -z "${CROCKET:-}" ]; then
        build_needed "$WITH_RELEASE_BUILD" build_executable release
    fi
    build_needed ^fuzzing/ configure_and_build fuzz $(say "$chosen" | sed -n 's|^fuzzing/|fuzz_|p')
    build_needed ^tsan/ configure_and_build tsan
    build_needed ^asan/ configure_and_build asan crocket
    if any_chosen "$WITH_OLDER_RELEASE"; then want_older_release || say "$no_release"; fi
    want_releases $(scripts_of_chosen)
}
