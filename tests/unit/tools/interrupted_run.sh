#!/bin/sh
# Ctrl-C of the end-to-end tests ends all that they have started, also what ignores signals and has lost its parent, and nothing else.
# label: patient
set -u
root=$(mktemp -d)
mkdir -p "$root/tests/harness/runner" "$root/tests/e2e/parts"
cp "$(dirname "$0")"/../../e2e/*.sh "$root/tests/e2e"
cp "$(dirname "$0")"/../../harness/runner/crashes.sh "$(dirname "$0")"/../../harness/runner/judge "$root/tests/harness/runner"
for part in one two; do
    cat >"$root/tests/e2e/parts/$part.sh" <<END
part_$part() {
    sh -c 'trap "" INT TERM HUP; echo \$\$ >>"\$CROCKET_E2E_BUILD/started"; while :; do sleep 1; done' &
    wait
}
END
    echo "add_test($part $root/tests/harness/runner/judge $part env CROCKET_E2E_RUN=$part $root/tests/e2e/run.sh $part)" >>"$root/CTestTestfile.cmake"
done
export CROCKET=/bin/true CROCKET_E2E_BUILD="$root/build"
sleep 300 &
other=$!
trap 'kill $other $(cat "$root"/*/started) 2>/dev/null; rm -rf "$root"' EXIT
bad=0

is_there() { ps -o stat= -p "$1" | grep -qv '^Z'; }
started() { [ "$(cat "$CROCKET_E2E_BUILD/started" 2>/dev/null | wc -l)" -eq "$1" ]; }

# interrupt PROGRAMS COMMAND...: once so many programs run
interrupt() {
    programs=$1
    shift
    mkdir -p "$CROCKET_E2E_BUILD"
    rm -f "$CROCKET_E2E_BUILD/started"
    # As a shell starts it in a terminal: in a process group of its own.
    : >"$root/out"
    perl -e 'setpgrp; $SIG{INT} = "DEFAULT"; exec @ARGV' "$@" >"$root/out" 2>&1 &
    run=$!
    tries=600
    until started "$programs" || [ $((tries -= 1)) -eq 0 ]; do sleep 0.1; done
    started "$programs" || { echo "$*: its programs do not start"; cat "$root/out"; bad=1; }
    kill -INT -$run
    wait $run
    for pid in $(cat "$CROCKET_E2E_BUILD/started"); do
        tries=600 # ctest does not wait for its tests
        while is_there "$pid" && [ $((tries -= 1)) -gt 0 ]; do sleep 0.1; done
        is_there "$pid" && { echo "$*: a program goes on"; kill -KILL "$pid"; bad=1; }
    done
}
interrupt 1 "$root/tests/e2e/run.sh" crocket one
interrupt 2 ctest --test-dir "$root" -j 2
is_there $other || { echo "a program of somebody else has ended"; bad=1; }
exit $bad
