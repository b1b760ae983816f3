#!/bin/sh
# Parts of the end-to-end tests that run at the same time build what they need only once.
set -u
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
mkdir -p "$root/tests/harness/runner" "$root/tests/e2e/parts" "$root/build" "$root/source"
cp "$(dirname "$0")"/../../e2e/*.sh "$root/tests/e2e"
cp "$(dirname "$0")"/../../harness/runner/crashes.sh "$root/tests/harness/runner"
for part in one two three four; do
    cat >"$root/tests/e2e/parts/$part.sh" <<END
build_thing() {
    echo built >>"\$CROCKET_E2E_BUILD/builds"
    sleep 0.5
}
part_$part() { make_once "\$CROCKET_E2E_BUILD/thing" "\$CROCKET_E2E_BUILD/../source" build_thing && pass $part; }
END
done
export CROCKET=/bin/true CROCKET_E2E_BUILD="$root/build"
for part in one two three four; do CROCKET_E2E_RUN=$part "$root/tests/e2e/run.sh" $part >>"$root/out" 2>&1 & done
wait
[ "$(grep -c '^1 passed, 0 failed' "$root/out")" = 4 ] || { cat "$root/out"; exit 1; }
[ "$(wc -l <"$root/build/builds")" -eq 1 ] || { echo "built $(wc -l <"$root/build/builds") times"; exit 1; }
