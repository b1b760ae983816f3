# The part e2e of "./dev test". Sourced by ./dev, whose functions it uses.
# shellcheck shell=sh disable=SC2034,SC2154

E2E_NEEDS='bash jdk maven go python node make curl git ca pkgconf dpkg procps'
E2E_WANTS='ip nft arping busybox tzdata umoci nginx chromium'

# test_e2e PRESET [SUITE...]
test_e2e() {
    preset=$1
    shift
    kind=crocket
    # shellcheck disable=SC2086
    can_run e2e $E2E_NEEDS || return 0
    for tool in $E2E_WANTS; do want "$tool"; done # one that cannot be had must not cost the others
    if (want_prometheus); then
        want_prometheus && PATH=$PATH:$(dirname "$prometheus") # for its promtool
    elif [ "$(distribution)" = debian ]; then
        say 'FAIL  prometheus could not be downloaded; see build/prometheus.log' >>"$failures"
        count 0 1 prometheus
    fi
    [ $CROCKET_TEST_ALL = yes ] || [ $# -gt 0 ] || export CROCKET_E2E_QUICK=yes
    if [ "${ORACLE:-}" = java ]; then
        kind=oracle
        build_executable release # its load generator
        CROCKET=$root/build/crocket
    elif [ "$preset" = dev ] && [ "${CROCKET_E2E_QUICK:-no}" = no ]; then
        build_executable release
        CROCKET=$root/build/release/crocket
    else
        configure_and_build "$preset" crocket crocket_shared crocket_archive rocketmq_shared
        CROCKET=$root/build/$preset/crocket
    fi
    export CROCKET
    logged "build/$preset-e2e.log" steady tests/e2e/run.sh $kind "$@"
    e2e_count $? "build/$preset-e2e.log"
}

# e2e_count CODE LOG: of tests/e2e/run.sh
e2e_count() {
    grep -aE '^(skipped|retried): ' "$2" >>"$notes"
    last=$(grep -aE '^[0-9]+ passed, [0-9]+ failed, [0-9]+ skipped' "$2" | tail -n 1)
    read -r good _ bad _ <<END
$last
END
    if [ -z "$last" ] || { [ "$1" -ne 0 ] && [ "$bad" -eq 0 ]; }; then
        count 0 1 "e2e (tests/e2e/run.sh ended with $1)"
    else
        count "$good" "$bad" e2e
    fi
    [ "$1" -eq 0 ] || again '^ *FAIL|^missed: ' "$2"
}
