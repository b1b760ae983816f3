# "./dev test --long": every test gets its turn, and tests/jobs.txt records it. Sourced by ./dev, whose functions it uses.
# shellcheck shell=sh disable=SC2034,SC2154,SC2046,SC2086

# The table is written after each round, so an interrupted run loses one round at most.
ROUND_SECONDS=900

# jobs_table ARGUMENT...: jobs.py, which reads the tests from ctest.
jobs_table() { ctest --test-dir build/dev --show-only=json-v1 | python3 -B tests/harness/runner/jobs.py "$@"; }

# tested_commit: prints HEAD, or nothing if the files differ from it. The two files that the run itself writes do not count.
tested_commit() {
    changes=$(git status --porcelain -- . ':!tests/jobs.txt' ':!tests/server/campaign/MATRIX.md' 2>/dev/null) && [ -z "$changes" ] && git rev-parse --short=9 HEAD
}

# choose_round: sets $chosen to the oldest jobs of $waiting that fit into the rest of the time. Fails if there is none.
choose_round() {
    left=$((end - $(date +%s)))
    [ -n "$waiting" ] && chosen=$(jobs_table choose $ROUND_SECONDS $left $waiting) && [ -n "$chosen" ]
}

run_round() {
    round=$((round + 1))
    say "==== round $round: $(say "$chosen" | grep -c .) of $(say "$waiting" | grep -c .) waiting jobs"
    waiting=$(say "$waiting" | grep -vxF "$chosen")
    commit=$(tested_commit)
    install_for_chosen
    [ -n "$chosen" ] || return 0
    build_for_chosen
    results=build/long/$round && mkdir -p $results
    run_and_count
    if [ -z "$commit" ] || [ "$commit" != "$(tested_commit)" ]; then
        say 'tests/jobs.txt gets only the durations: a pass counts for a commit, and the checkout has changes that are not committed'
        commit=-
    fi
    say "$chosen" | grep -Fx "$(cut -d' ' -f1 "$ended")" >$results/ended.names
    jobs_table record "$commit" "$ended" "$notes" $(cat $results/ended.names) || die 'tests/jobs.txt could not be written'
}

# test_long [MINUTES] [WORD...]: words limit the run to the jobs that have one in their names.
test_long() {
    minutes=100000
    case ${1:-x} in *[!0-9]*) ;; *) minutes=$1 && shift ;; esac
    waiting=$(listed)
    if [ $# -gt 0 ]; then
        waiting=$(for word; do listed | grep -xF -e "$word" || listed | grep -F -e "$word" || die "there is no job \"$word\"; ./dev test --list has them all"; done) || exit
    fi
    if [ $only_list = yes ]; then
        jobs_table overdue $waiting
        return
    fi
    # A job that cannot run here says why and stays overdue. That is no failure, also where CI is set.
    CROCKET_TEST_ALL=yes may_skip=yes round=0 end=$(($(date +%s) + minutes * 60))
    rm -rf build/long
    results_begin
    while choose_round; do run_round; done
    [ $round -gt 0 ] || die "no job fits into $minutes minutes; most need less than ten"
    jobs_table overdue $(listed) | tail -n 1
    results_end
}
