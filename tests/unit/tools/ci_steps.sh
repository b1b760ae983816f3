#!/bin/sh
# CI goes on after a failed step, and chooses its long tests by the commit alone.
set -u
unset CHANGED_SINCE
top=$(cd "$(dirname "$0")/../../.." && pwd)
. "$top/tools/packages.sh"
. "$top/tools/changes.sh"
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir" || exit 2

# The real gate, whose steps only say that they ran.
cp -R "$top/.ci" .
cat >dev <<END
#!/bin/sh
. "$top/tools/packages.sh"
. "$top/tests/harness/runner/results.sh"
. "$top/tests/harness/runner/gate.sh"
END
cat >>dev <<'END'
[ "$*" != 'test --ci' ] || { test_gate; exit; }
echo "$* with $BUILD_OPTIONS" >>"steps-$RUN"
[ "$*" != "$FAILS" ] || { mkdir -p build && echo "FAIL  the cause in $*" >build/failures.log && exit 1; }
[ "$1" != test ] || echo '3 passed, 0 failed, 1 skipped'
END
chmod +x dev
RUN=good FAILS=none .ci/run >out || die "CI fails without a reason: $(cat out)"
grep -qx '11 passed, 0 failed, 3 skipped' out || die "the gate does not add up its steps: $(cat out)"
grep -q '^test with .*-DCROCKET_WERROR=ON' steps-good || die "CI has run: $(cat steps-good)"
sed 's/ with .*//' steps-good | grep -v ^prepare >steps
while read -r step; do
    rm -rf steps-bad build
    ! RUN=bad FAILS=$step .ci/run >out </dev/null || die "CI passes although \"$step\" fails"
    cmp steps-good steps-bad || die "CI ends after \"$step\" has failed"
    [ "$(tail -n 12 out | grep -c "the cause in $step\$")" = 1 ] || die "the last lines do not have the cause once: $(cat out)"
done <steps

# chooses FILE TEST
chooses() { say "$1" | python3 -B "$top/tests/harness/runner/changed.py" | grep -x "$2" || die "$1 does not choose $2"; }
chooses docs/cluster.md 'docs/cluster.md'
chooses src/tier/tables.c 'e2e/tier'
chooses README.md 'e2e-long/readme'
chooses tests/e2e/parts/tier.sh 'e2e-long/tier'
chooses tests/e2e/http/run.py 'e2e-long/http'
chooses tests/e2e/growing.sh 'e2e-long/machines'
chooses tests/e2e/hosts.sh 'e2e-long/address'
chooses tests/server/program/support/change_table.py 'program/changes_reach_peers'
chooses tests/server/program/five_machines.py 'program/five_machines'
chooses tests/server/program/changes_reach.py 'program/changes_reach_peers'
git -C "$top" ls-files src | python3 -B "$top/tests/harness/runner/changed.py" >chosen
while read -r name; do grep -q "^quick_${name#e2e/}(" "$top/tests/e2e/parts/${name#e2e/}.sh" || die "src chooses $name, which does not exist"; done <chosen

mkdir history && cd history && git init -q || exit 2
for day in 01T00 02T00 03T00 03T12; do
    say $day >$day && git add $day
    GIT_COMMITTER_DATE=2020-01-$day:00:00Z git -c user.name=test -c user.email=test@localhost -c commit.gpgsign=false commit -q -m $day
done
changed() { [ "$(changed_files . | xargs)" = "$1" ] || die "changed: $(changed_files . | xargs), not $1"; }
released_commit() { git rev-parse "$newest"; }
git update-ref refs/remotes/origin/main HEAD
newest=HEAD~3 && changed '03T00 03T12'
newest=HEAD~1 && changed 03T12
git update-ref refs/remotes/origin/main HEAD~3 && changed '02T00 03T00 03T12'
git mv 01T00 moved && changed '02T00 03T00 03T12'
