# "./dev test --changed": what the quick run leaves out of the tests whose files have changed. Sourced by ./dev, whose functions it uses.
# shellcheck shell=sh disable=SC2034,SC2154

# chosen KIND: the names of changed.py, in one line.
chosen() { sed -n "s/^$1 //p" build/changed.tests | paste -sd ' ' -; }

# test_changed PRESET
test_changed() {
    preset=$1
    results_begin
    # shellcheck disable=SC2046,SC2086
    want $(build_needs) $TEST_NEEDS $E2E_NEEDS $E2E_WANTS
    need python git
    configure "$preset"
    # No pipes: a failure must not read as "nothing has changed".
    since=$(changes_base) && changed_files . >build/changed.files && python3 -B tests/run/changed.py <build/changed.files >build/changed.tests &&
        set -- -L patient -R "^($(chosen script | tr ' ' '|'))\$" && patient=$(ctest --test-dir "build/$preset" -N "$@") &&
        pages=$(python3 -B tests/e2e/manual/pages.py --list long) || die 'the tests of the changed files could not be listed'
    patient=$(say "$patient" | sed -n 's/^ *Test *#[0-9]*: //p' | xargs)
    pages=$(for page in $pages; do ! grep -qxF "page $page" build/changed.tests || say "$page"; done | xargs)
    parts=$(chosen part)
    case " $parts " in
    *' manual '*) ;;
    *) [ -z "$pages" ] || { parts="$parts manual" && export CROCKET_E2E_PAGES="$pages"; } ;;
    esac
    say "changed since $since: tests: ${patient:-none}; end-to-end parts: ${parts:-none}; pages: ${pages:-none}"
    [ -n "$patient$parts" ] || return 0
    case "$patient, $parts " in [!,]* | *' older '* | *' machines '*) want_older_release || say "$no_release" ;; esac
    if [ -n "$patient" ]; then
        build_configured "$preset"
        unit_log=build/$preset-changed.log
        unit_run -j "$(unit_jobs)" "$@"
    fi
    [ -z "$parts" ] || { export CROCKET_E2E_PARTS="$parts" && test_e2e "$preset"; }
    results_end
}
