# What "./dev test" counts, and its last lines. Sourced by ./dev, whose functions it uses.
# shellcheck shell=sh disable=SC2034,SC2154

MOST_RETRIED=3

# results_begin: $failures is a file with lines to repeat at the end, where people look first. $notes has a line "skipped: NAME: REASON" or
# "retried: NAME: WHAT" for each such test, and $ended those lines of judge.
# A long job that runs tests itself keeps these files apart from those of the run around it, in CROCKET_TEST_RESULTS.
results_begin() {
    passed=0 failed=0 began=$(date +%s) results=${CROCKET_TEST_RESULTS:-build}
    unset CROCKET_TEST_RESULTS
    failures=$root/$results/failures.log notes=$root/$results/notes.log ended=$root/$results/ended.log
    mkdir -p "$root/$results" && : >"$failures" && : >"$notes" && : >"$ended"
}

# count PASSED FAILED NAME
count() {
    passed=$((passed + $1))
    failed=$((failed + $2))
    say "$3: $1 passed, $2 failed"
}

# skip NAME REASON
skip() { say "skipped: $1: $2" | tee -a "$notes"; }

# can_run PART NAME...: whether these rows of tools/packages.sh can be had. If not, the part has failed: a skip would let the run pass without it.
can_run() {
    left_out=$1
    shift
    provide "$@" && return
    say "FAIL  $left_out was left out: it needs $(absent "$@" | paste -sd ' ' -)" >>"$failures"
    count 0 1 "$left_out"
    return 1
}

# again PATTERN LOG: keeps the lines that show a failure, and the indented details that follow them.
again() { grep -aE -A 3 "$1" "$2" | grep -aE "$1|^ {6}[a-z|]" | tail -n 60 >>"$failures"; }

# logged LOG COMMAND...: shows and keeps its output; returns its exit code.
logged() {
    log=$1
    shift
    mkdir -p "$(dirname "$log")"
    { "$@"; echo $? >"$log.code"; } 2>&1 | tee "$log"
    code=$(cat "$log.code")
    rm -f "$log.code"
    return "$code"
}

# noting COMMAND...: runs tests under tests/harness/runner/judge. Afterwards $missed names those that may be tried again, one in each line.
noting() {
    export CROCKET_TEST_NOTES="$notes.new"
    : >"$notes.new"
    "$@"
    noted_code=$?
    unset CROCKET_TEST_NOTES
    grep -a '^skipped: ' "$notes.new" >>"$notes"
    sed -n 's/^ended: //p' "$notes.new" >>"$ended"
    missed=$(sed -n 's/^missed: \([^:]*\): .*/\1/p' "$notes.new" | sort -u)
    return $noted_code
}

# note_retries: the tests in $missed are about to be tried again.
note_retries() { sed -n 's/^missed: /retried: /p' "$notes.new" | awk -F ': ' '!seen[$2]++' | tee -a "$notes"; }

# run_test NAME LOG COMMAND...: a test of its own, with a second try if it has only missed. Returns 0, 77 (skipped) or another code (failed).
run_test() {
    test_name=$1 test_log=$2
    shift 2
    noting logged "$test_log" steady tests/harness/runner/judge "$test_name" "$@"
    test_code=$?
    [ $test_code -eq 75 ] || return $test_code
    note_retries
    noting logged "$test_log" steady tests/harness/runner/judge "$test_name" "$@"
}

# The lines of a test's output that say why it has failed.
FAILURE_LINES='^\[ +(ERROR|LINE|FAILED) +\]|: error: |^(ERROR|WARNING|SUMMARY|dev|e2e|judge|missed|[a-z_.]*\w+(Error|Expired)|harness\.[A-Za-z_.]+): |^AssertionError$|^  File .*/tests/server/| ends by SIG|^seed |^ *FAIL|WRONG'

# count_test NAME LOG COMMAND...: runs and counts a test that is not one of ctest.
count_test() {
    run_test "$@"
    case $? in
    0 | 77) count "$(awk 'END { print $(NF - 2) }' "$ended")" 0 "$1" ;;
    *)
        count 0 1 "$1"
        again "$FAILURE_LINES" "$2"
        ;;
    esac
}

# unexpected_skips: those that tests/harness/runner/expected_skips.txt does not have.
unexpected_skips() { sed -n 's/^skipped: //p' "$notes" | grep -vxFf tests/harness/runner/expected_skips.txt; }

# full_disks: brokers refuse messages there, so that tests fail for what seem to be many causes.
full_disks() {
    df -P "$root/build" /tmp | awk 'NR > 1 && $5 + 0 >= 85 && !seen[$1]++ {
        print "the disk of " $6 " is " $5 + 0 " % full; from 90 % on brokers refuse messages, so free some space before you look for other causes" }'
}

results_end() {
    sort -u -o "$notes" "$notes"
    skipped=$(grep -c '^skipped: ' "$notes")
    retried=$(grep -c '^retried: ' "$notes")
    cat "$failures" "$notes"
    if [ "$retried" -gt $MOST_RETRIED ]; then
        say "FAIL  $retried tests needed a second try, more than $MOST_RETRIED"
        failed=$((failed + 1))
    fi
    if [ -n "${CI:-}" ] && [ -z "${may_skip:-}" ] && unexpected_skips >/dev/null; then
        unexpected_skips | sed 's/^/FAIL  CI may skip only what tests\/harness\/runner\/expected_skips.txt lists, not /'
        failed=$((failed + $(unexpected_skips | wc -l)))
    fi
    # A package that none of the chosen tests has missed does not count.
    if [ $((skipped + failed)) -gt 0 ] && advice=$(failed_installs); then
        say "FAIL  $advice"
        failed=$((failed + 1))
    fi
    [ $failed -eq 0 ] || full_disks
    say "took $(($(date +%s) - began)) s, $retried retried"
    say "$passed passed, $failed failed, $skipped skipped"
    [ $failed -eq 0 ] && [ $((passed + skipped)) -gt 0 ]
}
