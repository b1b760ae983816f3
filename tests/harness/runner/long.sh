# "./dev test --long": every test gets its turn, and tests/jobs.txt records it. Sourced by ./dev, whose functions it uses.
# shellcheck shell=sh disable=SC2034,SC2154,SC2046,SC2086

# The table is written after each round, so an interrupted run loses one round at most.
ROUND_SECONDS=900

# jobs_table ARGUMENT...: jobs.py, which reads the tests from ctest.
jobs_table() { ctest --test-dir build/dev --show-only=json-v1 | python3 -B tests/harness/runner/jobs.py "$@"; }

# tested_commit: prints HEAD, or nothing if the run tests something else. The two files that the run itself writes do not count.
tested_commit() {
    ! env | grep -vE '^CROCKET_E2E_(BUILD|KEEP|PORT_BASE)=' | grep -qE '^(CROCKET|CROCKET_E2E_[A-Z_]+|ONLY|ORACLE|ROCKETMQ_VERSION)=' || return 0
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
    commit=$(tested_commit) taken=$chosen
    install_for_chosen
    [ -z "$chosen" ] || build_for_chosen
    results=build/long/$round && mkdir -p $results
    [ -z "$chosen" ] || run_and_count
    if [ -z "$commit" ] || [ "$commit" != "$(tested_commit)" ]; then
        say 'tests/jobs.txt gets only the durations: the checkout has uncommitted changes, or a variable such as CROCKET changes what is tested'
        commit=-
    fi
    jobs_table record "$commit" "$ended" "$notes" $taken || die 'tests/jobs.txt could not be written'
}

# jobs_named WORD: all jobs of that part, else the job called so, else those with the word in their names.
jobs_named() {
    case " $PARTS " in *" $1 "*) listed -L "^$1\$" && return ;; esac
    listed | grep -xF -e "$1" || listed | grep -F -e "$1" || die "there is no job \"$1\"; ./dev test --list has them all"
}

# test_long WORD...: a number is the minutes, and other words limit the run to some jobs.
test_long() {
    minutes=100000 names=''
    for word; do
        case $word in
        *[!0-9]*) names="$names $word" ;;
        0* | ??????*) die "test: --long needs minutes from 1 to 99999, not $word" ;;
        *) minutes=$word ;;
        esac
    done
    waiting=$(if [ -z "$names" ]; then listed; else for name in $names; do jobs_named "$name"; done; fi) || exit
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
