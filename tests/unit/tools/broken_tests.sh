#!/bin/sh
# Deliberately broken tests in each runner of "./dev test": which are tried again, which count as skipped, and what the last lines say.
# usage: broken_tests.sh CROCKET
# shellcheck disable=SC2016,SC2034
set -u
unset CROCKET_E2E_QUICK CI
tests=$(cd "$(dirname "$0")/../.." && pwd)
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
cd "$root" || exit 2
mkdir -p tests/e2e/parts tests/harness build/dev cases tries
cp -R "$tests/harness/runner" tests/harness && cp "$tests"/e2e/*.sh tests/e2e
printf '%s: for a known reason\n' expected 'expected: expected' >tests/harness/runner/expected_skips.txt
export CROCKET="$1" CROCKET_E2E_BUILD="$root/build/e2e"
. "$tests/../tools/packages.sh"
steady() { "$@"; }
. tests/harness/runner/results.sh
. tests/harness/runner/ctest.sh

# broken NAME COMMANDS: a test that does this at its first try, and passes at its second.
broken() {
    printf '#!/bin/sh\necho >>"%s"\n[ "$(wc -l <"%s")" -eq 1 ] || exit 0\n%s\n' "$root/tries/$1" "$root/tries/$1" "$2" >"cases/$1"
    chmod +x "cases/$1"
}
# server_gets SIGNAL: commands in which a real server, started in the background, ends by it.
server_gets() {
    echo 'ulimit -c 0; own=$(mktemp -d -p "'"$root"'")
"$CROCKET" namesrv --data "$own" --listen 127.0.0.1 --namesrv-port 0 >"$own.log" 2>&1 &
until grep -qsx ready "$own.log"; do kill -0 $! || exit 2; sleep 0.05; done
kill -'"$1"' $!; wait'
}
MISS='echo "missed: too slow"; exit 75'
broken good ':'
broken slow "$MISS"
broken loses 'echo "2 of 3 messages came"; exit 1'
broken slow_and_loses 'echo "missed: too slow"; exit 1'
broken segfault 'ulimit -c 0; echo "missed: too slow"; kill -SEGV $$'
broken server_segfault "$(server_gets SEGV); $MISS"
broken server_asserts "$(server_gets ABRT)"
broken sanitizer 'echo "==1==ERROR: AddressSanitizer: heap-use-after-free" >"${ASAN_OPTIONS##*log_path=}.1"; '"$MISS"
broken cannot 'echo "skipped: no namespaces"; exit 77'
broken three_checks 'echo "3 passed, 0 failed"'
broken ends_judge 'kill -9 $PPID'
broken no_reason 'exit 77'
broken expected 'echo "skipped: for a known reason"; exit 77'
broken case_without_reason 'echo "[  SKIPPED ] a_case"'
broken case_with_reason 'echo "skipped: a_case: no root"; printf "[  SKIPPED ] %s\n" a_case "tests: 1 test(s), listed below:" a_case'

by_ctest() {
    for name; do echo "add_test($name $root/tests/harness/runner/judge $name ${command:-$root/cases/}$name)"; done >build/dev/CTestTestfile.cmake
    preset=dev && chosen=$(listed)
    run_and_count
}
one_by_one() { for name; do count_test "$name" build/one.log "cases/$name"; done; }
as_parts() {
    for name; do echo "part_$name() { step $name '$root/cases/$name'; }" >"tests/e2e/parts/$name.sh"; done
    command="$root/tests/e2e/run.sh crocket " CTEST_PARALLEL_LEVEL=1
    by_ctest "$@"
    unset command
}

# ends CODE LAST_LINE RUNNER TEST...: leaves the last lines in the file "end".
is_wrong=0
ends() {
    wanted_code=$1 wanted=$2 runner=$3
    shift 3
    rm -f tries/*
    results_begin
    "$runner" "$@" >out 2>&1
    results_end >end
    [ $? = "$wanted_code" ] && tail -n 1 end | grep -qx "$wanted" || wrong "$* do not end with $wanted_code and \"$wanted\""
}
wrong() {
    echo "$runner: $1"
    sed 's/^/    /' out end
    is_wrong=1
}

for runner in by_ctest one_by_one as_parts; do
    for broken_test in loses slow_and_loses segfault server_segfault server_asserts sanitizer no_reason; do
        ends 1 '[01] passed, [12] failed, 0 skipped' $runner $broken_test
        [ "$(wc -l <tries/$broken_test)" -eq 1 ] || wrong "$broken_test was tried again"
    done
    ends 0 '2 passed, 0 failed, 2 skipped' $runner good slow cannot expected
    for line in 'retried: slow: .*too slow' 'skipped: cannot: .*no namespaces' 'took .* s, 1 retried'; do
        grep -qx "$line" end || wrong "the last lines lack \"$line\""
    done
    CI=true
    ends 1 '1 passed, 1 failed, 2 skipped' $runner good cannot expected
    ends 0 '1 passed, 0 failed, 1 skipped' $runner good expected
    unset CI
done
ends 1 '0 passed, 1 failed, 0 skipped' by_ctest case_without_reason
ends 0 '1 passed, 0 failed, 1 skipped' by_ctest case_with_reason
ends 1 '4 passed, 1 failed, 0 skipped' by_ctest good three_checks ends_judge

printf '#!/bin/sh\n%s\n' "$MISS" >cases/slow
for runner in by_ctest one_by_one as_parts; do ends 1 '0 passed, 1 failed, 0 skipped' $runner slow; done

# shellcheck disable=SC2317
df() { printf '%s\n' head '/dev/a 100 94 6 94% /' '/dev/a 100 94 6 94% /'; }
ends 1 '0 passed, 1 failed, 0 skipped' one_by_one loses
[ "$(grep -c 'the disk of / is 94 % full' end)" = 1 ] || wrong 'the last lines do not name the full disk once'
exit $is_wrong
