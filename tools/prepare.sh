# Gets what a build needs: packages, libraft and the console's pages. Sourced by ./dev after packages.sh, libraft.sh and web.sh, POSIX shell.

# is_left_out PART: by the user, in BUILD_OPTIONS.
is_left_out() { say " ${BUILD_OPTIONS:-} " | grep -qiE " -D ?CROCKET_$1(:BOOL)?=(OFF|NO|FALSE|0) "; }

# build_needs: all that a build installs.
build_needs() {
    # make is for builds with CMake alone, zlib for the archive of OpenSSL on some systems.
    say "$BUILD_NEEDS" make zlib
    is_left_out CONTROLLER || say curl ca
    is_left_out CONSOLE || say node ca
}

has_new_cmake() { { say "$CMAKE_OLDEST" && cmake --version | sed -n 's/^cmake version //p'; } | sort -cV 2>/dev/null; }

# need_new_cmake: most distributions have an older one. Then the package for Python takes its place, in a folder that all checkouts share.
need_new_cmake() {
    CMAKE_OLDEST=$(sed -n 's/^cmake_minimum_required(VERSION \(.*\))$/\1/p' CMakeLists.txt)
    ! has_new_cmake || return 0
    PATH=$cache/cmake/commands:$PATH
    hash -r
    ! has_new_cmake || return 0
    need venv ca
    say "installing a newer CMake in $cache/cmake"
    python3 -m venv --clear "$cache/cmake" && "$cache/cmake/bin/pip" install -q "cmake>=$CMAKE_OLDEST" && mkdir "$cache/cmake/commands" &&
        ln -s ../bin/cmake ../bin/ctest "$cache/cmake/commands" || die "CMake $CMAKE_OLDEST or later is missing: install it, and run this command again"
    hash -r
}

# lack PART TEXT
lack() {
    part_options="$part_options -DCROCKET_$1=OFF"
    lacks="${lacks:+$lacks
}$2. BUILD_OPTIONS=-DCROCKET_$1=OFF builds without"
}

# prepare_available: a server runs without controller and console. Sets $lacks to a text on those that cannot be had, and $part_options for CMake.
prepare_available() {
    lacks='' part_options='-DCROCKET_CONTROLLER=ON -DCROCKET_CONSOLE=ON'
    # shellcheck disable=SC2046
    want $(build_needs)
    # shellcheck disable=SC2086
    need $BUILD_NEEDS
    need_new_cmake
    is_left_out CONTROLLER || want_libraft ||
        lack CONTROLLER "libraft is missing, which a cluster with automatic failover (--peers, controllers) needs. Download $LIBRAFT_UPSTREAM, and run this command again with LIBRAFT_ARCHIVE=FILE"
    is_left_out CONSOLE || want_web ||
        lack CONSOLE "the console's pages are missing. Install Node.js and npm, let npm reach its registry, and run this command again"
}

# prepare: ends the script if a part cannot be had.
prepare() {
    prepare_available
    [ -z "$lacks" ] || die "$lacks"
}
