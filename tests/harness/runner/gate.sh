# "./dev test --ci": what a change must pass, besides "./dev test". Sourced by ./dev, whose functions it uses.
# shellcheck shell=sh disable=SC2034,SC2154

# gate_step ARGUMENT...: runs ./dev with them. A failed step does not end the run, so that one run shows all that is wrong.
gate_step() {
    say "==== ./dev $*"
    step_began=$(date +%s) outcome=good
    rm -f build/failures.log
    logged build/step.log ./dev "$@" || outcome=FAILED
    printf '%-6s %5d s  ./dev %s\n' $outcome $(($(date +%s) - step_began)) "$*" | tee -a build/steps.log
    # Only the end of a long output may be kept, so the summary repeats the causes.
    [ $outcome = good ] || head -n 20 build/failures.log 2>/dev/null | cut -c1-300 >>build/steps.log
    grep -a '^retried: ' build/step.log | sort -u >>build/steps.log
    # A step without a count of its own, such as the linters, is one check.
    # shellcheck disable=SC2046
    set -- $(tail -n 1 build/step.log | sed -n 's/^\([0-9]*\) passed, \([0-9]*\) failed, \([0-9]*\) skipped$/\1 \2 \3/p')
    if [ $outcome = good ]; then
        passed=$((passed + ${1:-1}))
    else
        passed=$((passed + ${1:-0})) failed=$((failed + (${2:-0} > 0 ? ${2:-0} : 1)))
    fi
    skipped=$((skipped + ${3:-0}))
}

test_gate() {
    passed=0 failed=0 skipped=0 began=$(date +%s)
    mkdir -p build && : >build/steps.log
    gate_step check --changed
    gate_step test --asan unit program fault campaign/kinds campaign/faults campaign/floods
    gate_step check size
    gate_step test counts
    gate_step test core --changed
    say
    cat build/steps.log
    say "took $(($(date +%s) - began)) s"
    say "$passed passed, $failed failed, $skipped skipped"
    [ $failed -eq 0 ]
}
