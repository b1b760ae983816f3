# "./dev test": reads its arguments and chooses the tests. Sourced by ./dev, whose functions it uses.
# shellcheck shell=sh disable=SC2034,SC2154,SC2046,SC2086

PARTS='unit program fault cluster e2e releases core'

test_usage() {
    cat <<'END'
usage: ./dev test [NAME|PART...] [--changed] [--asan|--tsan] [--list]
       ./dev test --ci
       ./dev test --long [MINUTES] [NAME...] [--list]

Without arguments it runs the quick tests. tests/README.md describes the three tiers.

  NAME        a test, such as broker/test_pop, program/purge or e2e-long/sdk, or a part of a name
  PART        unit (no servers), program (servers and commands), fault (a server dies or loses power),
              cluster (faults between machines), e2e (real clients), releases (upgrade and back),
              core (the clients and the upgrade that --ci always runs)
  counts      instructions and system calls for each message; it runs alone, and has its own --help
  --changed   also the tests that belong to the changed files
  --asan      with AddressSanitizer and UndefinedBehaviorSanitizer
  --tsan      with ThreadSanitizer
  --list      only print the names; with --long, the jobs that are overdue

CROCKET=build/dev/crocket   real clients meet this executable instead of the release build, which links for a minute
ORACLE=java                 the tests of e2e run against Java's broker 5.3.3, or ROCKETMQ_VERSION
END
}

# named WORD: the tests of that part, else the test called so, else those whose names end so, else those with the word in their names.
# Long tests count only where no other test fits.
named() {
    case " $PARTS " in *" $1 "*) listed -L "^$1\$" -LE patient && return ;; esac
    listed | grep -xF -e "$1" || listed -LE patient | grep -e "/$1\$" || listed -LE patient | grep -F -e "$1" || listed | grep -F -e "$1"
}

all_named() { for word; do named "$word" || die "there is no test \"$word\"; ./dev test --list has them all"; done; }

# add_changed: adds the tests and pages of the changed files to $chosen. No pipes: a failure must not read as "nothing has changed".
add_changed() {
    since=$(changes_base) && changed_files . >build/changed.files && python3 -B tests/harness/runner/changed.py <build/changed.files >build/changed.tests &&
        pages=$(python3 -B tests/e2e/manual/pages.py --list long) || die 'the tests of the changed files could not be listed'
    pages=$(printf '%s\n' $pages | grep -xFf build/changed.tests | xargs)
    if [ -n "$pages" ] && ! grep -qx e2e-long/manual build/changed.tests; then
        echo e2e-long/manual >>build/changed.tests
        export CROCKET_E2E_PAGES="$pages"
    fi
    added=$(listed -L 'patient|e2e' | grep -xFf build/changed.tests)
    say "changed since $since:" ${added:-nothing} $pages >&2
    chosen="$chosen
$added"
}

# choose_tests WORD...: sets $chosen.
choose_tests() {
    chosen=$(all_named "$@") || exit
    if [ $changed = yes ]; then
        add_changed
    elif [ $# -eq 0 ] && [ $only_list = yes ]; then
        chosen=$(listed)
    elif [ $# -eq 0 ]; then
        chosen=$(listed -L '^(unit|quick)$')
    fi
    chosen=$(say "$chosen" | grep . | sort -u)
}

# Tests see CROCKET_TEST_ALL=yes when all their repetitions are wanted.
cmd_test() {
    preset=dev words='' chosen='' changed=no only_list=no is_long=no
    export CROCKET_TEST_ALL=no
    case ${1:-} in
    --ci)
        [ $# -eq 1 ] || die 'test: --ci takes no other argument'
        test_gate
        return
        ;;
    counts)
        shift
        test_counts "$@"
        return
        ;;
    esac
    for word; do
        case $word in
        -h | --help) test_usage && return ;;
        --long) is_long=yes ;;
        --changed) changed=yes ;;
        --list) only_list=yes ;;
        --asan) preset=asan ;;
        --tsan)
            preset=tsan
            export TSAN_OPTIONS="suppressions=$root/tests/tsan.supp ${TSAN_OPTIONS:-}"
            ;;
        --ci | counts) die "test: $word runs alone: ./dev test $word" ;;
        --all | --share | --costs | installs) die "test: --long has replaced $word: ./dev test --long 30" ;;
        -*) die "test: there is no option $word; ./dev test --help has them all" ;;
        e2e:*) words="$words e2e-long/${word#e2e:}" ;;
        *) words="$words $word" ;;
        esac
    done
    [ $is_long = no ] || [ "$preset $changed" = 'dev no' ] || die 'test: --long chooses its builds and tests itself; leave out --asan, --tsan and --changed'
    want $(build_needs) $TEST_NEEDS >&2
    need python >&2
    configure $preset >&2
    if [ $is_long = yes ]; then
        test_long $words
        return
    fi
    choose_tests $words
    if [ $only_list = yes ] || [ -z "$chosen" ]; then
        say "$chosen"
        return
    fi
    results_begin
    test_chosen
    results_end
}
