#!/bin/sh
# Each way to get libraft's archive, from a server on loopback, and what a build does without it.
# shellcheck disable=SC2034,SC2154
set -u
unset LIBRAFT_ARCHIVE LIBRAFT_URL BUILD_OPTIONS http_proxy all_proxy ALL_PROXY
top=$(cd "$(dirname "$0")/../../.." && pwd)
. "$top/tools/packages.sh"
. "$top/tools/libraft.sh"
. "$top/tools/prepare.sh"
good=$top/build/raft/$LIBRAFT_FILE
[ -f "$good" ] || { echo 'skipped: this build has no archive of libraft'; exit 77; }
dir=$(mktemp -d)
cd "$dir" || exit 2
mkdir -p site/ubuntu/pool/universe/r/raft
cp "$good" site/ubuntu/pool/universe/r/raft/ && cp "$good" site/makers.tar.gz && head -c 100000 "$good" >site/cut.tar.gz
python3 -u -m http.server --bind 127.0.0.1 --directory site 0 >started 2>requests &
server=$!
trap 'kill $server; rm -rf "$dir"' EXIT
until site=$(grep -so 'http://127.0.0.1:[0-9]*/' started); do kill -0 $server && sleep 0.05 || exit 1; done
printf 'Dir::Etc "%s";\nDir::Cache "%s";\n' "$dir" "$dir" >only.conf && : >sources.list
export APT_CONFIG="$dir/only.conf"
cache=$dir/cache

gets() { libraft_get "$dir/got" >out 2>&1 && cmp got "$good" && rm got || die "no archive $1: $(cat out)"; }
refuses() { ! libraft_get "$dir/got" >out 2>&1 && grep -q "$1" out && [ ! -e "$cache" ] || die "no refusal with \"$1\": $(cat out)"; }

LIBRAFT_UPSTREAM=${site}missing && refuses 404
LIBRAFT_UPSTREAM=${site}cut.tar.gz && refuses 'cut.tar.gz is not the archive'
LIBRAFT_UPSTREAM=${site}makers.tar.gz && gets 'from its makers'
: >"$cache/$LIBRAFT_FILE" && gets 'in place of a damaged one in the cache'
LIBRAFT_UPSTREAM=${site}missing && gets 'from the cache'
rm -r "$cache"
LIBRAFT_URL=${site}makers.tar.gz && gets 'from a mirror'
rm -r "$cache" && LIBRAFT_URL=
LIBRAFT_ARCHIVE=site/cut.tar.gz && refuses 'cut.tar.gz is not the archive'
LIBRAFT_ARCHIVE=nowhere && refuses nowhere
cp "$good" 'raft (1).tar.gz' && LIBRAFT_ARCHIVE='raft (1).tar.gz' && gets 'from a file'
rm -r "$cache" && LIBRAFT_ARCHIVE=
if has cmd:apt-get; then
    echo "deb ${site}ubuntu $(os_release VERSION_CODENAME) main universe" >sources.list && gets "from apt's sources"
    rm -r "$cache" && : >sources.list
else
    echo 'skipped: no apt'
fi

has() { true; }
want_web() { true; }
prepare_available >out
[ "${part_options##* }" = -DCROCKET_CONTROLLER=OFF ] && say "$lacks" | grep -q 'cluster.*LIBRAFT_ARCHIVE' || die "a server is not built without it: $lacks"
! (prepare) >out 2>&1 || die 'other builds go on without it'
(BUILD_OPTIONS=-DCROCKET_CONTROLLER=OFF && prepare) || die 'a build without the controller needs it'
LIBRAFT_UPSTREAM=${site}makers.tar.gz && prepare
nm build/raft/libraft.a | grep -q ' T raft_step$' && ! say "$part_options" | grep OFF || die 'it is not used once it can be had'
