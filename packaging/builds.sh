# "./dev package" and "./dev image": the builds that packages and the image are made of. Sourced by ./dev, POSIX shell.

package_folder=build/package

package_usage() {
    cat <<'END'
usage: ./dev package [OPTION...]

Writes a tarball, packages for Debian and RPM, an image and a wheel for Python to build/package, which is an apt repository too.

  --arm64     also for AArch64, with Debian's cross compiler
  --key KEY   signed with this key of gpg
  --url URL   where the folder will be, for the formula of brew
END
}

cmd_package() {
    foreign=
    while [ $# -gt 0 ]; do
        case $1 in
        --arm64) foreign='build/arm64/static build/arm64/shared' ;;
        --key | --url)
            [ $# -gt 1 ] || die "$1 needs a value"
            [ "$1" = --key ] && export RELEASE_KEY="$2" || export RELEASE_URL="$2"
            shift
            ;;
        -h | --help) package_usage && return ;;
        *) die "package: there is no option \"$1\"; options are --arm64, --key KEY and --url URL" ;;
        esac
        shift
    done
    # shellcheck disable=SC2046
    need $(build_needs) dpkg rpm busybox bash tzdata python python-headers ${RELEASE_KEY:+gpg} ${foreign:+arm64}
    prepare
    need_newest_openssl
    python_tools setuptools==84.2.1 || die 'setuptools, which makes the wheel, was not installed'
    build_executable release
    builds=build/release
    # A Debian package names packages of the system that it was built on.
    if [ "$(distribution)" = debian ]; then debian_build && builds="$builds build/package-debian"; fi
    [ -z "$foreign" ] || arm64_builds
    rm -rf "$package_folder"
    # shellcheck disable=SC2086
    RELEASE_PYTHON=$root/build/python/bin/python packaging/release "$package_folder" $builds $foreign || die 'the packages were not made'
    ls -l "$package_folder"
    warn_of_shared_libraries # last, where it is seen
}

warn_of_shared_libraries() {
    loaded=$(readelf -d build/release/crocket | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p' | grep -v '^lib[cm]\.\|^ld-' | paste -sd ' ' -)
    [ -z "$loaded" ] || say "warning: the tarball, the RPM and the wheel need libraries that this system cannot link statically: $loaded"
}

# is_old_openssl [OPTION]: whether apt knows a newer one than this machine has, or the system that the option of dpkg-query names.
is_old_openssl() {
    present=$(dpkg-query "$@" -W -f '${Version}\n' libssl-dev 2>/dev/null | head -n 1)
    newest=$(LC_ALL=C apt-cache policy libssl-dev | sed -n 's/^ *Candidate: //p')
    [ -n "$present" ] && [ -n "$newest" ] && dpkg --compare-versions "$present" lt "$newest"
}

# need_newest_openssl: the tarball, the RPM, the image and the wheel contain this machine's OpenSSL, and get no fixes of it later.
need_newest_openssl() {
    [ "$(distribution)" = debian ] || return 0
    { apt-get update || sudo -n apt-get update; } >/dev/null 2>&1 || say 'warning: "apt-get update" has failed, so a newer OpenSSL of Debian may go unnoticed'
    if is_old_openssl; then
        say "upgrading OpenSSL from $present to $newest"
        may_be_root && as_root sh -c "$(family | cut -d'|' -f3) libssl-dev"
        ! is_old_openssl || die "the packages would contain OpenSSL $present, but Debian has $newest. Run this as root, and then try again: apt-get install libssl-dev"
    fi
    # Ninja does not notice an upgrade, since the new files bear the time at which Debian made them. That of their installation counts.
    archive=$(${CC:-cc} -print-file-name=libcrypto.a)
    if [ -n "$(find build/release -maxdepth 1 -type f -perm -100 ! -newermc "$archive" 2>/dev/null)" ]; then rm -rf build/release; fi
    if is_old_openssl --admindir=build/arm64/system/var/lib/dpkg; then rm -rf build/arm64; fi
}

# packaged_build FOLDER TARGET CMAKE-OPTION...
packaged_build() {
    folder=$1 target=$2
    shift 2
    mkdir -p "$folder"
    say "building in $folder; all output is in $folder.log"
    # shellcheck disable=SC2086
    { cmake -G Ninja -S . -B "$folder" "$@" ${BUILD_OPTIONS:-} && cmake --build "$folder" --target "$target"; } >"$folder.log" 2>&1 ||
        { tail -n 40 "$folder.log" && die "the build failed; all output is in $folder.log"; }
}

# distribution_build FOLDER STATIC_BUILD CMAKE-OPTION...: with shared libraries, as distributions want it. The other build's objects fit, if
# the options are the same.
distribution_build() {
    folder=$1
    if [ ! -e "$folder" ] && [ -e "$2/CMakeCache.txt" ]; then cp -a "$2" "$folder" && rm "$folder/CMakeCache.txt"; fi
    shift 2
    packaged_build "$folder" all -DCROCKET_SHARED_LIBS=ON -DCMAKE_INSTALL_PREFIX=/usr "$@"
}
debian_build() { distribution_build build/package-debian build/release -DCROCKET_CCACHE=ON; }

# for_arm64 BUILD ARGUMENT...: one of the builds above, with the cross compiler. The libraries are those of Debian, unpacked; libraft is compiled.
for_arm64() {
    [ "$(distribution)" = debian ] || die '--arm64 needs a Debian system; on others build on the machine itself'
    system=$root/build/arm64/system raft=$root/build/arm64/raft
    if [ ! -e "$raft/libraft.a" ]; then
        packages=$(packages_of libdeflate xxhash zstd lz4 lua openssl zlib yaml nghttp2 busybox bash ca)
        # shellcheck disable=SC2086
        packaging/cross/system arm64 "$system" libc6-dev tzdata $packages >build/arm64.log 2>&1 || die 'the libraries could not be had; all output is in build/arm64.log'
        mkdir -p "$raft" && cp -f "build/raft/$LIBRAFT_FILE" "$raft" &&
            libraft_compile "$raft" "aarch64-linux-gnu-gcc --sysroot=$system" aarch64-linux-gnu-ar >>build/arm64.log 2>&1 ||
            die 'libraft could not be built; all output is in build/arm64.log'
    fi
    "$@" "-DCMAKE_TOOLCHAIN_FILE=$root/packaging/cross/arm64.cmake" "-DCROCKET_SYSTEM=$system" "-DRAFT_INCLUDE=$raft" "-DLIBRAFT=$raft/libraft.a"
}

arm64_builds() {
    for_arm64 packaged_build build/arm64/static all
    for_arm64 distribution_build build/arm64/shared build/arm64/static
}

cmd_image() {
    # shellcheck disable=SC2046
    need $(build_needs) busybox bash tzdata python
    need_newest_openssl
    build_executable release
    packaging/image/tree build/crocket build/release/generated/NOTICE build/image && packaging/image/oci build/image build/image.tar ||
        die 'the image was not made'
    ls -l build/image.tar
}
