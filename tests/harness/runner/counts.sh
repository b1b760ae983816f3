# The part counts of "./dev test" (tests/bench/counts/README.md). Sourced by ./dev, whose functions it uses.
# shellcheck shell=sh disable=SC2034,SC2154

# test_counts [CASE...] [OPTION...]: builds the release, unless an option names an executable.
test_counts() {
    need compiler python python-headers valgrind ip setarch
    case " $* " in
    *' --help '* | *' -h '*)
        PYTHONPATH=tests python3 -B -m bench.counts --help
        return
        ;;
    *' --crocket'[\ =]*) ;;
    *) configure_and_build release crocket crocket_shared ;;
    esac
    results_begin
    log=$results/counts.log
    run_test counts "$log" env PYTHONPATH=tests python3 -B -m bench.counts "$@"
    code=$?
    good=$(awk '/^[0-9]+ passed, [0-9]+ failed$/ { n = $1 } END { print n + 0 }' "$log")
    bad=$(awk '/^[0-9]+ passed, [0-9]+ failed$/ { n = $3 } END { print n + 0 }' "$log")
    case $code in
    0) count "$good" 0 counts ;;
    77) ;;
    *) count "$good" $((bad > 0 ? bad : 1)) counts ;;
    esac
    results_end
}
