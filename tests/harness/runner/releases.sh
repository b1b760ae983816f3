# The released commits: their builds (tests/releases/README.md). Sourced by ./dev, whose functions it uses.
# shellcheck shell=sh disable=SC2034,SC2154

# released_commit [VERSION]: the newest one, or the newest of that version.
released_commit() { awk -v version="${1:-}" '/^[0-9a-f]/ && (version == "" || $2 == version) { print $1; exit }' tests/releases/commits.txt; }

# parts_left_out: the options for what this tree's build does without.
parts_left_out() { for part in CONTROLLER CONSOLE ZSTD LZ4; do ! is_left_out $part || say "-DCROCKET_$part=OFF"; done; }

# build_release TREE FOLDER: puts the executable and the client library into that folder. It builds without optimisation and debug information, which
# take most of a compiler's time, and with shared libraries, as these commits link statically only on Debian 12. It borrows this tree's libraft
# and pages of the console.
build_release() {
    ln -s ../../../raft ../../../web "$1/build/" || return
    # shellcheck disable=SC2046
    cmake -S "$1" -B "$1/build/new" -G Ninja -DCMAKE_BUILD_TYPE=None -DCROCKET_SHARED_LIBS=ON $(parts_left_out) || return
    cmake --build "$1/build/new" --target crocket crocket_shared || return
    rm -rf "$2.new" && mkdir "$2.new" && cp -P "$1"/build/new/crocket "$1"/build/new/libcrocket.so* "$2.new" && mv "$2.new" "$2" && rm -rf "$1/build/new"
}

# unpack_release COMMIT TREE KEPT: its sources, and in build/dev below them what is kept of its build.
unpack_release() {
    rm -rf "$2" && mkdir -p "$2/build" && git archive -o "$2/build/sources.tar" "$1" && tar -xf "$2/build/sources.tar" -C "$2" || return
    rm "$2/build/sources.tar"
    if [ ! -d "$3" ]; then
        prepare
        say "building the released commit ${2##*/}; all output is in $2.log"
        build_release "$2" "$3" >"$2.log" 2>&1 || { tail -n 40 "$2.log" && return 1; }
    fi
    cp -RP "$3" "$2/build/dev"
}

# want_release COMMIT: sets $release to its executable, which is built once for all checkouts. Returns 1 with $no_release if the history lacks the commit.
want_release() {
    release_tree=$root/build/releases/$(printf %.8s "$1")
    release=$release_tree/build/dev/crocket
    [ ! -e "$release_tree/built" ] || return 0
    if ! git cat-file -e "$1^{commit}" 2>/dev/null; then
        no_release="the git history lacks the released commit ${release_tree##*/}"
        return 1
    fi
    kept=$cache/releases/$(os_release ID)-$(os_release VERSION_ID)-$(uname -m)$(parts_left_out | tr -d '\n')/$1
    mkdir -p "${kept%/*}" || exit 1
    # The mark is written last, so an interrupted build starts over. A second run waits for the first.
    (flock 9 && { [ -e "$release_tree/built" ] || { unpack_release "$1" "$release_tree" "$kept" && : >"$release_tree/built"; }; }) 9>"$kept.lock" ||
        die "the released commit ${release_tree##*/} could not be built"
}

# export_release VARIABLE [VERSION]: unless it is set.
export_release() { [ -n "$(printenv "$1")" ] || { want_release "$(released_commit "${2:-}")" && export "$1=$release"; }; }

want_older_release() { export_release CROCKET_OLDER; }

# want_releases FILE...: the newest release, if one of these tests names its variable. Without it such a test skips.
want_releases() { ! cat /dev/null "$@" | grep -q CROCKET_OLDER || want_older_release || say "$no_release"; }
