#!/bin/sh
# Packages get the newest OpenSSL of Debian, also where an earlier build has an older one. Nothing is installed: apt and root are stand-ins.
# shellcheck disable=SC2034
set -u
unset CC
command -v dpkg >/dev/null || { echo 'skipped: no dpkg'; exit 77; }
top=$(cd "$(dirname "$0")/../../.." && pwd)
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir" && mkdir bin || exit 2
. "$top/tools/packages.sh"
. "$top/packaging/builds.sh"
os_release() { [ "$1" != ID ] || echo debian; }
as_root() { "$@"; }

# stand_in PROGRAM: its commands are the input.
stand_in() { { echo '#!/bin/sh' && cat; } >"bin/$1" && chmod +x "bin/$1"; }
echo 'echo "  Candidate: 3.0.17-1~deb12u2"' | stand_in apt-cache
echo 'echo libcrypto.a' | stand_in cc
stand_in dpkg-query <<'END'
case $1 in --admindir=*) cat build/arm64/version ;; *) cat version ;; esac
END
# Like dpkg, it leaves an old time on the new file. One of its sources is archived.
stand_in apt-get <<'END'
[ "$1" = install ] || exit 100
echo 3.0.17-1~deb12u2 >version && touch -d 2020-01-01 libcrypto.a
END
PATH=$dir/bin:$PATH

# built VERSION TIME: the machine has that OpenSSL, and builds of that time.
built() {
    mkdir -p build/release build/arm64 && echo "$1" | tee version >build/arm64/version
    touch libcrypto.a && touch -d "$2" build/release/crocket && chmod +x build/release/crocket
}

built 3.0.9-1 yesterday
! (has_root=no && need_newest_openssl) >out 2>&1 || die 'without root it goes on with an old OpenSSL'
grep -q 'OpenSSL 3.0.9-1, but Debian has 3.0.17.*apt-get install libssl-dev' out || die "it says: $(cat out)"

(has_root=yes && need_newest_openssl) || die 'it does not upgrade OpenSSL'
grep -q 3.0.17 version && [ ! -e build/release ] && [ ! -e build/arm64 ] || die 'an old OpenSSL stays, or a build with it'

for version in 3.0.17-1~deb12u2 3.0.18-1; do
    built $version tomorrow
    (has_root=no && need_newest_openssl) && [ -e build/release ] && [ -e build/arm64 ] || die "$version is taken for old"
done

# Both commands see to it before they build.
for command in package image; do
    built 3.0.9-1 yesterday
    (
        for step in need build_needs prepare python_tools; do eval "$step() { :; }"; done
        build_executable() { grep -q 3.0.17 version; exit; }
        has_root=yes && "cmd_$command"
    ) || die "./dev $command builds with an old OpenSSL"
done
