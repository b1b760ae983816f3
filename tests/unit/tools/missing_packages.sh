#!/bin/sh
# What ./dev installs and advises on each system, and that a failed install fails the tests. Nothing is installed: root is a stand-in.
# shellcheck disable=SC2034
set -u
unset CI
top=$(cd "$(dirname "$0")/../../.." && pwd)
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
cd "$root" || exit 2
. "$top/tools/packages.sh"
. "$top/tests/harness/runner/results.sh"
. "$top/tests/harness/runner/needs.sh"
. "$top/tests/harness/runner/ctest.sh"

os_release() { eval "say \"\${$1:-}\""; }
has() { [ -e installed ]; }
as_root() { say "$*" >>commands && [ "$works" = yes ] && : >installed; }

# on ID VERSION_ID ID_LIKE ROOT WORKS COMMANDS: their output and exit code are in the file out.
on() {
    rm -f installed && : >commands
    (ID=$1 VERSION_ID=$2 ID_LIKE=$3 has_root=$4 works=$5 && eval "$6") >out 2>&1
    say "exit $?" >>out
}
# once FILE PATTERN...
once() {
    file=$1
    shift
    for pattern; do [ "$(grep -c -e "$pattern" "$file")" = 1 ] || { cat commands out && die "$file does not have once: $pattern"; }; done
}

! packages_table | awk -F'|' 'NF != 6' | grep . || die 'these rows do not have six columns'

on debian 13 '' yes yes 'need jdk cmake; need jdk'
once commands 'apt-get install .* cmake default-jdk-headless$' . && once out 'exit 0'
on ubuntu 26.04 debian yes yes 'need openssl'
once commands ' libjitterentropy3-dev libssl-dev$'
on linuxmint 22 'ubuntu debian' yes yes 'need openssl'
once commands '=300 libssl-dev$'
on fedora 43 '' yes yes 'need yaml'
once commands 'dnf install -y libyaml-devel$'
on rocky 9.6 'rhel centos fedora' yes no 'need lua'
once out 'dnf install -y lua-devel$' 'set-enabled crb' 'exit 1'
on rhel 9.6 fedora yes no 'need lua'
once out 'codeready-builder-for-rhel-9-' 'exit 1'
on other 1 '' yes yes 'need lua'
once out 'what Debian calls: liblua5.4-dev' 'exit 1'

# Without root there is one command, which has all that was wanted.
on debian 13 '' no no 'want cmake node jdk; need cmake'
once out 'apt-get install' ' cmake default-jdk-headless nodejs npm$' 'exit 1'
[ ! -s commands ] || die 'a user without sudo ran a command as root'

for part in 'chosen=e2e/java; test_chosen' 'chosen=campaign/matrix; test_chosen' 'want chromium; skip console "no browser"'; do
    on debian 13 '' yes no "results_begin; count 1 0 unit; $part; results_end"
    once out '^1 passed, [12] failed' 'apt-get install' 'exit 1'
done
# No install has failed if the system has no such package: the checks that need it skip.
on ubuntu 24.04 debian yes no 'results_begin; count 1 0 unit; want chromium; skip console "no browser"; results_end'
once out 'exit 0'
on debian 13 '' no no 'results_begin; want nft; count 1 0 unit; results_end'
once out 'exit 0'
