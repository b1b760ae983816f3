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

cp -r "$top/.ci" .
cat >dev <<'END'
#!/bin/sh
echo "$* with $BUILD_OPTIONS" >>"steps-$FAILS"
[ "$1" != "$FAILS" ] || { mkdir -p build && echo "FAIL  the cause in $*" >build/failures.log && false; }
END
chmod +x dev
FAILS=none .ci/run >out || die "CI fails without a reason: $(cat out)"
! FAILS=check .ci/run >out || die 'CI passes with a failed step'
cmp steps-none steps-check && grep -q '^test with .*-DCROCKET_WERROR=ON' steps-check || die "CI has run: $(cat steps-check)"
grep -qE '^FAILED +[0-9]+ s  ./dev check programs$' out && grep -qE '^good +[0-9]+ s  ./dev test$' out || die "CI has printed: $(cat out)"
[ "$(grep -c 'the cause in' out)" = 2 ] || die "the summary lacks the failures, or has them for other steps too: $(cat out)"

# chooses FILE TEST
chooses() { say "$1" | python3 -B "$top/tests/harness/runner/changed.py" | grep -x "$2" || die "$1 does not choose $2"; }
chooses docs/cluster.md 'docs/cluster.md'
chooses README.md 'e2e-long/readme'
chooses tests/e2e/parts/tier.sh 'e2e-long/tier'
chooses tests/e2e/http/run.py 'e2e-long/http'
chooses tests/e2e/growing.sh 'e2e-long/machines'
chooses tests/e2e/hosts.sh 'e2e-long/address'
chooses tests/server/program/support/change_table.py 'program/changes_reach_peers'
chooses tests/server/program/five_machines.py 'program/five_machines'
chooses tests/server/program/changes_reach.py 'program/changes_reach_peers'

mkdir history && cd history && git init -q || exit 2
for day in 01T00 02T00 03T00 03T12; do
    : >$day && git add $day
    GIT_COMMITTER_DATE=2020-01-$day:00:00Z git -c user.name=test -c user.email=test@localhost -c commit.gpgsign=false commit -q -m $day
done
changed() { [ "$(changed_files . | xargs)" = "$1" ] || die "changed: $(changed_files . | xargs), not $1"; }
released_commit() { git rev-parse "$newest"; }
git update-ref refs/remotes/origin/main HEAD
newest=HEAD~3 && changed '03T00 03T12'
newest=HEAD~1 && changed 03T12
git update-ref refs/remotes/origin/main HEAD~3 && changed '02T00 03T00 03T12'
